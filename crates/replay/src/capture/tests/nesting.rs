//! Locks that one caller holds together.

use history::arrivals::profile::Doubt;
use history::arrivals::recording::Recording;
use itertools::Itertools as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use super::*;

/// A capture of 300 orders that hold an item for 40 ms. Each holds a shop for 10 ms, from the time that
/// `shop_ms` gives for its own. `owner` gets the number of the order, and the name of the lock.
fn orders(owner: impl Fn(u64, &str) -> String, shop_ms: impl Fn(u64, u64) -> u64) -> String {
    let mut random = SplitMix64::seed_from_u64(1);
    let mut commands = Vec::new();
    for order in 0..300 {
        let [at, other] = [(); 2].map(|()| random.random_range(0..15_000));
        for (name, from, length) in [("item", at, 40), ("shop", shop_ms(at, other), 10)] {
            let owner = owner(order, name);
            commands.push((from, format!("SET {name}:{order} {owner} NX PX 9000")));
            commands.push((from + length, format!("DEL {name}:{order}")));
        }
    }
    commands.sort_by_key(|it| it.0);
    capture(&commands.iter().map(|(at, command)| format!("{at} 1 {command}")).collect_vec())
}

fn nestings(content: &str) -> Vec<String> {
    let nestings = try_profile(content).unwrap().nestings.into_iter();
    nestings
        .map(|it| format!("{} {} {:.0} {}", it.outer, it.inner, it.per_hold, it.is_attributed))
        .collect()
}

/// The steps of each row, as `MILLISECONDS+KEY` for an acquire and `MILLISECONDS-` for a release, and its work.
fn steps(recording: &Recording) -> Vec<String> {
    let rows = recording.rows.requests().map(|request| {
        let mut steps = request.steps.iter().map(|step| {
            let action = step.key().map_or("-".to_owned(), |key| format!("+{key}"));
            format!("{}{action}", step.work().as_millis())
        });
        format!("{} of {}", steps.join(" "), request.visit.work().unwrap().as_millis())
    });
    rows.collect()
}

#[test]
fn an_owner_tells_what_is_inside_a_hold() {
    let content = orders(|order, _| format!("order{order}"), |at, _| at + 15);
    assert_eq!(nestings(&content), ["item:{id} shop:{id} 1 true"]);

    let summary = replay(&content, json!({})).unwrap().recording.summary;
    let families = summary.families.iter().map(|it| (it.name.as_str(), it.uses, it.is_inner));
    assert_eq!(families.collect_vec(), [("item:{id}", 300, false), ("shop:{id}", 300, true)]);
    assert_eq!((summary.rows, summary.misreading), (300, None));

    let alone = replay(&content, json!({ "key": "shop:{id}" })).unwrap().recording;
    assert!(alone.summary.rows == 300 && alone.rows.steps().is_empty());
}

#[test]
fn other_owners_leave_the_service_in_doubt_only_if_its_locks_nest() {
    let owners: [fn(u64, &str) -> String; 3] = [
        |order, lock| format!("{lock}{order}"),
        |_, _| "locked".to_owned(),
        |order, _| format!("process{}", order % 2),
    ];
    for owner in owners {
        let doubt = |content: &str| {
            replay(content, json!({})).unwrap().recording.summary.misreading.map(|it| it.doubt)
        };
        let nested = orders(owner, |at, _| at + 15);
        assert_eq!(nestings(&nested), ["item:{id} shop:{id} 1 false"]);
        assert_eq!(doubt(&nested), Some(Doubt::Nesting));

        let unrelated = orders(owner, |_, other| other);
        assert_eq!((nestings(&unrelated), doubt(&unrelated)), (Vec::new(), None));
    }
}

#[test]
fn the_work_of_a_request_leaves_out_its_waits() {
    let content = capture(&[
        "0 1 SET shop P NX",
        "10 2 SET item A NX",
        "12 3 SET item B NX",
        "15 2 SET shop A NX",
        "50 1 DEL shop",
        "51 2 SET shop A NX",
        "58 2 DEL shop",
        "60 2 DEL item",
        "70 4 SET item C NX",
        "72 4 SET shop C NX",
        "79 4 DEL shop",
        "84 4 DEL item",
    ]);
    let found =
        steps(&replay(&content, json!({ "families": ["item", "shop"] })).unwrap().recording);
    assert_eq!([&found[0], &found[1]], ["0+1 of 50", "0+0 5+1 7- of 14"]);
    // The request that gave up does what another for its key did.
    assert!(found[2].starts_with("0+0 ") && found[2].ends_with("+1 7- of 14"), "{found:?}");

    let error = replay(&content, json!({ "families": ["item", "cart"] })).unwrap_err();
    assert!(error.problem.ends_with("has no family `cart`"), "{error:?}");
}

#[test]
fn the_locks_of_one_call_are_one_request() {
    let call = |at: u64, owner| {
        [
            format!("{at} 1 MSETNX seat:1 {owner} seat:2 {owner}"),
            format!("{} 1 DEL seat:2 seat:1", at + 20),
        ]
    };
    let content = capture(&[call(0, "A"), call(100, "B")].concat());
    assert_eq!(steps(&replay(&content, json!({})).unwrap().recording), ["0+0 0+1 20- of 20"; 2]);
}

#[test]
fn only_clients_that_try_once_are_served_without_their_lock() {
    let rebuild = |index: u64| {
        let lines = [
            (0, "SET page A NX"),
            (30, "SET page B NX"),
            (100, "DEL page"),
            (400, "SET stock C NX"),
            (410, "SET stock D NX"),
            (420, "DEL stock"),
            (421, "SET stock D NX"),
            (440, "DEL stock"),
        ];
        let own = |line: &str| line.replace(" NX", &format!("{index} NX"));
        lines.map(|(at, line)| format!("{} 1 {}", 1_000 * index + at, own(line)))
    };
    let content = capture(&(0..5).flat_map(rebuild).collect_vec());
    let summary = replay(&content, json!({ "denied": "served" })).unwrap().recording.summary;
    let families = summary.families.iter().map(|it| (it.name.as_str(), it.uses, it.is_optional));
    assert_eq!(families.collect_vec(), [("page", 10, true), ("stock", 10, false)]);
}
