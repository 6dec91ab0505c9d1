//! A small run result for tests.
#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "only tests use it")]

use history::verdict::{Verdict, ViolationKind};
use serde_json::json;

use crate::metrics::account::Account;
use crate::metrics::account::evidence::Evidence;
use crate::metrics::account::key::KeyTime;
use crate::metrics::account::request::RequestTime;
use crate::metrics::bottleneck::Bottleneck;
use crate::metrics::finding_summary::{FindingSummary, Place};
use crate::run::cell::CellHead;
use crate::run::queries::serving::{REQUESTS, SERVED, SLO_ATTAINMENT};
use crate::run::{
    CellResult, ControlResult, Cost, FORMAT, Fairness, GateDetail, GateOutcome, GateResult,
    HandOvers, PerOutcome, RunResult, Saturation, SerialCeiling, Spread,
};
use crate::stats::percentiles::Percentiles;
use crate::workload::sale::Sale;

pub fn head(strategy: &str, load: &str, guard: &str) -> CellHead {
    CellHead {
        id: format!("{strategy}.seckill.{load}.naive.{guard}.none"),
        strategy: strategy.to_owned(),
        workload: "seckill".to_owned(),
        load: load.to_owned(),
        caller: "naive".to_owned(),
        guard: guard.to_owned(),
        fault: "none".to_owned(),
        variant: None,
        swept: None,
        options: serde_json::from_value(json!({ "workload": { "items": 4 } })).unwrap(),
        applicable: true,
        reason: None,
    }
}

pub fn finding(count: u64, exposures: u64, verdict: Verdict) -> FindingSummary {
    FindingSummary {
        count,
        proofs: [].into(),
        within_lease: count / 2,
        past_lease: count - count / 2,
        exposures,
        trials: None,
        incomplete: false,
        upper_bound: (verdict == Verdict::Valid).then(|| 3.0 / exposures as f64),
        verdict,
        reason: (verdict == Verdict::Unknown).then(|| "agent 1 was killed".into()),
        examples: if count > 0 {
            vec!["workers 3 and 7 held key 0 together for 1.2 ms".into()]
        } else {
            Vec::new()
        },
        places: if count > 0 { vec![Place { trial: 2, violation: 1 }] } else { Vec::new() },
    }
}

fn points(count: u64, p50: f64) -> Percentiles {
    Percentiles {
        count,
        p50: Some(p50),
        p90: Some(p50 * 2.0),
        p95: None,
        p99: Some(p50 * 5.0),
        p999: None,
        max: Some(p50 * 6.0),
        clipped: 0,
    }
}

fn measured(strategy: &str, load: &str, count: u64, verdict: Verdict) -> CellResult {
    let kinds = vec![ViolationKind::MutualExclusion, ViolationKind::Oversell];
    let mut cell = CellResult::empty(head(strategy, load, "none"), kinds);
    cell.verdict = Some(verdict);
    cell.violations.insert(ViolationKind::MutualExclusion, Some(finding(count, 123_456, verdict)));
    cell.violations.insert(ViolationKind::Oversell, Some(finding(0, 12, Verdict::Valid)));
    cell.damage = Some(0);
    cell.trials = 3;

    cell.outcomes = Some(PerOutcome { granted: 12_000, denied: 300, ..PerOutcome::default() });
    cell.throughput = Some(Spread {
        median: 402.5,
        min: 388.0,
        max: 410.0,
        per_trial: vec![388.0, 402.5, 410.0],
    });
    cell.goodput = Some(0.9756);
    cell.per_trial = [
        (SERVED, [388.0, 402.5, 410.0]),
        (SLO_ATTAINMENT, [0.97, 0.98, 0.99]),
        (REQUESTS, [4100.0; 3]),
    ]
    .map(|(name, trials)| (name.to_owned(), trials.map(Some).to_vec()))
    .into();
    cell.offered = Some(410.0);

    let latency = Some(PerOutcome {
        granted: Some(points(12_000, 1_834.0)),
        denied: Some(points(300, 500_000.0)),
        ..PerOutcome::default()
    });
    cell.response_us = latency;
    cell.wait_us = latency;
    cell.hold_us = latency;
    cell.release_us = latency;
    cell.hand_over_us = Some(Percentiles { count: 60, p50: Some(231.0), ..points(60, 231.0) });

    cell.hand_overs = Some(HandOvers { to_waiter: 60, barged: 5, idle: 3, overlapped: count });
    cell.fairness = Some(Fairness {
        jain: Some(0.97),
        overtakes: Some(40),
        longest_wait_us: Some(48_000.0),
        starvation: None,
    });
    cell.cost = Some(Cost { commands_per_grant: Some(2.51), ..Cost::default() });
    cell.saturated = Some(Saturation { generator: Some(false), witness: Some(false) });
    cell.sale = Some(Sale { sold: 1_187, rounds: 12, ..Sale::default() });
    cell.ceiling =
        Some(SerialCeiling { per_second: 431.2, achieved: 402.5, efficiency: 402.5 / 431.2 });
    cell
}

