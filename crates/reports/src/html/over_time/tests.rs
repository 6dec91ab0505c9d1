use history::instruments::samples::{Owner, Quantity};
use results::metrics::over_time::chart::ResourceLine;
use results::metrics::over_time::growth::{Grown, Seen};
use results::metrics::over_time::period::Period;
use results::metrics::over_time::slo::SloMiss;
use results::metrics::over_time::stalls::Stalls;
use results::metrics::over_time::{OverTime, Peak};
use results::run::{Activity, sample};

use super::*;
use crate::model::View;
use crate::reporters::tests::render_as;

const STEP_US: u64 = 100_000;
const OLD_CHART: &str = "requests per second, first trial";

/// A cell under closed-loop load with a chart of that many `steps`, after `change`.
fn cell(strategy: &str, steps: usize, change: impl FnOnce(&mut OverTime)) -> CellResult {
    let chart = Chart {
        step_us: STEP_US,
        length_us: STEP_US * steps as u64,
        slo_us: Some(200_000),
        offered: vec![1_234.5; steps],
        served: vec![1_234.5; steps],
        timeouts: vec![0.0; steps],
        errors: vec![0.0; steps],
        p50_us: vec![Some(15_432); steps],
        p99_us: vec![Some(68_123); steps],
        waiting: vec![3.25; steps],
        ..Chart::default()
    };
    let mut over_time = OverTime { trial: 2, chart, ..OverTime::default() };
    change(&mut over_time);

    let mut cell = sample::run().cells.remove(1);
    cell.head = sample::head(strategy, "closed", "none");
    if over_time.peak.is_some() {
        cell.head.load = "spike".to_owned();
    }
    cell.activity = Some(Activity { step_us: 5e5, served: vec![100; 4], ..Activity::default() });
    cell.over_time = Some(Box::new(over_time));
    cell
}

fn page_in(lang: Lang, cells: Vec<CellResult>) -> String {
    let run = RunResult { cells, ..sample::run() };
    let page = render_as("html", &run, View { lang, details: false });
    page[page.find("<main>").unwrap()..page.find("</main>").unwrap()].to_owned()
}

fn page(cells: Vec<CellResult>) -> String {
    page_in(Lang::En, cells)
}

fn assert_in_order(page: &str, parts: &[&str]) {
    let places = parts.iter().map(|part| page.find(part).unwrap_or_else(|| panic!("no {part}")));
    assert!(places.is_sorted(), "{parts:?} in {page}");
}

const fn period(from_ms: u64, to_ms: u64) -> Period {
    Period { from_us: from_ms * 1_000, to_us: to_ms * 1_000 }
}

fn vary(over_time: &mut OverTime) {
    over_time.peak = Some(Peak::default());
}

fn stall(over_time: &mut OverTime) {
    over_time.stalls = Some(Stalls { count: 1, ..Stalls::default() });
    over_time.chart.stalls = vec![period(6_000, 10_000)];
}

#[test]
fn a_varying_load_comes_first_a_stall_next_and_the_rest_is_collapsed() {
    let varying = page(vec![cell("a", 100, vary)]);
    assert_in_order(
        &varying,
        &["id=\"conclusion\"", "id=\"over-time\"", ">offered<", "id=\"matrix\""],
    );

    let stalled = page(vec![cell("a", 100, stall)]);
    let order = ["id=\"matrix\"", "id=\"over-time\"", "id=\"group-0\"", "href=\"#over-time-0\""];
    assert_in_order(&stalled, &order);

    let steady = page(vec![cell("a", 100, |_| ())]);
    assert_in_order(&steady, &["id=\"group-0\"", "<details data-group >", "trial 2, in steps of"]);
    assert!(!steady.contains("id=\"over-time\"") && !steady.contains(">offered<"));
}

#[test]
fn the_cells_of_a_group_have_the_same_axes() {
    let slow = cell("b", 40, |it| {
        it.chart.served[3] = 5_000.0;
        it.chart.p99_us[3] = Some(5_000_000);
    });
    let both = page(vec![cell("a", 10, |_| ()), slow]);
    for axis in [
        "data-axis=\"4000000\"",
        "data-floor=\"0\" data-top=\"5000\"",
        "data-floor=\"15432\" data-top=\"5000000\"",
    ] {
        assert_eq!(both.matches(axis).count(), 2, "{axis} in {both}");
    }

    // Times near the SLO keep a linear axis, which reaches it.
    assert!(page(vec![cell("a", 10, |_| ())]).contains("data-floor=\"0\" data-top=\"200000\""));
}

#[test]
fn a_burst_does_not_flatten_the_served_rate() {
    let burst = |rate| {
        page(vec![cell("a", 10, |it| {
            vary(it);
            it.chart.offered[1] = rate;
        })])
    };
    let tops = ["data-top=\"25000\"", ">offered<", "data-top=\"1234.5\"", ">served<"];
    assert_in_order(&burst(25_000.0), &tops);
    assert!(!burst(5_000.0).contains(tops[2]));
}

#[test]
fn faults_stalls_and_the_missed_period_are_named_and_placed() {
    let marked = |periods| {
        cell("a", 100, |it| {
            stall(it);
            it.chart.faults = vec![period(2_000, 2_000)];
            it.chart.unanswered = vec![period(9_000, 10_000)];
            it.slo_miss =
                Some(SloMiss { period: period(4_000, 9_300), periods, ..SloMiss::default() });
        })
    };
    let band = "left:40%;width:53%";
    let english = [
        "fault at 2.0s",
        "left:20%;width:0%",
        "stall from 6.0s to 10.0s",
        "left:60%;width:40%",
        "SLO missed from 4.0s to 9.3s",
        band,
        "response times are lower bounds",
        "left:90%;width:10%",
    ];
    assert_in_order(&page(vec![marked(1)]), &english);
    assert_in_order(
        &page_in(Lang::Zh, vec![marked(1)]),
        &["故障：2.0s", "SLO 未达标：4.0s 至 9.3s"],
    );

    let scattered = page(vec![marked(0)]);
    assert!(scattered.contains("SLO missed by scattered requests") && !scattered.contains(band));
}

