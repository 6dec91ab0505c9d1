//! The families of keys, and their replay.

use history::arrivals::profile::Doubt;
use itertools::Itertools as _;
use serde_json::json;

use super::*;

/// A capture in which each of `keys` is held for 4 ms.
fn held(keys: &[impl AsRef<str>]) -> String {
    let commands = keys.iter().zip(0..).flat_map(|(key, index)| {
        let key = key.as_ref();
        let at = 10 * index;
        [format!("{at} 1 SET {key} A NX PX 3000"), format!("{} 1 DEL {key}", at + 4)]
    });
    capture(&commands.collect_vec())
}

#[test]
fn each_family_has_a_pattern_that_replays_its_requests() {
    let users = ('a'..='z').map(|letter| format!("user:{letter}x:cart")).collect_vec();
    let others = [
        "lock:item:7",
        "lock:item:FLASH",
        "lock:item:7:price",
        "lock:order:abcdefab-2c9d-4e0f-a1b2-0123456789ab",
        "job:report",
        "job:cleanup",
        "job:sync",
        "stock_lock_1001",
        "orderLock42",
        "mail:li.na@example.com",
        r"\xac\xed\x00\x05t\x00\x08\xe5\xba\x93\xe5\xad\x98:1",
        "leader",
    ];
    let content = held(&users.iter().map(String::as_str).chain(others).collect_vec());
    let families = try_profile(&content).unwrap().families;

    let found =
        families.iter().map(|it| format!("{} {}", it.key, it.requests)).sorted().collect_vec();
    let expected = [
        "job:{id} 3",
        "leader 1",
        "lock:item:{id} 2",
        "lock:item:{id}:price 1",
        "lock:order:{id} 1",
        "mail:{id} 1",
        "orderLock{id} 1",
        "stock_lock_{id} 1",
        "user:{id}:cart 26",
        "库存:{id} 1",
    ];
    assert_eq!(found, expected);
    for family in families {
        let rows = replay(&content, json!({ "key": family.key })).unwrap().recording.summary.rows;
        assert_eq!(rows, family.requests, "{}", family.key);
    }
}

/// The families of `keys`, each with its requests.
fn families(keys: &[String]) -> Vec<String> {
    let families = try_profile(held(keys)).unwrap().families;
    families.iter().map(|it| format!("{} {}", it.key, it.requests)).sorted().collect()
}

#[test]
fn names_and_tokens_without_digits_are_ids() {
    let word = |number: usize| ["ba", "ko", "mi", "tu", "ze", "ra", "lo", "ni"][number % 8];
    let name = |number: usize| format!("{}{}", word(number), word(number / 8));
    let many = |count, key: &dyn Fn(usize) -> String| families(&(0..count).map(key).collect_vec());

    let user = |it| format!("lock:user:{}.{}", word(it), name(it));
    assert_eq!(many(60, &user), ["lock:user:{id} 60"]);
    assert_eq!(many(4, &|it| format!("patient:{}:lock", name(it))), ["patient:{id}:lock 4"]);
    let slug = |it| format!("lock_product_{}-{}-{}", word(it), name(it), name(it + 9));
    assert_eq!(many(50, &slug), ["lock_product_{id} 50"]);
    assert_eq!(many(30, &|it| format!("chat:{}:{}", name(it), name(it + 9))), ["chat:* 30"]);
    assert_eq!(many(10, &|it| format!("{{{}}}:lock", name(it))), ["{{id}}:lock 10"]);
    assert_eq!(many(1, &|_| "refresh:kXqTzRwLmNpVbYcHgJdSfAeU".to_owned()), ["refresh:{id} 1"]);
}

#[test]
fn hash_tags_and_markers_stay_out_of_another_family() {
    let keys = ["{billing}:lock", "{metrics}:lock", "{audit}:lock", "{order:1}", "order:1"];
    let content = held(&keys) + &capture(&["50 1 SET order:seen-1 1 NX EX 60"])[3..];
    let families = try_profile(&content).unwrap().families;
    let found = families.iter().map(|it| it.key.as_str()).sorted().collect_vec();
    let tags = ["{audit}:lock", "{billing}:lock", "{metrics}:lock", "{order:{id}}"];
    assert_eq!(found, [&["order:*", "order:{id}"][..], &tags].concat());

    for key in &found[1..] {
        let rows = replay(&content, json!({ "key": key })).unwrap().recording.summary.rows;
        assert_eq!(rows, 1, "{key}");
    }
}

