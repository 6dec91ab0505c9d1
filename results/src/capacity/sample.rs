//! Searches on scripted probes, for tests.
#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "only tests use it")]

use history::arrivals::recording::Summary;
use history::arrivals::traffic::{Replay, Rules, Traffic};
use serde_json::{Value, json};

use super::limit::Limit;
use super::probe::Probe;
use super::saved::conclude;
use super::scope::Scope;
use crate::run::capacity::{Bottleneck, Capacity, ProbeResult, ProbeSpec, Stage};
use crate::run::cell::CellHead;
use crate::run::sample::head;
use crate::run::scenario::search::{Lease, Searched, Settings, Shape, WORKERS_MAX};

pub fn workload(options: &Value) -> CellHead {
    CellHead {
        options: serde_json::from_value(json!({ "workload": options })).unwrap(),
        ..head("a", "constant", "none")
    }
}

pub fn settings(slo_us: f64, target: Option<f64>) -> Settings {
    let percentile = "p99".into();
    Settings { slo_us, percentile, probe_us: 1.5e6, pause_us: 1e6, target, ..Settings::default() }
}

/// Runs a search whose probes have the results that `measure` returns.
pub fn replay(
    head: &CellHead,
    settings: &Settings,
    shape: &Shape,
    measure: impl FnMut(u32, ProbeSpec) -> ProbeResult,
) -> Capacity {
    replay_with(head, settings, shape, measure, |_| {})
}

/// A log with a mean of 30/s and a peak of 60/s, which the scenario multiplies by `scale`.
pub fn log(scale: f64) -> Searched {
    let recording = Summary {
        id: "0".into(),
        rows: 600,
        window_ms: 20_000,
        peak: 60,
        keys: Some(4),
        hottest: Some(360),
        has_work: false,
        has_harder_window: false,
        misreading: None,
        families: Vec::new(),
    };
    Searched {
        traffic: Some(Traffic::Replay(Replay { recording, scale, rules: Rules::default() })),
        ..Searched::default()
    }
}

pub fn cell(options: &Value, searched: &Searched) -> CellHead {
    let mut head = workload(options);
    head.options.lock = json!({ "lease": "100ms" });
    head.options.searched = Some(searched.clone());
    head
}

pub fn sale() -> Value {
    json!({ "items": 4, "stock": 1000, "work": "4ms" })
}

/// Searches a lock that takes a mean rate of `limit`, and any rate once it is sized.
pub fn search(head: &CellHead, limit: f64, max_rate: f64) -> Capacity {
    let shape = Shape {
        start: 50.0,
        max_rate,
        target_workers_max: WORKERS_MAX,
        keys: 4,
        skew: Some(0.0),
        instances: 2,
        workers: 8,
        lease: Some(Lease::Fixed),
        ..Shape::default()
    };
    replay(head, &settings(2e5, None), &shape, |trial, spec| {
        let passed = spec.rate <= limit || spec.stage != Stage::Confirm;
        ProbeResult { trial, ..ProbeResult::assumed(spec, 1_000, passed) }
    })
}

/// Like `replay`, but `adjust` may change what each probe measured beside its result.
pub(super) fn replay_with(
    head: &CellHead,
    settings: &Settings,
    shape: &Shape,
    mut measure: impl FnMut(u32, ProbeSpec) -> ProbeResult,
    adjust: impl Fn(&mut Probe),
) -> Capacity {
    let mut probes = Vec::new();
    for trial in 1..100 {
        let spec =
            match conclude(&probes, settings, &Scope::of(shape, settings, head, None), head, &[]) {
                Ok(capacity) => return capacity,
                Err(next) => next.spec,
            };
        let result = measure(trial, spec);
        let limit = if result.violated { Bottleneck::Violation } else { Bottleneck::HotKey };
        let mut probe = Probe {
            result,
            limit: Limit::unmeasured(limit),
            account: None,
            busy_workers: 2.0,
            longest_hold_us: 1.5e5,
            hold_us: 4500.0,
            round_trip_us: 100.0,
            refused: if spec.keys > 50 { 0.2 } else { 0.0 },
            key_busy: Some(0.8),
            traced: None,
            costs: None,
            connections: None,
        };
        adjust(&mut probe);
        probes.push(probe);
    }
    panic!("the search does not end");
}
