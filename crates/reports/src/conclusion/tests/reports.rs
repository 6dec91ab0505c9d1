//! Whole reports of runs whose rates are capped, whose variants differ, or which recorded damage.

use history::verdict::{Verdict, ViolationKind};
use results::run::cell::options::CellOptions;
use results::run::{CellResult, GateDetail, RunResult, Spread, sample};
use results::workload::admission::Admission;
use results::workload::jobs::Runs;
use results::workload::sale::Sale;
use results::workload::stale_writes::StaleWrites;
use serde_json::json;
use text::lang::Lang;
use text::message::text;

use crate::model::View;
use crate::reporters::tests::render_as;

/// A valid sale of one round of 100 units in MySQL, of which half were sold in each of three
/// trials.
fn sale(strategy: &str, variant: &str) -> CellResult {
    let mut cell = sample::run().cells.remove(0);
    cell.head = sample::head(strategy, "closed", "none");
    cell.head.id = format!("{}.{variant}", cell.head.id);
    cell.head.variant = Some(variant.to_owned());
    cell.head.options = serde_json::from_value(json!({
        "workload": { "store": "mysql", "items": 1, "stock": 100, "rounds": 1 },
        "clients": { "instances": 2, "workers": 4 },
    }))
    .unwrap();
    cell.sale =
        Some(Sale { sold: 150, rounds: 3, orders_per_second: Some(49.5), ..Sale::default() });
    cell
}

fn sold_out(strategy: &str, millis: f64) -> CellResult {
    let mut cell = sale(strategy, "only");
    cell.sale = cell.sale.map(|sale| Sale { sold: 300, sell_out_us: Some(millis * 1e3), ..sale });
    cell
}

fn violate(cell: &mut CellResult, kind: ViolationKind, count: u64) {
    cell.verdict = Some(Verdict::Violated);
    cell.counted.extend((!cell.counted.contains(&kind)).then_some(kind));
    cell.violations.insert(kind, Some(sample::finding(count, 5000, Verdict::Violated)));
}

fn run(cells: Vec<CellResult>) -> RunResult {
    RunResult { cells, partial: false, gates: Vec::new(), controls: Vec::new(), ..sample::run() }
}

