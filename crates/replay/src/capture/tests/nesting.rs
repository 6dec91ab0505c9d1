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
    nestings.map(|it| format!("{} {} {:.0} {:?}", it.outer, it.inner, it.per_hold, it.by)).collect()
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
    assert_eq!(nestings(&content), ["item:{id} shop:{id} 1 Owner"]);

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
        assert_eq!(nestings(&nested), ["item:{id} shop:{id} 1 Trace"]);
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
fn a_script_that_takes_all_or_none_is_denied_by_the_key_that_is_held() {
    // In each round, a second buyer of one item finds it held, and tries again after 50 ms.
    let round = |round: u64| {
        let call = |at, script, buyer: u64, commands: &[&str]| {
            let at = 1_000 * round + at;
            let cart = format!("cart:{}", 2 * round + buyer);
            let owner = format!("buyer{round}x{buyer}");
            let ran = commands.iter().cartesian_product([&cart, "item:1"]).map(|(command, key)| {
                format!("{at} lua {}", command.replace('K', key).replace('V', &owner))
            });
            let called = format!("{at} 1 EVALSHA {script} 2 {cart} item:1 {owner}");
            std::iter::once(called).chain(ran).collect_vec()
        };
        let [take, release] = [["exists K", "set K V px 5000"], ["get K", "del K"]];
        [
            call(0, "aa", 0, &take),
            call(10, "aa", 1, &take[..1]),
            call(40, "bb", 0, &release),
            call(60, "aa", 1, &take),
            call(100, "bb", 1, &release),
        ]
        .concat()
    };
    let content = capture(&(0..20).flat_map(round).collect_vec());

    let families = try_profile(&content).unwrap().families;
    let found = families.iter().map(|it| (it.key.as_str(), it.requests, it.waited, it.doubt));
    assert_eq!(found.collect_vec(), [("item:{id}", 40, 20, None), ("cart:{id}", 40, 0, None)]);
    assert_eq!(nestings(&content), ["cart:{id} item:{id} 1 Call"]);

    let doubt =
        |block| replay(&content, block).unwrap().recording.summary.misreading.map(|it| it.doubt);
    assert_eq!(
        [json!({}), json!({ "key": "item:{id}" })].map(doubt),
        [Some(Doubt::AllOrNone), None]
    );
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
