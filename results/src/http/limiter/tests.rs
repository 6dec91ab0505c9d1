//! Simulated limiters of each kind, and their broken twins. Times are in milliseconds.

use history::event::Outcome;
use history::http::quota::Limiting::{
    FixedWindow, Gcra, LeakyBucket, SlidingCounter, SlidingWindow, SteppedBucket, TokenBucket,
};
use history::http::quota::{Limiting, Quota, Scope};
use history::http::request::HttpRequest;
use itertools::Itertools as _;
use proptest::prelude::*;

use super::refill::Refill;
use crate::http::limiter::excess::{Bound, early_refill, is_undecided};
use crate::http::limiter::shortfall::{shortfalls, slow_refill};

const MS: u64 = 1_000_000;
const WINDOW: u64 = 1_000;
const START: u64 = 100_000;
const ALL: [Limiting; 7] =
    [FixedWindow, SlidingWindow, SlidingCounter, TokenBucket, Gcra, SteppedBucket, LeakyBucket];

fn quota(algorithm: Limiting, limit: u32, burst: u32) -> Quota {
    let burst = if matches!(algorithm, FixedWindow | SlidingWindow | SlidingCounter) {
        limit
    } else {
        burst
    };
    Quota {
        algorithm: Some(algorithm),
        limit,
        burst,
        window_ns: WINDOW * MS,
        per: Scope::User,
        counts_limited: false,
        block_ns: 0,
    }
}

fn request(is_admitted: bool, sent: u64, ended: u64) -> HttpRequest {
    let outcome = if is_admitted { Outcome::Granted } else { Outcome::Refused };
    HttpRequest { outcome, ended: ended * MS, ..HttpRequest::new(0, 1, 0, sent * MS) }
}

/// Decides as the libraries do. Without a `phase`, a fixed window begins with its first request.
fn limiter(quota: Quota, phase: Option<u64>) -> impl FnMut(u64) -> bool {
    let limit = u64::from(quota.limit);
    let burst = u64::from(quota.burst);
    let window = quota.window_ns / MS;
    let mut log = Vec::new();
    let mut state = 0_u64;
    let mut last = 0;

    move |now| {
        let now = now + phase.unwrap_or(0);
        let since = |from| log.iter().rev().take_while(|at| **at >= from).count() as u64;
        let edge = now - now % window;

        let (has_room, next) = match quota.algorithm.unwrap() {
            FixedWindow if phase.is_some() => (since(edge) < limit, 0),
            FixedWindow if now >= state + window => (true, now),
            FixedWindow => (since(state) < limit, state),
            SlidingWindow => (since(now + 1 - window) < limit, 0),
            SlidingCounter => {
                let previous = since(edge - window) - since(edge);
                (previous * (edge + window - now) / window + since(edge) < limit, 0)
            }
            TokenBucket => {
                let tokens = (state + (now - last) * limit).min(burst * window);
                (tokens >= window, tokens.saturating_sub(window))
            }
            SteppedBucket => {
                let tokens = (state + (now / window - last / window) * limit).min(burst);
                (tokens > 0, tokens.saturating_sub(1))
            }
            Gcra => {
                let arrival = state.max(now * limit) + window;
                (arrival <= now * limit + burst * window, arrival)
            }
            LeakyBucket => {
                let excess = (state + window).saturating_sub((now - last) * limit);
                (excess <= (burst - 1) * window, excess)
            }
        };

        if has_room {
            state = next;
            last = now;
        }
        if has_room || quota.counts_limited {
            log.push(now);
        }
        has_room
    }
}

/// A request every 10 ms, each with this `delay` in both directions.
fn load(windows: u64, delay: u64, mut decide: impl FnMut(u64) -> bool) -> Vec<HttpRequest> {
    (START..START + windows * WINDOW)
        .step_by(10)
        .map(|now| request(decide(now), now - delay, now + delay))
        .collect()
}

/// A user as the audit sends one, from `start` on.
fn watched(start: u64, mut decide: impl FnMut(u64) -> bool) -> Vec<HttpRequest> {
    let mut now = start + 600;
    let mut requests = vec![request(decide(start), start, start + 1)];
    while now < start + 3_300 {
        let is_admitted = decide(now);
        requests.push(request(is_admitted, now, now + 1));
        now += if is_admitted { 1 } else { 25 };
    }
    requests
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_correct_limiter_is_never_accused_under_any_delays(
        steps in prop::collection::vec(
            (prop_oneof![9 => 0..60_u64, 1 => 0..2_500_u64], 0..100_u64, 0..100_u64),
            1..300,
        ),
        (limit, burst, slowness) in (1..12_u32, 1..25_u32, prop_oneof![Just(0), 0..30_u64]),
        (phase, counts_limited) in (prop::option::of(0..WINDOW), any::<bool>()),
    ) {
        for algorithm in ALL {
            let quota = Quota { counts_limited, ..quota(algorithm, limit, burst) };
            let mut now = START;
            let mut decide = limiter(quota, phase);
            let requests = steps.iter().map(|(pause, there, back)| {
                now += pause;
                request(decide(now), now - there * slowness, now + back * slowness)
            });
            let requests = requests.sorted_by_key(|request| request.sent).collect_vec();
            for declared in [quota, Quota { algorithm: None, ..quota }] {
                prop_assert_eq!(Bound::of(&declared).excess(&requests, 0), None, "{:?}", quota);
                prop_assert_eq!(shortfalls(&declared, &requests, true, 0).next(), None, "{:?}", quota);
                prop_assert_eq!(early_refill(&declared, &requests).filter(|_| slowness == 0), None, "{:?}", quota);
            }
        }
    }

    #[test]
    fn each_broken_twin_is_accused(
        (limit, spare, delay) in (2..12_u32, 0..10_u32, 0..50_u64),
        phase in prop::option::of(0..WINDOW),
    ) {
        for algorithm in ALL {
            let quota = quota(algorithm, limit, limit + spare);
            let twin = |changed| load(8, delay, limiter(changed, phase));
            let mut instances = [(); 2].map(|()| limiter(quota, phase));
            for requests in [
                load(8, delay, |now| instances[usize::from(now % 20 == 0)](now)),
                twin(Quota { window_ns: quota.window_ns / 2, ..quota }),
                twin(Quota { limit: 2 * limit, burst: 2 * quota.burst, ..quota }),
            ] {
                let excess = Bound::of(&quota).excess(&requests, 0).unwrap();
                let mut quoted = requests;
                quoted.retain(|one| one.succeeded() && one.sent >= excess.from && one.ended <= excess.to);
                prop_assert!(quoted.len() == excess.admitted && excess.admitted > excess.allowed);
                prop_assert!(Bound::of(&quota).excess(&quoted, 0).is_some(), "the interval alone proves it");
            }

            let mut healthy = limiter(quota, phase);
            for requests in [
                load(8, delay, |now| now < START + 2 * WINDOW && healthy(now)),
                twin(Quota { window_ns: quota.window_ns * 6, ..quota }),
                load(8, 0, limiter(Quota { limit: limit / 2, burst: limit / 2, ..quota }, None)),
            ] {
                prop_assert!(shortfalls(&quota, &requests, true, 0).any(|found| !found.had_rival), "{:?}", quota);
            }
        }
    }
}