/// The report without `--details`, with single spaces between its words.
fn shown(format: &str, run: &RunResult, lang: Lang) -> String {
    let report = render_as(format, run, View { lang, details: false });
    report.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_says(run: &RunResult, expected: &[&str]) {
    let summary = shown("text", run, Lang::En);
    for text in expected {
        assert!(summary.contains(text), "`{text}` is not in: {summary}");
    }
}

#[test]
fn sales_that_ended_are_compared_by_their_time_to_sell_out() {
    let run = run(vec![sold_out("row", 330.0), sold_out("atomic", 104.0), sale("slow", "only")]);
    assert_says(
        &run,
        &[
            "seckill: time to sell out without a violation: atomic 104ms, row 330ms. \
             Stock was left with slow.",
            "row and atomic: the sale ended, so the stock sets the rate of orders",
            "sell-out time",
        ],
    );
    assert!(!shown("text", &run, Lang::En).contains("orders per second without"));
    assert!(
        shown("text", &run, Lang::Zh).contains("无违规方案的售罄用时：atomic 104ms、row 330ms。")
    );
}

#[test]
fn only_a_stock_that_stays_sold_out_caps_the_rate() {
    let summary = |rounds, items, rejected| {
        let mut cell = sold_out("row", 330.0);
        cell.head.options.workload["rounds"] = rounds;
        cell.head.options.workload["items"] = items;
        cell.sale.as_mut().unwrap().refused_before_lock = Some(rejected);
        shown("text", &run(vec![cell]), Lang::En)
    };
    for open in [summary(json!("unlimited"), json!(1), 900), summary(json!(5), json!(1), 24)] {
        assert!(open.contains("orders per second without a violation: row 49.5."), "{open}");
    }
    for part in [summary(json!(1), json!(9), 0), summary(json!(2), json!(9), 25)] {
        assert!(
            part.contains("p99 without a violation: row 9.17ms.")
                && part.contains("Part of the stock"),
            "{part}"
        );
    }
}

#[test]
fn orders_that_the_offered_load_sets_are_not_listed_as_speed() {
    let mut cell = sale("row", "only");
    (cell.head.load, cell.offered) = ("constant".to_owned(), Some(400.0));
    assert_says(&run(vec![cell]), &["violation: row 9.17ms.", "The offered load sets the rate."]);
}

#[test]
fn a_quota_a_schedule_and_a_ceiling_are_named_even_without_a_ranking() {
    let mut run = run(["a", "b"].map(|name| sale(name, "only")).into());
    for cell in &mut run.cells {
        (cell.sale, cell.trials, cell.head.options) = (None, 1, CellOptions::default());
        cell.outcomes.as_mut().unwrap().refused = 6_000;
    }
    run.cells[0].admission = Some(Admission::default());
    run.cells[1].business.runs = Some(Runs::default());
    let delayed = text!("ceiling-delayed", rate = 100, count = 7, millis = 3);
    run.warnings = vec![format!("redis at 10.0.0.1:6379: {delayed}").into()];
    assert_says(
        &run,
        &[
            "a ranking needs 3 trials",
            "a: the quota sets the number admitted",
            "b: the schedule of the job sets the number of runs",
            "The load ceiling of a server delayed commands",
        ],
    );
}

#[test]
fn the_page_and_the_terminal_lead_with_the_same_rate() {
    let mut run = run(vec![sale("row", "only")]);
    let page = shown("html", &run, Lang::En);
    assert!(page.contains(">49.5 orders/s</b>") && page.contains("<b>49.5</b>"), "{page}");
    assert!(!page.contains(">402/s<") && page.contains("<h2>Orders committed per second"));
    assert_says(&run, &["safety orders/s", "valid * 49.5"]);

    run.cells[0].head.options.workload["store"].take();
    assert!(shown("html", &run, Lang::En).contains(">402/s</b>"));
    assert_says(&run, &["safety served/s", "valid * 402"]);
}

#[test]
fn variants_are_named_and_their_lost_updates_shown() {
    let mut run = run(vec![sale("local-mutex", "one"), sale("local-mutex", "two")]);
    run.cells[0].head.options.clients["instances"] = 1.into();
    violate(&mut run.cells[1], ViolationKind::MutualExclusion, 1634);
    violate(&mut run.cells[1], ViolationKind::LostUpdate, 787);
    let mut gate = sample::run().gates.remove(0);
    let cell = run.cells[1].head.id.clone();
    let measured = "2421".into();
    gate.details = vec![GateDetail { cell, measured, ..gate.details.remove(0) }];
    run.gates = vec![gate];
    assert_says(
        &run,
        &[
            "local-mutex (two) had violations: mutual-exclusion 1634, lost-update 787.",
            "local-mutex (one): one instance cannot show an overlap",
            "seckill, one: orders per second without a violation: local-mutex 49.5.",
            "sold oversold lost updates",
            "150 0 787",
            "2421, allowed == 0 (mutual-exclusion 1634, lost-update 787)",
        ],
    );
}

#[test]
fn many_violated_cells_are_counted_and_each_is_in_the_table() {
    let mut cells = Vec::new();
    for strategy in ["a", "b", "c", "d", "e"] {
        for variant in ["safe", "with-a-short-lease-and-many-workers", "with-a-slow-network"] {
            let mut cell = sale(&format!("a-lock-called-{strategy}"), variant);
            if variant != "safe" {
                violate(&mut cell, ViolationKind::Oversell, 3);
            }
            cells.push(cell);
        }
    }
    let run = run(cells);
    for format in ["text", "markdown", "html"] {
        assert!(
            shown(format, &run, Lang::En).contains("10 of 15 cells had violations"),
            "{format}"
        );
    }
    assert_eq!(shown("text", &run, Lang::En).matches(" violated ").count(), 10);
}

#[test]
fn every_kind_of_damage_is_in_a_summary_that_fits_the_terminal() {
    let kinds = ViolationKind::ALL
        .into_iter()
        .filter(|kind| kind.is_damage() && !kind.is_of_application())
        .collect::<Vec<_>>();
    assert_eq!(kinds.len(), 6);
    let mut cell = sale("a-lock-with-a-long-name", "only");
    for (count, kind) in (7001..).zip(&kinds) {
        violate(&mut cell, *kind, count);
        match kind {
            ViolationKind::StaleWriteAccepted => {
                cell.stale_writes = Some(StaleWrites { accepted: count, rejected: None });
            }
            ViolationKind::DoubleRun => {
                cell.business.runs = Some(Runs { doubled: count, ..Runs::default() });
            }
            _ => {}
        }
        let mut alone = cell.clone();
        alone.cache = (*kind == ViolationKind::DuplicateRebuild).then(Default::default);
        alone.admission = (*kind == ViolationKind::OverAdmission).then(Admission::default);
        assert_says(&run(vec![alone]), &[&format!(" {count} ")]);
    }
    let summary = render_as("text", &run(vec![cell]), View::default());
    assert!(summary.lines().all(|line| line.chars().count() <= 100), "{summary}");
}

#[test]
fn expired_releases_are_counted_and_one_instance_is_called_blind() {
    let mut cell = sale("java-spring", "only");
    cell.per_trial.insert("releases".into(), vec![Some(2.0), Some(3.0), None]);
    cell.per_trial.insert("releases.not-held".into(), vec![Some(1.0), Some(3.0), None]);
    let mut run = run(vec![cell]);
    assert_says(&run, &["4 of 5 releases found the lock expired", "expired releases"]);
    assert!(!shown("text", &run, Lang::En).contains("instance cannot"));
    run.cells[0].head.options.clients["instances"] = 1.into();
    assert_says(&run, &["One instance cannot show an overlap"]);
}

#[test]
fn unserved_load_is_told_with_a_rate_of_the_table() {
    for (trials, expected) in [
        ([100.0, 110.0, 300.0], "served only 110 of 400 offered requests/s."),
        ([100.0, 399.0, 400.0], "served only 100 of 400 offered requests/s in its slowest trial"),
    ] {
        let mut cell = sale("row", "only");
        (cell.head.load, cell.offered) = ("constant".to_owned(), Some(400.0));
        cell.throughput = Spread::of(trials.to_vec());
        cell.per_trial.insert("served".into(), trials.map(Some).to_vec());
        assert_says(&run(vec![cell]), &[expected]);
    }
}

#[test]
fn the_matrix_shows_the_settings_of_each_row_and_the_kinds_of_anomalies() {
    let mut cells = Vec::new();
    for (variant, lease, workers) in [("healthy", "2s", 4), ("paused", "500ms", 9)] {
        for strategy in ["a", "b"] {
            let mut cell = sale(strategy, variant);
            cell.head.options.lock = json!({ "lease": lease, "patience": "1s" });
            cell.head.options.clients["workers"] = workers.into();
            cells.push(cell);
        }
    }
    for cell in &mut cells[2..] {
        cell.head.fault = "pause-client".to_owned();
        violate(cell, ViolationKind::MutualExclusion, 1);
        violate(cell, ViolationKind::Oversell, 3);
        violate(cell, ViolationKind::LostUpdate, 142);
        cell.damage = Some(145);
    }
    let report = shown("markdown", &run(cells), Lang::En);
    for expected in [
        "| held by | fixed lease 2s, or fixed lease 500ms |",
        "| healthy | fixed lease 2s; workers 4 |",
        "| paused | fixed lease 500ms; workers 9 |",
        "data anomalies: 145 (oversell 3, lost-update 142)",
    ] {
        assert!(report.replace('\\', "").contains(expected), "`{expected}` is not in: {report}");
    }
}