/// The account of a lock whose waiters sleep while the key is free.
pub fn account() -> Account {
    let requests = RequestTime {
        count: 12_300.0,
        key_held_us: 1_800.0,
        key_free_us: 6_000.0,
        work_us: 1_000.0,
        round_trips_us: Some(1_000.0),
        release_us: 200.0,
        free_periods: 2.0,
        sleeps: 1.5,
        asleep_us: 7_500.0,
        ..RequestTime::default()
    };
    let slowest = RequestTime {
        count: 123.0,
        key_held_us: 11_000.0,
        key_free_us: 34_800.0,
        free_periods: 10.0,
        sleeps: 9.0,
        asleep_us: 45_000.0,
        ..requests
    };
    let key = KeyTime {
        demand: None,
        work: 0.11,
        round_trips: Some(0.11),
        blocked: 0.0,
        free_wanted: 0.7,
        idle: 0.08,
        per_second: 110.0,
    };

    let evidence = Evidence { workers: 4, served_per_second: 402.5, ..Evidence::default() };
    Account { requests, slowest, busiest_key: Some(key), evidence, ..Account::default() }
}

fn cells() -> Vec<CellResult> {
    let mut sleeping = measured("redis-set-nx", "closed", 7, Verdict::Violated);
    sleeping.time_account = Some(Box::new(account()));
    sleeping.limited_by = Some(Bottleneck::RetryDelay);

    let mut lost = measured("redis-owner-check", "closed", 0, Verdict::Unknown);
    lost.goodput = None;
    lost.per_trial.remove(SLO_ATTAINMENT);
    lost.notes = vec!["trial 2 is partial: agent 1 was killed".into()];

    let mut saturated = measured("redis-lua", "constant", 0, Verdict::Valid);
    saturated.saturated = Some(Saturation { generator: Some(true), witness: None });
    saturated.notes = vec!["trial 1: generator saturated: pacer-lag p99 was 12.3ms".into()];
    let clipped = Percentiles {
        count: 200,
        clipped: 150,
        p50: Some(120e6),
        max: Some(150e6),
        ..Percentiles::default()
    };
    saturated.response_us = Some(PerOutcome { granted: Some(clipped), ..PerOutcome::default() });

    let mut inapplicable = CellResult::empty(head("redis-lua", "closed", "fence"), Vec::new());
    inapplicable.head.applicable = false;
    inapplicable.head.reason = Some("redis-lua has no tokens for a fence".into());
    vec![
        measured("redis-lua", "closed", 0, Verdict::Valid),
        sleeping,
        lost,
        inapplicable,
        saturated,
    ]
}

pub fn run() -> RunResult {
    RunResult {
        format: FORMAT,
        run: "2026-12-01-flash-sale-1a2b".to_owned(),
        trusted: true,
        partial: true,
        environment: serde_json::from_value(json!({
            "selftest": { "caught": { "right": 28, "all": 28 }, "cleared": { "right": 10, "all": 10 } },
            "lockbench": "0.1.0", "kernel": "linux 6.1.0", "cpu_model": "Example CPU", "cpu_count": 2,
            "load_before": 0.25, "shared_cores": true, "servers": { "redis": { "version": "7.0.15" } },
        })).unwrap(),
        scenario: serde_json::from_value(json!({ "name": "flash sale, four locks", "seed": 42 })).unwrap(),
        cells: cells(),
        controls: vec![
            ControlResult {
                workload: "seckill".to_owned(),
                control: "control-none".to_owned(),
                verdict: Some(Verdict::Violated),
                expected: Verdict::Violated,
                throughput: Some(3_565.0),
                reason: None,
            },
            ControlResult {
                workload: "seckill".to_owned(),
                control: "control-witness".to_owned(),
                verdict: Some(Verdict::Unknown),
                expected: Verdict::Valid,
                throughput: Some(329.0),
                reason: Some("no exposures".into()),
            },
        ],
        gates: vec![
            GateResult {
                added: false,
                rule: "violations == 0 where fault == none".to_owned(),
                outcome: GateOutcome::Fail,
                cells: cells().into_iter().map(|cell| cell.head.id).collect(),
                details: vec![GateDetail {
                    cell: "b".to_owned(),
                    outcome: GateOutcome::Fail,
                    measured: "7".into(),
                    allowed: "== 0".into(),
                    command:
                        "lockbench history 2026-12-01-flash-sale-1a2b b --trial 2 --violation 1"
                            .to_owned(),
                }],
            },
            GateResult {
                added: false,
                rule: "recovery.max < 5s".to_owned(),
                outcome: GateOutcome::NoData,
                cells: Vec::new(),
                details: Vec::new(),
            },
        ],
        left_out: None,
        calibrations: [(
            "redis-lua".to_owned(),
            "our client made 1.50 times the grants/s of the original".into(),
        )]
        .into(),
        warnings: vec!["redis runs without persistence".into()],
        folder: None,
        capacity: Vec::new(),
        decision: None,
        ..RunResult::default()
    }
}