#[test]
fn only_algorithms_with_steps_allow_two_quotas_around_an_edge() {
    let requests = watched(START, limiter(quota(FixedWindow, 10, 10), None));
    let excess = |algorithm| Bound::of(&quota(algorithm, 10, 10)).excess(&requests, 0);
    assert_eq!(
        ALL.into_iter().filter(|algorithm| excess(*algorithm).is_none()).collect_vec(),
        [FixedWindow, SteppedBucket]
    );
    assert_eq!(
        excess(SlidingWindow).unwrap().describe(&quota(SlidingWindow, 10, 10)),
        "19 requests of user 1 were admitted within 419 ms, where the quota allows 10"
    );
}

#[test]
fn twice_the_quota_is_undecided_until_a_window_has_passed() {
    let quota = Quota { window_ns: 3 * WINDOW * MS, ..quota(FixedWindow, 10, 10) };
    let verdict = |windows, limit| {
        let requests = load(windows, 1, limiter(Quota { limit, ..quota }, None));
        (Bound::of(&quota).excess(&requests, 0).is_some(), is_undecided(&quota, &requests, 0))
    };
    assert_eq!(
        [verdict(2, 20), verdict(4, 20), verdict(2, 10)],
        [(false, true), (true, false), (false, false)]
    );
}

#[test]
fn a_slightly_short_window_refills_early() {
    let quota = quota(FixedWindow, 10, 10);
    let requests = watched(START, limiter(Quota { window_ns: 900 * MS, ..quota }, None));
    assert_eq!(early_refill(&quota, &requests).map(|excess| excess.admitted), Some(20));
}

#[test]
fn a_slow_refill_is_found_also_in_a_small_bucket() {
    for burst in [3, 10, 20] {
        let declared = Quota { algorithm: None, ..quota(TokenBucket, 10, burst) };
        let is_slow = |limit| {
            slow_refill(&declared, &watched(START, limiter(quota(TokenBucket, limit, burst), None)))
                .is_some()
        };
        assert_eq!([10, 6].map(is_slow), [false, true], "{burst}");
    }
    let counter = quota(SlidingCounter, 10, 10);
    assert_eq!(slow_refill(&counter, &watched(START, limiter(counter, None))), None);
}

#[test]
fn a_declared_block_and_unknown_outcomes_explain_a_limited_request() {
    let quota = quota(FixedWindow, 1, 1);
    let [first, last] = [request(true, 0, 1), request(false, 3_000, 3_001)];
    let unknown = HttpRequest::new(0, 1, 0, 2_500 * MS);
    assert_eq!(shortfalls(&quota, &[first, last], true, 0).count(), 1);
    assert_eq!(shortfalls(&quota, &[first, unknown, last], true, 0).count(), 0);
    assert_eq!(
        shortfalls(&Quota { block_ns: 2_000 * MS, ..quota }, &[first, last], true, 0).count(),
        0
    );
    assert_eq!(
        [true, false].map(|was_whole| shortfalls(&quota, &[last], was_whole, 0).count()),
        [1, 0]
    );
}

#[test]
fn the_refill_of_each_kind_is_recognised_whatever_was_declared() {
    for (algorithm, phases, expected) in [
        (FixedWindow, [None; 2], "then 10 every 1s from the first request"),
        (FixedWindow, [Some(300); 2], "then 10 every 1s at the same time for all"),
        (
            FixedWindow,
            [Some(300), Some(700)],
            "then 10 every 1s at a time that differs between users",
        ),
        (SteppedBucket, [Some(0); 2], "then 10 at each full second"),
        (SlidingWindow, [None; 2], "then each again 1s after it was admitted"),
        (SlidingCounter, [None; 2], "then after a pause one every 100ms"),
        (Gcra, [None; 2], "then one every 100ms"),
    ] {
        let users = [START + 20, START + 250]
            .into_iter()
            .zip(phases)
            .map(|(start, phase)| watched(start, limiter(quota(algorithm, 10, 20), phase)))
            .collect_vec();
        assert_eq!(
            Refill::of(users.iter().map(Vec::as_slice), 30, 3 * WINDOW * MS, 0).unwrap().describe(),
            expected
        );
    }
}
