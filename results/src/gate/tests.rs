use std::collections::BTreeMap;

use history::injection::Injections;
use history::verdict::{Verdict, ViolationKind};
use proptest::prelude::*;
use serde_json::Value;

use super::*;
use crate::metrics::finding_summary::FindingSummary;
use crate::run::cell::CellHead;
use crate::run::cell::options::CellOptions;
use crate::run::metric::Metric;
use crate::run::{CellResult, PerOutcome, Saturation, Spread};
use crate::stats::percentiles::Percentiles;
use crate::stats::rate::Rate;

fn cell(id: &str, fault: &str) -> CellResult {
    let head = CellHead {
        id: id.to_owned(),
        strategy: "redis-lua".to_owned(),
        workload: "seckill".to_owned(),
        load: "constant".to_owned(),
        caller: "naive".to_owned(),
        guard: "none".to_owned(),
        fault: fault.to_owned(),
        variant: None,
        swept: None,
        options: CellOptions::default(),
        applicable: true,
        reason: None,
    };

    let mut cell = CellResult::empty(head, vec![ViolationKind::MutualExclusion]);
    cell.trials = 3;
    find(&mut cell, 0, Verdict::Valid);
    cell.throughput = Some(Spread {
        median: 900.0,
        min: 800.0,
        max: 950.0,
        per_trial: vec![800.0, 900.0, 950.0],
    });
    cell.response_us = Some(PerOutcome {
        granted: Some(Percentiles {
            count: 500,
            p90: Some(40_000.0),
            p95: None,
            p99: Some(70_000.0),
            ..Percentiles::default()
        }),
        ..PerOutcome::default()
    });
    cell
}

fn find(cell: &mut CellResult, count: u64, verdict: Verdict) {
    let finding = FindingSummary {
        count,
        proofs: [].into(),
        within_lease: count,
        past_lease: 0,
        exposures: 1_234,
        trials: Rate::new(u32::from(count > 0) * 2, 3),
        incomplete: false,
        upper_bound: None,
        verdict,
        reason: (verdict == Verdict::Unknown).then(|| "agent 1 was lost".into()),
        examples: Vec::new(),
        places: Vec::new(),
    };
    cell.violations.insert(ViolationKind::MutualExclusion, Some(finding));
}

fn outcome(rule: &str, cells: &[CellResult]) -> GateOutcome {
    evaluated(rule, cells).outcome
}

fn evaluated(rule: &str, cells: &[CellResult]) -> GateResult {
    let run = RunResult { cells: cells.to_vec(), ..crate::run::sample::run() };
    Gate::parse(rule).unwrap().evaluate(&run, &Baselines::new())
}

#[test]
fn documented_rules_parse() {
    for rule in [
        "violations == 0 where fault == none",
        "response.p99 < 80ms where load == constant",
        "damage == 0 where guard == fence",
        "recovery.max<=5s",
        "throughput >= 800/s where strategy == redis-lua and workload == seckill",
        "goodput >= 95%",
        "error-share < 0.001",
        "cost.commands <= 2.5",
        "oversell == 0 where caller == naive and exposures >= 1000",
        "  hand-over.p50   >  200us ",
    ] {
        Gate::parse(rule).unwrap_or_else(|error| panic!("{rule}: {error}"));
    }
}

#[test]
fn durations_are_written_as_in_scenarios() {
    let cells = [cell("a", "none")];
    for limit in ["1h", "1m 30s", "1.5 s", "1d", "2min where fault == none"] {
        assert_eq!(
            outcome(&format!("response.p99 < {limit}"), &cells),
            GateOutcome::Pass,
            "{limit}"
        );
    }
    let error = Gate::parse("response.p99 < 1m 30s when fault == none").unwrap_err();
    assert_eq!(error.offset, 22, "{error}");
}

