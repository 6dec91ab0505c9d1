mod caches;
mod queues;
mod simulation;
mod traffic;

use history::http::hold::TracedHold;
use history::terms::segments::Segments;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::demand::Demand;
use super::limit::Limit;
use super::pool::Pool;
use super::probe::Probe;
use super::usl::fit;
use crate::capacity::sample::{replay, replay_with, settings, workload};
use crate::run::capacity::{
    Bottleneck, Capacity, ProbeResult, ProbeSpec, Scalability, Sizing, Stage,
};
use crate::run::cell::CellHead;
use crate::run::scenario::search::{Lease, Shape, WORKERS_MAX};
use crate::stats::percentiles::Percentile;

/// Searches a simulated lock on which each key serves `limit` requests per second. `disturb` may
/// change the result of any probe.
fn search(
    limit: f64,
    max_rate: f64,
    target: Option<f64>,
    disturb: impl Fn(&mut ProbeResult),
) -> Capacity {
    let sale = workload(&json!({ "items": 1, "stock": 100_000, "work": "4ms" }));
    search_in(&sale, limit, max_rate, target, disturb)
}

fn search_in(
    head: &CellHead,
    limit: f64,
    max_rate: f64,
    target: Option<f64>,
    disturb: impl Fn(&mut ProbeResult),
) -> Capacity {
    let settings = settings(5e4, target);
    let shape = Shape {
        start: 50.0,
        max_rate,
        target_workers_max: WORKERS_MAX,
        keys: 1,
        skew: Some(0.0),
        instances: 2,
        workers: 8,
        lease: Some(Lease::Fixed),
        ..Shape::default()
    };

    replay(head, &settings, &shape, |trial, spec| {
        let passed = spec.rate <= limit * f64::from(spec.keys);
        let mut result = ProbeResult {
            trial,
            spec,
            scale: None,
            offered: 10_000,
            served_per_second: spec.rate,
            attainment: 1.0,
            latency_us: None,
            backlog_grew: false,
            violated: false,
            passed,
        };

        disturb(&mut result);
        if !result.passed {
            result.attainment = result.attainment.min(0.98);
        }
        result
    })
}

proptest! {
    #[test]
    fn one_slow_probe_barely_lowers_the_answer(limit in 3.0..1e5, noisy in 1..25_u32) {
        let found = search(limit, 1e7, None, |probe| probe.passed &= probe.trial != noisy);
        prop_assert!((limit * 0.88..=limit).contains(&found.rate) && found.high > Some(found.rate));
    }

    #[test]
    fn one_lucky_probe_does_not_raise_the_answer(limit in 3.0..1e5, lucky in 1..25_u32) {
        let found = search(limit, 1e7, None, |probe| probe.passed |= probe.trial == lucky);
        prop_assert!(found.rate > 0.0 && found.rate <= limit);
    }
}

#[test]
fn confirming_probes_count_together() {
    let probe = search(200.0, 1e7, None, |_| {}).probes.remove(0);
    let confirms = |missed: &[u32]| {
        let with = |missed: &u32| ProbeResult {
            offered: 200,
            attainment: f64::from(200 - missed) / 200.0,
            ..probe.clone()
        };
        Pool::of(&missed.iter().map(with).collect::<Vec<_>>()).confirms(Percentile::P99)
    };
    assert_eq!([confirms(&[0]), confirms(&[5, 0])], [None, None]);
    assert_eq!([confirms(&[3, 1]), confirms(&[5, 0, 0])], [Some(true); 2]);
    assert_eq!([confirms(&[0, 14]), confirms(&[5, 0, 2, 2])], [Some(false); 2]);
}

#[test]
fn a_rate_whose_probes_together_miss_the_slo_is_not_the_answer() {
    let first = search(200.0, 1e7, None, |_| {});
    let stalled = first.probes.last().unwrap().trial;
    let mut found = search(200.0, 1e7, None, |probe| {
        if probe.trial == stalled {
            (probe.passed, probe.attainment) = (false, 0.93);
        }
    });
    assert!(found.rate < first.rate && found.high == Some(first.rate), "{found:?}");
    assert!(!found.is_refuted(Percentile::P99));
    found.rate = first.rate;
    assert!(found.is_refuted(Percentile::P99));
}