#[test]
fn the_earlier_chart_remains_only_where_a_cell_has_no_newer_one() {
    let mut earlier = cell("b", 10, |_| ());
    earlier.over_time = None;

    assert!(!page(vec![cell("a", 10, |_| ())]).contains(OLD_CHART));
    assert!(page(vec![cell("a", 10, |_| ()), earlier.clone()]).contains(OLD_CHART));

    let alone = page(vec![earlier]);
    assert!(alone.contains(OLD_CHART) && !alone.contains("class=\"over-time\""));
}

#[test]
fn a_chart_without_a_time_axis_gives_way_to_the_earlier_one() {
    let damages: [fn(&mut OverTime); 5] = [
        |it| it.chart.step_us = 0,
        |it| it.chart.step_us = u64::MAX,
        |it| it.chart.length_us = 0,
        |it| it.chart.offered.clear(),
        |it| it.chart = Chart { step_us: 1, offered: vec![1.0; 9_999], ..it.chart.clone() },
    ];
    for damage in damages {
        let page = page(vec![cell("a", 10, damage)]);
        assert!(page.contains(OLD_CHART) && !page.contains("class=\"over-time\""));
    }
}

#[test]
fn every_line_has_one_value_for_each_step() {
    let page = page(vec![cell("a", 3, |it| {
        it.chart.served = vec![0.25, -1.0];
        it.chart.waiting = vec![1_234.0, 27e7, 0.0, 4.0, 5.0];
        it.chart.p50_us = vec![None, Some(0), Some(u64::MAX)];
        it.chart.p99_us.clear();
        it.chart.faults = vec![period(200, 100), period(9_000, u64::MAX / 1_000)];
    })]);
    for values in ["0.25,,", "1230,27e7,0", ",1,184e17", ",,"] {
        assert!(page.contains(&format!("data-values=\"{values}\"")), "{values} in {page}");
    }
    assert!(page.contains("left:66.7%;width:0%") && page.contains("left:100%;width:0%"));
}

fn resource(name: &str, quantity: Quantity, values: Vec<Option<u64>>) -> ResourceLine {
    ResourceLine { owner: Owner::Server, name: name.to_owned(), quantity, values }
}

#[test]
fn a_resource_that_grew_is_shown_and_the_others_are_collapsed() {
    let page = page(vec![cell("a", 2, |it| {
        it.chart.resources = vec![
            resource("redis", Quantity::Connections, vec![Some(8), Some(8)]),
            resource("redis", Quantity::Keys, vec![Some(10), Some(900)]),
            resource("redis", Quantity::Memory, vec![None, None]),
        ];
        it.growth.resources = vec![Grown {
            owner: Owner::Server,
            name: "redis".to_owned(),
            quantity: Quantity::Keys,
            seen: Seen::During,
            from: 10,
            to: 900,
            per_thousand: 1_000.0,
            remained: None,
            new_keys: None,
            doubt: None,
            trials: 1,
        }];
    })]);

    let order =
        ["id=\"over-time\"", "<b>redis keys", "Other resources (1)", "<b>redis connections"];
    assert_in_order(&page, &order);
    assert!(!page.contains("<b>redis memory"));
}

#[test]
fn saved_names_stay_text() {
    let markup = "\"><img src=x>";
    let page = page(vec![cell(markup, 1, |it| {
        it.slo_percentile = Some(markup.to_owned());
        it.chart.resources = vec![resource(markup, Quantity::Keys, vec![Some(1)])];
    })]);
    assert!(page.contains("Resources (1)") && !page.contains("<img"), "{page}");
}

/// That many cells in one group, each with twelve resources and a fault in every step.
fn matrix(cells: usize, steps: usize) -> Vec<CellResult> {
    let fill = |it: &mut OverTime| {
        let memory = |number| {
            resource(&format!("server-{number}"), Quantity::Memory, vec![Some(123_456_789); steps])
        };
        it.chart.resources = (0..12).map(memory).collect();
        it.chart.faults = (0..steps as u64).map(|step| period(step * 100, step * 100)).collect();
    };
    (0..cells).map(|number| cell(&format!("lock-{number}"), steps, fill)).collect()
}

#[test]
fn a_large_matrix_draws_the_cells_that_matter_and_says_so() {
    let mut cells = matrix(99, 120);
    cells.push(cell("stalled", 120, stall));

    let page = page(cells);
    assert_eq!(page.matches("class=\"over-time\"").count(), CELLS_MAX);
    assert!(page.contains("stall from 6.0s") && page.contains("Only 32 of 100 cells"));
    assert!(page.contains(OLD_CHART) && page.len() < 2 << 20, "{} bytes", page.len());
}

#[test]
fn ten_times_the_steps_give_at_most_twice_the_page() {
    for cells in [1, CELLS_MAX] {
        let size = |steps| {
            let run = RunResult { cells: matrix(cells, steps), ..sample::run() };
            render_as("html", &run, View::default()).len()
        };
        assert!(size(120) <= 2 * size(12), "{cells}: {} and {} bytes", size(120), size(12));
    }
}
