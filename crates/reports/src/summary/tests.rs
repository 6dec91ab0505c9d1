use history::injection::Injections;
use results::gate::Gate;
use results::gate::versus::Baselines;
use results::metrics::over_time::period::Period;
use results::metrics::over_time::stalls::{Stall, Stalls};
use results::metrics::over_time::user_wait::UserWait;
use results::metrics::over_time::{OverTime, Peak};
use results::run::queries::serving;
use results::run::scenario::Objective;
use results::run::scenario::search::Settings;
use results::run::{GateOutcome, PerOutcome, RunResult, sample};
use results::stats::percentiles::Percentiles;
use text::grid::WIDTH;
use textwrap::core::display_width;

use super::*;
use crate::model::View;
use crate::reporters::tests::render_as;

/// A valid cell without timeouts, in which `attainment` of 1,000 requests met the SLO.
fn run(attainment: f64) -> RunResult {
    let mut run = RunResult { partial: false, controls: Vec::new(), ..sample::run() };
    run.scenario.slo = Some(Objective { response: "200ms".to_owned(), percentile: None });
    run.gates.clear();
    run.cells.truncate(1);

    let cell = &mut run.cells[0];
    cell.head.load = "spike".to_owned();
    cell.outcomes = Some(PerOutcome { granted: 1_000, ..PerOutcome::default() });
    cell.per_trial.insert(serving::REQUESTS.to_owned(), vec![Some(1_000.0)]);
    cell.per_trial.insert(serving::SLO_ATTAINMENT.to_owned(), vec![Some(attainment)]);
    record(&mut run).stalls = Some(Stalls { opportunities: 50, ..Stalls::default() });
    run
}

fn record(run: &mut RunResult) -> &mut OverTime {
    run.cells[0].over_time.get_or_insert_default()
}

/// Stalls of which the longest ended after 3 s, and `unended` shorter ones never did.
fn stalls(unended: u64) -> Stalls {
    let period = Period { from_us: 1_000_000, to_us: 4_000_000 };
    let longest = Some(Stall { period, ended: true, ..Stall::default() });
    Stalls { count: 1 + unended, unended, longest, opportunities: 50, ..Stalls::default() }
}

/// A burst that has something to tell in every column.
fn burst() -> RunResult {
    let mut run = run(0.37);
    run.cells[0].outcomes = Some(PerOutcome { granted: 600, denied: 400, ..PerOutcome::default() });

    let time_us =
        Percentiles { count: 1_000, p50: Some(5.1e6), p99: Some(9e6), ..Percentiles::default() };
    let over_time = record(&mut run);
    over_time.peak = Some(Peak { per_second: 25_000.0, ..Peak::default() });
    over_time.stalls = Some(stalls(1));
    over_time.user_wait =
        Some(UserWait { time_us, shortest_unanswered_us: Some(8_000_000), ..UserWait::default() });
    run
}

fn gated(mut run: RunResult, rule: &str) -> RunResult {
    run.gates = vec![Gate::parse(rule).unwrap().evaluate(&run, &Baselines::new())];
    run
}

fn outcome(run: &RunResult, rule: &str) -> GateOutcome {
    gated(run.clone(), rule).gates[0].outcome
}

/// The report in `format`, with single spaces between its words.
fn shown(format: &str, run: &RunResult, lang: Lang) -> String {
    render_as(format, run, View { lang, details: false }).split_whitespace().join(" ")
}

fn head(run: &RunResult) -> String {
    tables(&Report::new(run, View::default()))[0].head.join(", ")
}

#[test]
fn a_column_appears_only_if_it_tells_something() {
    let usual = "strategy, safety, served/s, in SLO, p50, p99, sold, oversold";
    assert_eq!(head(&run(1.0)), usual);
    assert_eq!(
        head(&burst()),
        "strategy, safety, SLO, served/s, in SLO, p50, p99, user p50, user p99, timeouts, \
         peak offered/s, longest stall, sold, oversold"
    );
}

#[test]
fn valid_is_never_the_only_mark_on_a_missed_slo() {
    for (format, lang, expected) in [
        ("text", Lang::En, "redis-lua valid SLO missed 402 98.0%"),
        ("text", Lang::Zh, "redis-lua 无违规 SLO 未达标 402 98.0%"),
        ("markdown", Lang::En, "| valid | SLO missed |"),
        ("markdown", Lang::En, "| safety | valid | | SLO | SLO missed |"),
        ("html", Lang::En, "safety: valid</span> <span class=\"status missed\">SLO missed"),
        ("html", Lang::Zh, "安全性：无违规</span> <span class=\"status missed\">SLO 未达标"),
    ] {
        let report = shown(format, &run(0.98), lang);
        assert!(report.contains(expected), "no {expected} in {report}");
    }
}

#[test]
fn the_mark_and_the_gate_agree_at_exactly_the_limit() {
    for (percentile, share, limit) in [("p99", "99%", 0.99), ("p999", "99.9%", 0.999)] {
        for (attainment, result, expected) in [
            (limit, SloResult::Met, GateOutcome::Pass),
            (limit - 0.001, SloResult::Missed, GateOutcome::Fail),
        ] {
            let mut run = run(attainment);
            run.scenario.slo.as_mut().unwrap().percentile = Some(percentile.into());
            assert_eq!(SloResult::of(&run, &run.cells[0]), Some(result), "{attainment}");
            assert_eq!(outcome(&run, &format!("slo-attainment >= {share}")), expected);
        }
    }
}