#[test]
fn a_ceiling_is_never_exceeded() {
    let found = search(1e4, 333.0, Some(5e3), |probe| assert!(probe.spec.rate <= 333.0));
    assert_eq!((found.rate, found.high, found.at_least), (333.0, None, true));
    assert!(!found.target.unwrap().verified);
}

#[test]
fn a_violation_is_not_outvoted() {
    let found = search(1e4, 1e7, None, |probe| {
        probe.violated = probe.trial == 3;
        probe.passed = !probe.violated;
    });
    assert_eq!((found.high, found.limited_by), (Some(200.0), Bottleneck::Violation));
}

#[test]
fn an_slo_that_no_rate_meets_is_rate_zero() {
    let found = search(0.0, 1e7, Some(100.0), |_| {});
    assert_eq!(
        (found.rate, found.limited_by, found.lease, found.target),
        (0.0, Bottleneck::Slo, None, None)
    );
}

#[test]
fn a_rejected_prediction_is_raised_until_it_is_verified() {
    let found = search(200.0, 1e7, Some(2e3), |probe| {
        probe.passed &= probe.spec.stage != Stage::Target || probe.spec.keys > 12;
    });
    let target = found.target.unwrap();
    assert_eq!((target.predicted_keys, target.keys, target.verified), (Some(11), Some(13), true));
    assert_eq!(found.lease.map(|it| it.lease_us), Some(1.3e6));
    assert!(!search(200.0, 1e7, Some(1e6), |_| {}).target.unwrap().verified);
}

#[test]
fn only_the_items_that_need_it_are_split() {
    let split = |options: Value, skew, factor| {
        let counts = Demand::of(&workload(&options)).split(skew, factor)?;
        Some(Segments::shortest(&counts).to_string())
    };
    let shop = json!({ "items": 50, "stock": 1000 });
    // The first item gets 67/s of 300/s, and one key carries 30/s.
    assert_eq!(split(shop.clone(), 1.0, 67.0 / 30.0).unwrap(), "[3, 2]");
    assert_eq!(split(shop.clone(), 0.0, 4.0).unwrap(), "4");
    assert_eq!(split(shop, 1.0, 1001.0), None, "a segment needs a unit");
    let already = json!({ "items": 50, "stock": 1000, "segments": [3, 2] });
    assert_eq!(split(already, 1.0, 2.0).unwrap(), "[6, 3, 2, 2, 2]");
    assert_eq!(split(json!({ "users": 50 }), 0.0, 2.0), None);
}

#[test]
fn segments_that_sell_out_early_are_reported() {
    let sold_out = |rate| search(200.0, 1e7, Some(rate), |_| {}).target.unwrap().sold_out;
    assert_eq!([sold_out(2e3), sold_out(12e3)], [None, Some(0.2)]);
}

#[test]
fn a_key_that_cannot_be_split_needs_a_shorter_hold() {
    let series = workload(&json!({ "series": 1, "work": "4ms" }));
    let size = |rate, passes| {
        let found = search_in(&series, 200.0, 1e7, Some(rate), |probe| {
            assert_eq!(probe.spec.keys, 1);
            probe.passed |= passes && probe.spec.stage == Stage::ShorterHold;
        });
        found.target.unwrap()
    };
    let sizing = size(2.0 * search_in(&series, 200.0, 1e7, None, |_| {}).rate, true);
    assert_eq!((sizing.keys, sizing.verified), (None, false));
    // Half of 4.6 ms, less 0.5 ms of accesses and a round trip.
    let hold = sizing.shorter_hold.unwrap();
    assert_eq!((hold.work_us, hold.hold_us, hold.verified), (1700.0, 2200.0, true));
    let hopeless = size(4e3, false);
    let hold = hopeless.shorter_hold.unwrap();
    assert_eq!((hold.work_us, hold.verified, hopeless.attempts), (0.0, false, 1));
    let within = size(100.0, false);
    assert_eq!((within.keys, within.verified, within.shorter_hold), (Some(1), true, None));
}

