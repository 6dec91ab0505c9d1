//! The reports of a saved run of `scenarios/four-locks.yaml`, without its series and controls.

use std::path::Path;

use itertools::Itertools as _;
use results::run::queries::serving::SLICED;
use results::run::{RunResult, file};
use text::lang::Lang;

use crate::model::View;
use crate::reporters::tests::render_as;
use crate::sweep::sample;

/// `lockbench run` adds a blank line, and one each for the report and the details.
const ADDED_LINES: usize = 3;

fn four_locks() -> RunResult {
    file::load(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/four-locks.json")).unwrap()
}

fn shown(format: &str, run: &RunResult) -> String {
    render_as(format, run, View::default())
}

#[test]
fn the_summary_fits_sixty_lines_however_many_warnings_there_are() {
    let quiet = four_locks();
    let mut noisy = four_locks();
    noisy.warnings.extend((0..20).map(|index| format!("warning {index}").into()));

    for (run, lang) in [&quiet, &noisy].into_iter().cartesian_product([Lang::En, Lang::Zh]) {
        let summary = render_as("text", run, View { lang, details: false });
        assert!(summary.lines().count() + ADDED_LINES <= 60, "{summary}");
    }
}

#[test]
fn the_summary_has_the_sweep_and_one_table_with_the_causes_and_the_anomalies() {
    let summary = shown("text", &four_locks()).split_whitespace().join(" ");
    assert_eq!(summary.matches("strategy ").count(), 1, "{summary}");
    for part in [
        ") Both gates pass. In seckill with `work: 0ms`,",
        "Under pause-client, all 4 locks had violations.",
        "strategy safety limited by served/s p50 p99 anomalies",
    ] {
        assert!(summary.contains(part), "`{part}` is not in: {summary}");
    }

    let details = render_as("text", &four_locks(), View { lang: Lang::En, details: true });
    assert!(details.contains("Decision matrix") && details.contains("── seckill, work-20ms"));
}

#[test]
fn sliced_cells_show_their_anomalies_but_no_totals() {
    let mut sliced = four_locks();
    sliced.cells.retain(|cell| cell.head.workload == "rate-limit");
    let mut whole = sliced.clone();
    for cell in &mut whole.cells {
        cell.per_trial.remove(SLICED);
    }

    for (format, total, anomaly) in [
        ("markdown", "| admitted | over limit |", "| over limit |"),
        ("html", "<span>admitted ", "<span>over limit 0"),
    ] {
        assert!(shown(format, &whole).contains(total), "{format}");
        let report = shown(format, &sliced);
        assert!(!report.contains(total) && report.contains(anomaly), "{format}");
    }
}

#[test]
fn the_page_leads_with_each_rate_relative_to_the_best() {
    let run = sample::run(&[("0ms", &[1e3, 150.0]), ("20ms", &[89.0, 100.0])]);
    let page = shown("html", &run);

    let line = r#""points":[[0.0,15.0],[1.0,100.0]],"bounds":[],"figures":["150"#;
    let places = [r#"id="conclusion""#, r#"id="lead""#, line, r#"id="matrix""#];
    let places = places.map(|part| page.find(part).unwrap_or_else(|| panic!("no {part}")));
    assert!(places.is_sorted(), "{places:?}");
}
