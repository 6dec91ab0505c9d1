//! What a capture does not say, and what follows from the state of a key.

use history::arrivals::profile::{Doubt, ReleaseBy};

use super::*;

/// The release of `lock:1` by a script that compares `owner`.
fn release(at: u32, owner: &str) -> [String; 3] {
    let call = format!("{at} 1 EVALSHA 5e 1 lock:1 {owner}");
    [call, format!("{at} lua get lock:1"), format!("{at} lua del lock:1")]
}

fn with_releases(commands: &[&str], releases: &[(u32, &str)]) -> LockFamily {
    let mut all: Vec<String> = commands.iter().map(|it| (*it).to_owned()).collect();
    all.extend(releases.iter().flat_map(|(at, owner)| release(*at, owner)));
    all.sort_by_key(|it| it.split(' ').next().unwrap().parse::<u32>().unwrap());
    family(&all.iter().map(String::as_str).collect::<Vec<_>>())
}

#[test]
fn retries_are_one_request_whose_hold_begins_with_the_last() {
    let tries = [(0, "A"), (10, "B"), (60, "B"), (110, "B")];
    let tries = tries.map(|(at, owner)| format!("{at} 1 SET lock:1 {owner} NX PX 3000"));
    let found = with_releases(&tries.each_ref().map(String::as_str), &[(100, "A"), (140, "B")]);

    assert_eq!((found.requests, found.waited, found.gave_up), (2, 1, 0));
    let hold = found.hold.unwrap();
    let wait = found.wait.unwrap();
    assert_eq!(format!("{} {} {}", hold.p50_ms, hold.max_ms, wait.max_ms), "30 100 100");
    assert_eq!(found.retry_delay.map(|it| it.p50_ms), Some(50.0));
}

#[test]
fn a_hold_from_before_the_capture_denies_the_first_tries() {
    for early in [&["0 1 SET lock:1 B NX PX 3000"][..], &["0 1 SET lock:1 B NX PX 3000"; 2]] {
        let commands = [early, &["100 1 SET lock:1 B NX PX 3000"]].concat();
        let found = with_releases(&commands, &[(80, "A"), (130, "B")]);
        assert_eq!((found.requests, found.began_earlier, found.waited), (1, 1, 1));
        assert_eq!(found.hold.map(|it| (it.count, it.max_ms)), Some((1, 30.0)));
    }
}

#[test]
fn a_late_holder_keeps_its_whole_hold() {
    let found = family(&[
        "0 1 SET lock:1 A NX PX 100",
        "150 2 SET lock:1 B NX PX 100",
        "200 1 DEL lock:1",
        "240 2 DEL lock:1",
        "300 3 SET lock:1 C NX PX 100",
        "500 4 PING",
    ]);
    assert_eq!((found.outlasted_lease, found.neared_lease, found.expired_unreleased), (1, 1, 1));
    assert_eq!(found.hold.map(|it| (it.p50_ms, it.max_ms)), Some((90.0, 200.0)));
}

#[test]
fn tries_with_the_value_of_the_holder_are_counted_as_an_upper_bound() {
    let found = family(&[
        "0 1 SETNX lock:1 1",
        "0 1 EXPIRE lock:1 5",
        "10 2 SETNX lock:1 1",
        "20 2 SETNX lock:1 1",
        "30 1 GET lock:1",
        "31 1 DEL other lock:1",
    ]);
    assert_eq!((found.requests, found.acquisitions, found.gave_up), (3, 1, 2));
    assert_eq!((found.doubt, found.wait), (Some(Doubt::Retries), None));
    assert_eq!((found.lease_ms, found.is_renewed), (Some(5_000), false));
    assert!(found.has_separate_lease && found.release_by == ReleaseBy::ReadThenDelete);
}

#[test]
fn a_script_may_follow_its_commands() {
    let found = family(&[
        "0 1 SET lock:1 A NX PX 3000",
        "40 lua get lock:1",
        "40 lua del lock:1",
        "40 1 EVALSHA 5e 1 lock:1 A",
    ]);
    assert_eq!((found.requests, found.hold.map(|it| it.max_ms)), (1, Some(40.0)));
}

