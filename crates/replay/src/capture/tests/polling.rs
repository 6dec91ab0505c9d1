//! Simulated clients that poll one key, whose true requests are known.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use history::arrivals::profile::Doubt;
use itertools::Itertools as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use super::*;

const REQUESTS: u64 = 300;

/// The family of requests that hold for 50 ms. `owner` and `pause_ms` get the number of a request, and that
/// of its try. A request gives up if it has no pause.
fn polled(
    owner: impl Fn(u64, u64) -> String,
    pause_ms: impl Fn(u64, u64) -> Option<u64>,
) -> LockFamily {
    let mut random = SplitMix64::seed_from_u64(1);
    let arrivals = (0..REQUESTS).map(|_| random.random_range(0..30_000)).sorted();
    let mut due: BinaryHeap<_> = arrivals.zip(0..).map(|(at, it)| Reverse((at, it, 0))).collect();

    let mut commands = Vec::new();
    let mut free = 0;
    while let Some(Reverse((at, request, tries))) = due.pop() {
        commands.push((at, format!("SET k {} NX PX 9000", owner(request, tries))));
        if at >= free {
            free = at + 50;
            commands.push((free, "DEL k".to_owned()));
        } else {
            due.extend(pause_ms(request, tries).map(|it| Reverse((at + it, request, tries + 1))));
        }
    }
    commands.sort_by_key(|it| it.0);
    let commands = commands.iter().map(|(at, command)| format!("{at} 1 {command}")).collect_vec();
    family(&commands.iter().map(String::as_str).collect_vec())
}

fn scattered(request: u64, tries: u64) -> u64 {
    SplitMix64::seed_from_u64(100 * request + tries).random_range(5..80)
}

#[test]
fn a_fixed_pause_joins_tries_whatever_their_values() {
    let owners: [fn(u64, u64) -> String; 4] = [
        |request, _| format!("r{request}"),
        |request, _| format!("thread{}", request % 16),
        |_, _| "1".to_owned(),
        |request, tries| format!("r{request}t{tries}"),
    ];
    for (owner, pause_ms) in owners.into_iter().cartesian_product([10, 100]) {
        let found = polled(owner, |_, _| Some(pause_ms));
        let delay_ms = found.retry_delay.map(|it| it.p50_ms);
        assert_eq!((found.doubt, delay_ms), (None, Some(pause_ms as f64)), "{found:?}");
        assert!(found.requests.abs_diff(REQUESTS) <= 3 && found.gave_up <= 3, "{found:?}");
    }
}

#[test]
fn a_request_that_gave_up_does_not_go_on_with_later_tries() {
    let pause_ms = |_, tries| (tries < 3).then_some(20);
    let known = polled(|request, _| format!("r{request}"), pause_ms);
    let shared = polled(|_, _| "1".to_owned(), pause_ms);
    assert!(known.gave_up > 20 && shared.gave_up.abs_diff(known.gave_up) <= 3, "{shared:?}");
    assert_eq!(shared.wait.map(|it| it.max_ms), Some(60.0));
}

#[test]
fn without_a_value_or_a_rhythm_retries_are_in_doubt() {
    let shared = |_, _| "1".to_owned();
    assert_eq!(
        polled(shared, |one, tries| Some(scattered(one, tries))).doubt,
        Some(Doubt::Retries)
    );
    assert_eq!(polled(shared, |_, _| None).doubt, Some(Doubt::Retries));
}

#[test]
fn the_period_of_a_schedule_is_no_retry_delay() {
    // Each caller tries once in every period, and the first holds the lock meanwhile.
    for (period_ms, callers) in [500, 1_000, 3_000].into_iter().cartesian_product([2, 3]) {
        let commands = (0..20).flat_map(|round| {
            let at = round * period_ms;
            let tries =
                (0..callers).map(move |it| format!("{} 1 SET k t{at}c{it} NX", at + 30 * it));
            tries.chain([format!("{} 1 DEL k", at + 100)])
        });
        let found = &try_profile(capture(&commands.collect_vec())).unwrap().families[0];
        assert_eq!(
            (found.doubt, found.requests),
            (Some(Doubt::Retries), 20 * callers),
            "{found:?}"
        );
    }
}

#[test]
fn random_and_growing_pauses_are_told_from_notices() {
    let own = |request, _| format!("r{request}");
    let random = polled(own, |one, tries| Some(scattered(one, tries)));
    assert_eq!((random.doubt, random.retry_delay.map(|it| it.back_off)), (None, Some(None)));

    let growing = polled(own, |_, tries| Some(4 << tries.min(5)));
    let back_off = growing.retry_delay.unwrap().back_off.map(|it| (it.from_ms, it.factor));
    assert_eq!((growing.doubt, back_off), (None, Some((4.0, 2.0))));
}

#[test]
fn waits_that_no_reading_reproduces_are_in_doubt() {
    // One client in twelve sleeps far longer than the others.
    let pause_ms = |request, _| Some(if request % 12 == 0 { 2_500 } else { 10 });
    let found = polled(|request, _| format!("r{request}"), pause_ms);
    assert_eq!(found.doubt, Some(Doubt::Mismatch), "{found:?}");
}

#[test]
fn holds_that_follow_each_other_without_a_denial_have_a_local_queue() {
    let doubt = |period_ms: u64| {
        let starts = (0..120).map(|index| index / 40 * 5_000 + index % 40 * period_ms);
        let commands = starts
            .flat_map(|at| [format!("{at} 1 SET k r{at} NX"), format!("{} 1 DEL k", at + 40)]);
        try_profile(capture(&commands.collect_vec())).unwrap().families[0].doubt
    };
    assert_eq!([41, 100].map(doubt), [Some(Doubt::LocalQueue), None]);
}
