//! Locks of which only the effects on their keys are known, and keys that are no lock.

use history::arrivals::profile::{Client, Doubt, ReleaseBy};
use itertools::Itertools as _;

use super::*;

/// The commands of a script at `at`. `call` and each of `ran` lack the time, the client and `EVALSHA`.
fn script(at: u32, call: &str, ran: &[&str]) -> Vec<String> {
    let ran = ran.iter().map(|command| format!("{at} lua {command}"));
    [format!("{at} 1 EVALSHA {call}")].into_iter().chain(ran).collect()
}

fn family_of(commands: &[String]) -> LockFamily {
    family(&commands.iter().map(String::as_str).collect_vec())
}

#[test]
fn a_call_like_one_that_created_the_key_was_denied_if_it_wrote_nothing() {
    let kinds: [[&[&str]; 3]; 4] = [
        [&["exists k", "hincrby k $ 1"], &["exists k", "hexists k $"], &["hexists k $", "del k"]],
        [&["msetnx k $"], &["msetnx k $", "getrange k 0 9"], &["mget k", "del k"]],
        [&["zcard k", "zadd k 5 $"], &["zcard k"], &["zrem k $"]],
        [&["type k", "hset k by jvm/$ count 1"], &["type k"], &["hget k by", "unlink k"]],
    ];
    for [granted, denied, released] in kinds {
        let calls = [
            (0, "a", "A", granted),
            (10, "a", "B", denied),
            (60, "a", "B", denied),
            (80, "r", "A", released),
            (110, "a", "B", granted),
            (190, "r", "B", released),
        ];
        let commands = calls.into_iter().flat_map(|(at, name, owner, ran)| {
            let token = owner.repeat(20);
            let ran = ran.iter().map(|it| it.replace('$', &token)).collect_vec();
            script(
                at,
                &format!("{name} 1 k 9 {token}"),
                &ran.iter().map(String::as_str).collect_vec(),
            )
        });
        let found = family_of(&commands.collect_vec());
        let times = found.hold.zip(found.wait).map(|(hold, wait)| (hold.mean_ms, wait.max_ms));
        assert_eq!(
            (found.requests, found.waited, times),
            (2, 1, Some((80.0, 100.0))),
            "{granted:?}"
        );
        assert_eq!((found.client, found.doubt), (Client::SetNx, None));
    }
}

#[test]
fn a_shortened_lease_releases_at_its_end() {
    let found = family(&["0 1 SET job A PX 30000 NX", "40 1 SET job B PX 60 XX", "500 1 PING"]);
    assert_eq!((found.hold.map(|it| it.max_ms), found.is_renewed), (Some(100.0), false));
}

#[test]
fn a_watched_release_is_atomic() {
    let commands =
        ["0 1 SET k A NX", "9 1 WATCH k", "9 1 GET k", "9 1 MULTI", "9 1 DEL k", "9 1 EXEC"];
    assert_eq!(family(&commands).release_by, ReleaseBy::AtomicCheck);
}

#[test]
fn a_key_with_several_holders_has_no_figures() {
    let acquire = |at, owner| {
        script(
            at,
            &format!("a 1 k {owner}"),
            &["scard k", &format!("sadd k {owner}"), "expire k 9"],
        )
    };
    let released = ["30 1 SREM k A", "40 1 SREM k B"].map(str::to_owned);
    let found = family_of(&[&acquire(0, "A")[..], &acquire(10, "B"), &released].concat());
    assert_eq!(
        (found.doubt, found.hold, found.check.unexplained),
        (Some(Doubt::Unexplained), None, 1)
    );
    assert_eq!(found.check.example.unwrap(), "EVALSHA [SCARD, SADD, EXPIRE]");
}

#[test]
fn clients_that_wait_by_reading_the_key_are_not_explained() {
    let doubt = |reads: &[u32]| {
        let hold = |at: u32| {
            let reads = reads.iter().map(move |after| format!("{} 1 GET k", at + after));
            let acquire = [format!("{at} 1 GET k"), format!("{at} 1 SET k r{at} NX")];
            acquire.into_iter().chain(reads).chain([format!("{} 1 DEL k", at + 50)])
        };
        family_of(&(0..9).flat_map(|index| hold(100 * index)).collect_vec()).doubt
    };
    assert_eq!([doubt(&[20, 49]), doubt(&[49])], [Some(Doubt::Unexplained), None]);
}

#[test]
fn nodes_in_one_file_see_one_request() {
    let node = capture(&["0 1 SET k A NX", "100 1 DEL k"]);
    let found = &try_profile(node.repeat(3)).unwrap().families[0];
    assert_eq!((found.nodes, found.requests), (3, 1));
}

#[test]
fn a_key_that_keeps_the_books_of_a_lock_is_no_lock() {
    let alive = script(0, "h 1 alive A", &["zscore alive A", "zadd alive 1 A"]);
    let acquire = script(9, "a 2 k alive B", &["exists k", "set k B PX 99", "zadd alive 2 B"]);
    let release = script(20, "r 2 k alive B", &["get k", "del k", "zrem alive B", "zrem alive A"]);
    let again = script(30, "a 2 k alive B", &["exists k", "set k B PX 99", "zadd alive 2 B"]);
    let alive_released = script(5, "x 1 alive A", &["zrem alive A"]);
    assert_eq!(family_of(&[alive, alive_released, acquire, release, again].concat()).key, "k");
}

#[test]
fn scripts_without_their_commands_are_counted() {
    let found = try_profile(capture(&["0 1 EVALSHA a 1 k A", "9 1 EVALSHA r 1 k A"])).unwrap();
    assert_eq!((found.families.len(), found.scripts_without_commands), (0, 2));
}

#[test]
fn the_time_between_two_captures_is_not_captured() {
    let first = capture(&["0 1 SET k A NX", "100 1 DEL k", "950 1 SET k B NX", "1000 1 PING"]);
    let second = capture(&["600000 1 SET k C NX", "600100 1 DEL k", "601000 1 PING"]);
    for first in [&first[..], &first[..first.len() - 1]] {
        let found = try_profile(format!("{first}{second}")).unwrap();
        assert!((1.9..=2.0).contains(&found.seconds), "{found:?}");
        assert_eq!(found.families[0].hold.map(|it| (it.count, it.max_ms)), Some((2, 100.0)));
    }
}

#[test]
fn a_map_that_scripts_read_and_write_is_no_lock() {
    let put =
        |at, field| script(at, "p 1 map x", &["hget map f", &format!("hset map {field} packed")]);
    let commands =
        [put(0, "f"), put(9, "g"), script(20, "d 1 map x", &["hget map f", "hdel map f"])];
    assert_eq!(try_profile(capture(&commands.concat())).unwrap().families, []);
}