/// Sizes `head` for 400/s, where `limit` holds the scenario to 200/s and any change removes it.
fn sized_under(head: &CellHead, limit: Limit, traced: Option<&TracedHold>) -> Sizing {
    let shape = Shape {
        start: 50.0,
        max_rate: 1e7,
        target_workers_max: WORKERS_MAX,
        keys: 1,
        skew: Some(0.0),
        instances: 2,
        workers: 4,
        ..Shape::default()
    };
    let measure = |trial, spec: ProbeSpec| {
        let passed = spec.rate <= 200.0 || spec.stage == Stage::Target;
        ProbeResult { trial, ..ProbeResult::assumed(spec, 10_000, passed) }
    };
    let adjust = |probe: &mut Probe| {
        probe.limit = limit;
        probe.key_busy = Some(0.1);
        probe.traced = traced.cloned();
    };
    replay_with(head, &settings(5e4, Some(400.0)), &shape, measure, adjust).target.unwrap()
}

#[test]
fn only_a_remedy_that_fits_the_cause_is_tried() {
    use Bottleneck::{Application, Client, HotKey, LockServer, Network, RetryDelay, Slo, Workers};
    let sale = workload(&json!({ "items": 1, "stock": 100_000, "work": "4ms" }));
    let tried = |bottleneck, queues_at_key| {
        let limit = Limit { queues_at_key, ..Limit::unmeasured(bottleneck) };
        let sizing = sized_under(&sale, limit, None);
        (sizing.attempts, sizing.segments.is_some())
    };

    assert_eq!([tried(HotKey, true), tried(Network, true)], [(1, true); 2]);
    assert_eq!([tried(Workers, false), tried(Network, false)], [(1, false); 2]);
    for bottleneck in [LockServer, Client, RetryDelay, Application, Slo] {
        assert_eq!(tried(bottleneck, true), (0, false), "{bottleneck:?}");
    }
}

#[test]
fn an_application_is_told_the_hold_time_that_it_needs() {
    let shop = workload(&json!({ "request": "POST /buy" }));
    assert!(shop.is_application());

    let hold = TracedHold { key: None, hold_us: 5_000, commands: Vec::new() };
    let sizing = sized_under(&shop, Limit::unmeasured(Bottleneck::HotKey), Some(&hold));
    assert_eq!((sizing.attempts, sizing.verified, &sizing.shorter_hold), (0, false, &None));
    assert!((2_000.0..=2_500.0).contains(&sizing.needed_hold_us.unwrap()), "{sizing:?}");
}

#[test]
fn the_fit_recovers_its_coefficients_and_refuses_poor_data() {
    let point = |(n, noise): (f64, f64)| {
        (n, noise * 100.0 * n / (1.0 + 0.05 * (n - 1.0) + 0.002 * n * (n - 1.0)))
    };
    let mut points =
        [(1.0, 1.01), (2.0, 0.99), (4.0, 1.0), (8.0, 1.01), (16.0, 0.99), (64.0, 1.0)].map(point);
    let Scalability::Fitted { lambda, sigma, kappa, peak_workers } = fit(&points) else { panic!() };
    for ([_, low, high], truth) in [(lambda, 100.0), (sigma, 0.05), (kappa, 0.002)] {
        assert!(low < truth && truth < high && high < 1.3 * truth, "{low} {high}");
    }
    assert!((21.0..23.0).contains(&peak_workers.unwrap()));
    assert!(matches!(fit(&points[..4]), Scalability::Refused(_)));
    points[3].1 /= 2.0;
    assert!(matches!(fit(&points), Scalability::Refused(_)));
}