#[test]
fn parse_errors_have_an_offset_and_a_fix() {
    let error_of = |rule| {
        let error = Gate::parse(rule).unwrap_err();
        (error.offset, error.to_string())
    };
    assert_eq!(
        error_of("violation == 0"),
        (0, "unknown metric `violation`; did you mean `violations`?".into())
    );
    assert_eq!(
        error_of("response.p99 < 80"),
        (15, "`80` is not a duration with a unit; use a value such as 80ms, 1.5s or 200us".into())
    );
    assert_eq!(
        error_of("violations = 0"),
        (11, "expected a comparison, found `=`; write one of <, <=, ==, >=, >".into())
    );
    assert_eq!(
        error_of("violations == 0 where falt == none"),
        (22, "unknown field `falt`; did you mean `fault`?".into())
    );
    assert_eq!(error_of("violations == 0 when fault == none").0, 16);
    assert_eq!(error_of("violations == 0 where fault == none where guard == none").0, 36);
    assert_eq!(error_of("violations == 0 where"), (21, "a condition is missing".into()));
    assert_eq!(error_of("").1, "a metric is missing");
    assert_eq!(error_of("goodput > 120%").0, 10);
    assert_eq!(error_of("violations == 0.5").0, 14);
    assert_eq!(error_of("throughput > -1").0, 13);
    assert_eq!(error_of("violations == 0 where exposures < 5").0, 31);
}

#[test]
fn every_metric_name_parses() {
    for name in Metric::names() {
        assert!(Metric::named(&name).is_some(), "{name}");
    }
}

#[test]
fn trials_metric_counts_trials_and_not_violations() {
    let mut bad = cell("a", "pause-client");
    find(&mut bad, 30, Verdict::Violated);
    bad.broken_trials = Rate::new(2, 3);
    let cells = [bad];
    for rule in ["mutual-exclusion.trials >= 2", "violations.trials == 2", "violations >= 30"] {
        assert_eq!(outcome(rule, &cells), GateOutcome::Pass, "{rule}");
    }
    assert_eq!(outcome("mutual-exclusion.trials >= 3", &cells), GateOutcome::Fail);
    assert_eq!(outcome("oversell.trials == 0", &cells), GateOutcome::NoData);
}

#[test]
fn thresholds_pass_and_fail() {
    let mut bad = cell("b", "pause-client");
    find(&mut bad, 3, Verdict::Violated);
    let cells = [cell("a", "none"), bad];
    assert_eq!(outcome("violations == 0 where fault == none", &cells), GateOutcome::Pass);
    assert_eq!(outcome("violations == 0", &cells), GateOutcome::Fail);
    assert_eq!(outcome("response.p99 < 80ms", &cells), GateOutcome::Pass);
    assert_eq!(outcome("response.p99 < 70ms", &cells), GateOutcome::Fail);
    assert_eq!(outcome("throughput >= 0.9", &cells), GateOutcome::Pass);
    let result = evaluated("violations == 0", &cells);
    assert_eq!(result.cells, ["a", "b"]);
    assert_eq!(result.details.len(), 1);
    assert_eq!((&*result.details[0].measured, &*result.details[0].allowed), ("3", "== 0"));
}

#[test]
fn unmeasured_metric_never_passes() {
    let cells = [cell("a", "none")];
    for rule in
        ["response.p999 < 1s", "recovery.max < 1s", "goodput > 0%", "oversell == 0", "damage == 0"]
    {
        assert_eq!(outcome(rule, &cells), GateOutcome::NoData, "{rule}");
    }
    assert_eq!(outcome("violations == 0", &[]), GateOutcome::NoData);
    assert_eq!(outcome("violations == 0 where fault == nothing", &cells), GateOutcome::NoData);
}

#[test]
fn an_unknown_verdict_never_passes() {
    let mut unknown = cell("a", "none");
    find(&mut unknown, 0, Verdict::Unknown);
    let result = evaluated("violations == 0", std::slice::from_ref(&unknown));
    assert_eq!(result.outcome, GateOutcome::NoData);
    assert_eq!(result.details[0].measured, "mutual-exclusion is unknown: agent 1 was lost");
    assert_eq!(outcome("violations >= 1", &[unknown]), GateOutcome::NoData);
}

#[test]
fn cell_without_trials_and_negative_value_are_no_data() {
    let mut cell = cell("a", "none");
    cell.response_us
        .as_mut()
        .and_then(|response| response.granted.as_mut())
        .expect("measured")
        .p99 = Some(-5.0);
    assert_eq!(outcome("response.p99 < 1ms", std::slice::from_ref(&cell)), GateOutcome::NoData);
    cell.trials = 0;
    assert_eq!(outcome("violations == 0", &[cell]), GateOutcome::NoData);
}