#[test]
fn more_markers_than_are_followed_are_all_counted() {
    let mut commands: Vec<_> =
        (0..5_000).map(|at| format!("{at} 1 SET seen:{at} 1 NX EX 3600")).collect();
    commands.extend(["5000 1 SET job A NX PX 100", "5020 1 DEL job"].map(str::to_owned));
    let families = try_profile(capture(&commands)).unwrap().families;
    let counts: Vec<_> = families.iter().map(|it| (it.key.as_str(), it.requests)).collect();
    assert_eq!(counts, [("job", 1), ("seen:*", 5_000)]);
}

#[test]
fn a_script_that_sets_the_value_of_the_holder_renews() {
    let renewal =
        ["80 1 EVALSHA e7 1 lock:1 A 500", "80 lua get lock:1", "80 lua set lock:1 A PX 500"];
    let found =
        with_releases(&[&["0 1 SET lock:1 A NX PX 100"], &renewal[..]].concat(), &[(140, "A")]);
    assert_eq!((found.requests, found.is_renewed, found.outlasted_lease), (1, true, 0));
    assert_eq!(found.hold.map(|it| it.max_ms), Some(140.0));
}

#[test]
fn a_hold_that_was_never_released_does_not_end_with_a_later_one() {
    for (value, [second, release]) in [("A", [2, 1]), ("17", [1, 2]), ("17", [2, 1])] {
        let found = family(&[
            &format!("0 1 SET lock:1 {value} NX PX 100"),
            &format!("3000 {second} SET lock:1 {value} NX PX 100"),
            &format!("3049 {release} GET lock:1"),
            &format!("3050 {release} DEL lock:1"),
        ]);
        assert_eq!((found.expired_unreleased, found.outlasted_lease), (1, 0));
        assert_eq!(found.hold.map(|it| it.max_ms), Some(50.0));
    }
}

#[test]
fn retries_with_new_values_leave_the_requests_in_doubt_also_if_a_few_values_repeat() {
    let tries = [1, 2, 3, 3, 4, 5, 6].into_iter().zip(0..);
    let tries = tries.map(|(value, at)| format!("{} 1 SETNX lock:1 {value}", 20 * at));
    let commands: Vec<_> = tries.chain(["200 1 DEL lock:1".to_owned()]).collect();
    let found = family(&commands.iter().map(String::as_str).collect::<Vec<_>>());
    assert_eq!((found.doubt, found.wait, found.retry_delay), (Some(Doubt::Retries), None, None));
    assert_eq!((found.acquisitions, found.requests), (1, 7));
}

#[test]
fn overlapping_holders_on_pooled_connections_release_in_their_order() {
    let overlap = [
        "0 1 SET lock:1 A NX PX 200",
        "206 1 SET lock:1 B NX PX 200",
        "240 1 DEL lock:1",
        "250 1 SET lock:1 C NX PX 200",
        "440 1 DEL lock:1",
        "480 1 DEL lock:1",
    ];
    let found = family(&overlap);
    assert_eq!(found.hold.map(|it| (it.count, it.p50_ms, it.max_ms)), Some((3, 234.0, 240.0)));

    // Without the last release, the first holder may have died.
    let found = family(&overlap[..5]);
    assert_eq!(found.hold.map(|it| (it.count, it.p50_ms, it.max_ms)), Some((2, 34.0, 190.0)));
    assert_eq!((found.outlasted_lease, found.expired_unreleased), (0, 1));
}

#[test]
fn waiters_that_try_again_at_each_release_do_not_poll() {
    let tries = [(0, "A"), (10, "B"), (10, "B"), (20, "C"), (101, "B"), (501, "C")];
    let tries = tries.map(|(at, owner)| format!("{at} 1 SET lock:1 {owner} NX PX 3000"));
    let tries = tries.each_ref().map(String::as_str);

    let woken = with_releases(&tries, &[(100, "A"), (500, "B"), (600, "C")]);
    assert_eq!((woken.wakes_waiters, woken.retry_delay, woken.waited), (true, None, 2));
    let polling = with_releases(&tries, &[(50, "A"), (300, "B"), (600, "C")]);
    assert!(!polling.wakes_waiters && polling.retry_delay.is_some());
}