#[test]
fn a_search_and_a_few_timely_requests_have_no_slo_result() {
    let mut search = run(0.37);
    search.scenario.capacity = Some(Settings::default());
    assert_eq!(SloResult::of(&search, &search.cells[0]), None);

    let mut few = run(1.0);
    few.cells[0].per_trial.insert(serving::REQUESTS.to_owned(), vec![Some(99.0)]);
    assert_eq!(SloResult::of(&few, &few.cells[0]), None);
}

#[test]
fn a_run_that_saved_only_its_goodput_is_marked_too() {
    let mut run = run(1.0);
    run.cells[0].per_trial.clear();
    run.cells[0].over_time = None;
    assert!(shown("text", &run, Lang::En).contains("valid SLO missed 402 97.6%"));
}

#[test]
fn passing_gates_do_not_hide_a_missed_slo() {
    let warns = |attainment, rule| {
        let text = shown("text", &gated(run(attainment), rule), Lang::En);
        text.contains("passed warning: the SLO was missed in 1 cell, and no gate fails for that")
    };
    assert!(warns(0.37, "violations == 0") && warns(0.37, "slo-attainment >= 30%"));
    assert!(!warns(1.0, "violations == 0"));

    let enforced = gated(run(0.37), "slo-attainment >= 99%");
    assert!(!shown("text", &enforced, Lang::En).contains("no gate fails"));
}

#[test]
fn the_decision_matrix_names_a_missed_slo() {
    let mut run = run(0.37);
    let mut timely = self::run(1.0).cells.remove(0);
    timely.head = sample::head("redlock", "spike", "none");
    run.cells[0].head = sample::head("redis-lua", "spike", "none");
    run.cells.push(timely);
    for cell in &mut run.cells {
        cell.head.fault = "kill-leader".to_owned();
        cell.injections = Some(Injections { proved: 3, hit: 3, ..Injections::default() });
    }

    let view = View { lang: Lang::En, details: true };
    let text = render_as("text", &gated(run, "violations == 0"), view).split_whitespace().join(" ");
    for expected in [
        "kill-leader SLO missed (37.0%) SLO met (100.0%)",
        "All gates are met by redlock.",
        "redis-lua: no gate failed, but the SLO was missed (kill-leader).",
    ] {
        assert!(text.contains(expected), "no {expected} in {text}");
    }
}

#[test]
fn every_column_fits_the_terminal() {
    let mut run = burst();
    run.cells[0].head.strategy = "java-redisson".to_owned();
    run.cells[0].head.id = "java-redisson+version-3.45.1+kind-fair.seckill".to_owned();
    run.cells[0].injections = Some(Injections { proved: 10, hit: 10, ..Injections::default() });

    for lang in [Lang::En, Lang::Zh] {
        let text = render_as("text", &run, View { lang, details: false });
        let rows = text.lines().filter(|line| line.starts_with("java-") && line.contains("  "));
        let rows = rows.collect_vec();
        assert!(rows.iter().all(|row| display_width(row) <= WIDTH), "{text}");

        let rows = rows.concat();
        for value in ["37.0%", "9.17ms", "5.10s", "≥9.00s", "40.0%", "25000", "≥3.00s", "1187"]
        {
            assert!(rows.contains(value), "no {value} in {text}");
        }
    }
}

#[test]
fn exports_keep_lower_bounds_apart() {
    let csv = render_as("csv", &burst(), View::default());
    assert!(csv.contains(",limited_by,slo_met,timeout_share,offered_peak,stall_max_us,"), "{csv}");
    assert!(csv.contains(",false,0.4,25000,3000000,5100000,,9000000,,"), "{csv}");
    assert!(csv.contains(",stall_max_us user_wait_p99_us,"), "{csv}");

    let metrics = render_as("openmetrics", &burst(), View::default());
    let values = |name: &str| {
        let samples = metrics.lines().filter(|it| it.starts_with(&format!("lockbench_{name}{{")));
        samples.filter_map(|sample| sample.rsplit(' ').next()).join(" ")
    };
    for (name, expected) in [
        ("slo_met", "0"),
        ("timeout_ratio", "0.4"),
        ("offered_peak", "25000"),
        ("stall_max_seconds", ""),
        ("stall_max_lower_bound_seconds", "3"),
        ("user_wait_seconds", "5.1"),
        ("user_wait_lower_bound_seconds", "9"),
    ] {
        assert_eq!(values(name), expected, "{name}");
    }
}

#[test]
fn a_stall_gate_passes_only_if_every_stall_ended_and_one_was_possible() {
    use GateOutcome::{Fail, NoData, Pass};

    let without_stall = Stalls { opportunities: 50, ..Stalls::default() };
    for (found, expected) in [
        (Some(without_stall), [Pass, Pass]),
        (Some(stalls(0)), [Fail, Pass]),
        (Some(stalls(1)), [Fail, NoData]),
        (Some(Stalls::default()), [NoData, NoData]),
        (None, [NoData, NoData]),
    ] {
        let mut run = run(1.0);
        record(&mut run).stalls = found;
        let outcomes = ["stall.max < 2s", "stall.max < 5s"].map(|rule| outcome(&run, rule));
        assert_eq!(outcomes, expected, "{found:?}");
    }
}

#[test]
fn unfinished_operations_could_still_have_timed_out() {
    let mut run = run(1.0);
    run.cells[0].outcomes =
        Some(PerOutcome { granted: 850, denied: 50, cancelled: 100, ..PerOutcome::default() });
    let outcomes = ["timeout-share < 5%", "timeout-share <= 5%", "timeout-share < 20%"]
        .map(|rule| outcome(&run, rule));
    assert_eq!(outcomes, [GateOutcome::Fail, GateOutcome::NoData, GateOutcome::Pass]);

    run.cells[0].outcomes = Some(PerOutcome::default());
    assert_eq!(outcome(&run, "timeout-share < 20%"), GateOutcome::NoData);
}
