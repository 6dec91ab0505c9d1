use proptest::prelude::*;

use super::bottleneck::busiest;
use super::probe::Probe;
use super::saved::conclude;
use super::sizing::keys_for;
use super::usl::fit;
use super::*;
use crate::run::capacity::{Bottleneck, Capacity, ProbeResult, Scalability, Stage};
use crate::run::sample::head;

/// Searches a simulated lock whose keys take `limit` per second each. `disturb` may change any probe.
fn search(
    limit: f64,
    max_rate: f64,
    target: Option<f64>,
    disturb: impl Fn(&mut ProbeResult),
) -> Capacity {
    let settings = Settings {
        slo_us: 5e4,
        percentile: "p99".into(),
        probe_us: 1e6,
        pause_us: 1e6,
        target,
        cells: [].into(),
    };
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
    let mut probes = Vec::new();
    for trial in 1..60 {
        let spec = match conclude(&probes, &settings, &shape, &head("a", "constant", "none")) {
            Ok(capacity) => return capacity,
            Err(spec) => spec,
        };
        let passed = spec.rate <= limit * f64::from(spec.keys);
        let mut result = ProbeResult {
            trial,
            spec,
            offered: 1000,
            served_per_second: spec.rate,
            attainment: 1.0,
            latency_us: None,
            backlog_grew: false,
            violated: false,
            passed,
        };
        disturb(&mut result);
        let limit = if result.violated { Bottleneck::Violation } else { Bottleneck::HotKey };
        probes.push(Probe {
            result,
            limit: (limit, None),
            busy_workers: 2.0,
            longest_hold_us: 1.5e5,
            key_busy: Some(0.8),
        });
    }
    panic!("the search does not end");
}

proptest! {
    #[test]
    fn one_slow_probe_does_not_lower_the_answer(limit in 3.0..1e5, noisy in 1..25_u32) {
        let found = search(limit, 1e7, None, |probe| probe.passed &= probe.trial != noisy);
        prop_assert!((limit * 0.95..=limit).contains(&found.rate) && found.high > Some(limit));
    }

    #[test]
    fn one_lucky_probe_does_not_raise_it(limit in 3.0..1e5, lucky in 1..25_u32) {
        let found = search(limit, 1e7, None, |probe| probe.passed |= probe.trial == lucky);
        prop_assert!(found.rate > 0.0 && found.rate <= limit);
    }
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
        probe.passed &= probe.spec.stage != Stage::Target || probe.spec.keys > 11;
    });
    let target = found.target.unwrap();
    assert_eq!((target.predicted_keys, target.keys, target.verified), (Some(10), Some(12), true));
    assert_eq!(found.lease.map(|it| it.lease_us), Some(1.2e6));
    assert!(!search(200.0, 1e7, Some(1e6), |_| {}).target.unwrap().verified);
}

#[test]
fn skew_needs_more_keys_or_cannot_be_helped() {
    assert_eq!([0.0, 1.0, 2.0].map(|skew| keys_for(1, skew, 4.0)), [Some(4), Some(31), None]);
}

#[test]
fn a_cause_is_named_before_its_symptom() {
    let of = |key, workers| {
        busiest(&[(Bottleneck::HotKey, Some(key)), (Bottleneck::Workers, Some(workers))]).0
    };
    assert_eq!(
        [of(0.95, 1.0), of(0.5, 0.8), of(0.1, 0.2)],
        [Bottleneck::HotKey, Bottleneck::Workers, Bottleneck::Slo]
    );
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