#[test]
fn a_percentile_of_too_few_samples_says_how_many_it_needs() {
    let mut cell = cell("a", "none");
    let response = cell.response_us.as_mut().and_then(|response| response.granted.as_mut());
    let response = response.expect("measured");
    (response.count, response.p99) = (57, None);
    let result = evaluated("response.p99 < 1ms", &[cell]);
    assert_eq!(result.outcome, GateOutcome::NoData);
    assert_eq!(result.details[0].measured, "too few samples for p99, which needs 100");
}

#[test]
fn incomplete_count_cannot_pass_an_upper_limit() {
    let mut cell = cell("a", "pause-client");
    find(&mut cell, 1, Verdict::Violated);
    cell.violations.values_mut().flatten().for_each(|finding| finding.incomplete = true);
    for (rule, expected) in [
        ("mutual-exclusion <= 3", GateOutcome::NoData),
        ("mutual-exclusion == 1", GateOutcome::NoData),
        ("mutual-exclusion.trials <= 2", GateOutcome::NoData),
        ("mutual-exclusion >= 2", GateOutcome::NoData),
        ("mutual-exclusion >= 1", GateOutcome::Pass),
        ("mutual-exclusion == 0", GateOutcome::Fail),
    ] {
        assert_eq!(outcome(rule, std::slice::from_ref(&cell)), expected, "{rule}");
    }
}

#[test]
fn maximum_is_a_lower_bound_with_unfinished_waits() {
    let mut cell = cell("a", "kill-client");
    let longest = Percentiles { count: 999, max: Some(50_000.0), ..Percentiles::default() };
    cell.response_us = Some(PerOutcome { granted: Some(longest), ..PerOutcome::default() });
    (cell.recovery_us, cell.loss_notice_us) = (Some(longest), Some(longest));
    let rules = ["response.max < 80ms", "recovery.max < 80ms", "loss-notice.max < 80ms"];
    let outcomes = |cell: &CellResult| rules.map(|rule| outcome(rule, std::slice::from_ref(cell)));
    assert_eq!(outcomes(&cell), [GateOutcome::Pass; 3]);
    cell.outcomes = Some(PerOutcome { granted: 999, cancelled: 1, ..PerOutcome::default() });
    cell.injections = Some(Injections { stuck: 1, untold: 1, ..Injections::default() });
    assert_eq!(outcomes(&cell), [GateOutcome::NoData; 3]);
    assert_eq!(outcome("recovery.max < 40ms", &[cell]), GateOutcome::Fail);
}

#[test]
fn unchecked_counted_kind_never_passes() {
    let mut cell = cell("a", "none");
    cell.counted.push(ViolationKind::Leak);
    assert_eq!(outcome("violations == 0", &[cell.clone()]), GateOutcome::NoData);
    find(&mut cell, 1, Verdict::Violated);
    assert_eq!(outcome("violations == 0", &[cell]), GateOutcome::Fail);
}

#[test]
fn too_few_exposures_are_no_data() {
    let cells = [cell("a", "none")];
    assert_eq!(outcome("violations == 0 where exposures >= 1234", &cells), GateOutcome::Pass);
    assert_eq!(outcome("violations == 0 where exposures >= 1235", &cells), GateOutcome::NoData);
}

#[test]
fn latencies_of_a_saturated_generator_are_no_data() {
    let mut saturated = cell("a", "none");
    saturated.saturated = Some(Saturation { generator: Some(true), witness: None });
    assert_eq!(outcome("response.p99 < 80ms", &[saturated.clone()]), GateOutcome::NoData);
    assert_eq!(outcome("throughput > 1", &[saturated]), GateOutcome::Pass);
}