#[test]
fn a_replay_has_the_arrivals_keys_and_holds_of_all_locks_and_no_name() {
    let marker = capture(&["50 1 SET seen:1 1 NX EX 60"]);
    let content = held(&["lock:a1", "lock:b2", "lock:b2"]) + &marker;
    let Reading { recording, description } = replay(&content, json!({})).unwrap();

    let row = |it: &history::arrivals::visits::Visit| {
        (it.due_ns() / 1_000_000, it.key().unwrap(), it.work().unwrap().as_millis())
    };
    assert_eq!(recording.rows.iter().map(row).collect_vec(), [(0, 1, 4), (10, 0, 4), (20, 0, 4)]);
    assert!(recording.has_holds && !description.concat().contains("b2"), "{description:?}");

    let selected = replay(&content, json!({ "key": r"lock:b(\d+)" })).unwrap();
    assert_eq!(selected.recording.summary.rows, 2);
}

#[test]
fn a_setting_that_does_not_fit_a_capture_is_rejected() {
    let content = held(&["lock:1"]);
    for (block, problem) in [
        (json!({ "work": "3" }), "`work` has no meaning for"),
        (json!({ "key": "order:{id}" }), "has a name like `order:{id}`"),
    ] {
        let error = replay(&content, block).unwrap_err();
        assert!(error.problem.contains(problem), "{error:?}");
    }
}

#[test]
fn denied_says_what_the_tries_with_a_shared_value_are() {
    let content =
        capture(&["0 1 SETNX job 1", "10 2 SETNX job 1", "20 2 SETNX job 1", "30 1 DEL job"]);
    for (block, rows, note) in [
        (json!({}), 3, "cannot be told"),
        (json!({ "denied": "requests" }), 3, "every denied try"),
        (json!({ "denied": "retries" }), 1, "only the acquisitions"),
    ] {
        let recording = replay(&content, block).unwrap().recording;
        assert!(
            recording.summary.rows == rows && recording.notes[0].contains(note),
            "{recording:?}"
        );
    }
}

#[test]
fn a_doubt_stays_if_denied_or_key_does_not_answer_it() {
    let doubt = |commands: &[String], block| {
        replay(&capture(commands), block).unwrap().recording.summary.misreading.map(|it| it.doubt)
    };

    // Holds follow each other at once, and another process is denied now and then.
    let hold = |index: u64| {
        let at = index / 40 * 5_000 + index % 40 * 41;
        let denied = index.is_multiple_of(15).then(|| format!("{} 2 SET k 1 NX", at + 20));
        [Some(format!("{at} 1 SET k 1 NX")), denied, Some(format!("{} 1 DEL k", at + 40))]
    };
    let queued = (0..120).flat_map(hold).flatten().collect_vec();
    assert_eq!(doubt(&queued, json!({})), Some(Doubt::Retries));
    assert_eq!(doubt(&queued, json!({ "denied": "retries" })), Some(Doubt::LocalQueue));

    let counter = ["0 1 SETNX n 0", "5 1 INCR n", "9 1 INCR n"].map(str::to_owned);
    assert_eq!(doubt(&counter, json!({ "key": "n" })), Some(Doubt::Unexplained));
}

#[test]
fn an_ipv6_address_is_one_id() {
    let names = ["10.0.0.1", "2001:db8::c", "2001:db8:0:1:2:3:4:5", "::1", "::ffff:10.0.0.2"];
    let names = names.map(|address| format!("quota:{address}:lock"));
    let names = names.iter().map(String::as_str).chain(["feed::12"]);
    let commands = names.zip(0..).flat_map(|(name, at)| {
        [format!("{at}0 1 SET {name} A NX PX 100"), format!("{at}5 1 DEL {name}")]
    });
    let content = capture(&commands.collect::<Vec<_>>());

    let families = try_profile(&content).unwrap().families;
    let counts: Vec<_> = families.iter().map(|it| (it.key.as_str(), it.keys)).collect();
    assert_eq!(counts, [("quota:{id}:lock", 5), ("feed::{id}", 1)]);
    let replayed = replay(&content, json!({ "key": "quota:{id}:lock" })).unwrap();
    assert_eq!(replayed.recording.summary.rows, 5);
}