#[test]
fn a_lower_bound_can_fail_an_upper_limit_and_cannot_pass_it() {
    let mut overrun = cell("a", "none");
    overrun.outcomes = Some(PerOutcome { granted: 950, cancelled: 50, ..PerOutcome::default() });
    // An older result does not say which percentiles are exact.
    assert_eq!(outcome("response.p90 < 80ms", &[overrun.clone()]), GateOutcome::NoData);
    overrun.lower_bounds = Some(vec!["response.p99".into()]);
    assert_eq!(outcome("response.p99 < 1us", &[overrun.clone()]), GateOutcome::Fail);
    assert_eq!(outcome("response.p99 < 80ms", &[overrun.clone()]), GateOutcome::NoData);
    assert_eq!(outcome("response.p90 < 80ms", &[overrun.clone()]), GateOutcome::Pass);
    assert_eq!(outcome("throughput > 1", &[overrun]), GateOutcome::Pass);
}

#[test]
fn inapplicable_cells_are_skipped() {
    let mut inapplicable = cell("a", "none");
    inapplicable.head.applicable = false;
    inapplicable.violations = BTreeMap::new();
    assert_eq!(
        outcome("violations == 0", std::slice::from_ref(&inapplicable)),
        GateOutcome::NoData
    );
    assert_eq!(outcome("violations == 0", &[inapplicable, cell("b", "none")]), GateOutcome::Pass);
}

proptest! {
    #[test]
    fn arbitrary_text_parses_or_has_a_valid_error_offset(text in "\\PC*") {
        if let Err(error) = Gate::parse(&text) {
            prop_assert!(error.offset <= text.len());
            prop_assert!(text.is_char_boundary(error.offset));
        }
    }

    #[test]
    fn almost_valid_rules_parse_or_have_a_valid_error_offset(
        text in "(violations|response\\.p99|damage|µ) ?(<|<=|==|>|=) ?[0-9.]{0,4}(ms|%|/s|)( \
            where [a-z]{0,8} == é?)?"
    ) {
        if let Err(error) = Gate::parse(&text) {
            prop_assert!(text.is_char_boundary(error.offset));
        }
    }
}

#[test]
fn unequal_excludes_cells_from_a_rule() {
    let cells = vec![cell("a", "none"), cell("b", "restart-server"), cell("c", "kill-client")];
    assert_eq!(evaluated("throughput > 1/s where fault != none", &cells).cells, ["b", "c"]);
    let both = "throughput > 1/s where fault!=none and load == constant and fault != kill-client";
    assert_eq!(evaluated(both, &cells).cells, ["b"]);

    let versus = Gate::parse("throughput -5% versus baseline old where fault != none").unwrap();
    assert_eq!(evaluated(versus.text(), &cells).cells, ["b", "c"]);
    let moved = versus.against("new").unwrap();
    assert_eq!(moved.text(), "throughput -5% versus baseline new where fault != none");
}

#[test]
fn p95_is_gated_like_the_other_percentiles() {
    let mut measured = cell("a", "none");
    assert_eq!(outcome("response.p95 < 60ms", &[measured.clone()]), GateOutcome::NoData);

    measured.response_us.as_mut().unwrap().granted.as_mut().unwrap().p95 = Some(55_000.0);
    assert_eq!(outcome("response.p95 < 60ms", &[measured.clone()]), GateOutcome::Pass);
    assert_eq!(outcome("response.p95 < 50ms", &[measured.clone()]), GateOutcome::Fail);

    measured.outcomes = Some(PerOutcome { granted: 500, cancelled: 40, ..PerOutcome::default() });
    measured.lower_bounds = Some(vec!["response.p95".to_owned()]);
    assert_eq!(outcome("response.p95 < 60ms", &[measured]), GateOutcome::NoData);
}

#[test]
fn outage_applies_only_to_cells_with_a_server_fault() {
    let gate = Gate::parse("outage <= 10s").unwrap();
    let concerns = |fault: &str, options: Value| {
        let head = CellHead {
            options: serde_json::from_value(serde_json::json!({ "fault": options })).unwrap(),
            ..cell("a", fault).head
        };
        assert!(gate.matches(&head));
        gate.concerns(&head)
    };
    let partition = |agents: &str| serde_json::json!({ "partition": { "agents": agents } });

    assert!(concerns("restart-server", Value::Null) && concerns("partition", partition("all")));
    assert!(concerns("kill-client+kill-leader", Value::Null));
    assert!(!concerns("none", Value::Null) && !concerns("pause-client", Value::Null));
    assert!(!concerns("partition", partition("one")));
    assert!(!concerns("kill-client+partition", serde_json::json!([{}, partition("one")])));
}
