//! Tests of the text and SVG output of trends.

use super::picture::svg;
use super::story::text;
use super::*;
use crate::run::sample;

fn runs(throughputs: &[f64]) -> Vec<RunResult> {
    let run = |(number, throughput): (usize, &f64)| {
        let mut run = sample::run();
        run.run = format!("run-{number:02}");
        run.trusted = true;
        for cell in &mut run.cells {
            if let Some(spread) = &mut cell.throughput {
                spread.median = *throughput;
            }
        }
        run
    };
    throughputs.iter().enumerate().map(run).collect()
}

fn steady(level: f64, count: usize) -> impl Iterator<Item = f64> {
    (0..count).map(move |place| level + [0.0, 3.0, -2.0, 1.0][place % 4])
}

#[test]
fn a_fall_is_told_and_drawn_where_it_was() {
    let throughputs: Vec<f64> = steady(1000.0, 12).chain(steady(900.0, 12)).collect();
    let mut runs = runs(&throughputs);
    for run in &mut runs[12..] {
        run.environment.facts["kernel"] = "6.99".into();
    }
    let trend = trend("throughput", &runs).expect("it is a metric");
    let shifts: Vec<(usize, bool)> =
        trend.cells[0].changes.iter().map(|shift| (shift.run, shift.worse)).collect();
    assert_eq!(shifts, [(12, true)]);
    insta::assert_snapshot!(text(&trend, Lang::En));
    let picture = svg(&trend, Lang::En);
    assert_eq!(picture, svg(&trend, Lang::En));
    insta::assert_snapshot!(picture);
}

#[test]
fn a_steady_fall_is_a_drift_between_two_commits() {
    let holds = [100, 104, 108, 112, 117, 122, 127, 132, 137, 142, 148, 154];
    let mut runs = runs(&holds.map(|hold: u32| 4_000.0 / f64::from(hold)));
    for (run, number) in runs.iter_mut().zip(1..) {
        let hash = format!("{number:x}").repeat(40);
        let subject = format!("change {number}");
        run.scenario.invocation.head = Some(Commit { hash, subject, modified: false });
    }
    let trend = trend("throughput", &runs).expect("it is a metric");
    let told = "from run-00 (1111111111 \"change 1\") to run-11 (cccccccccc \"change 12\") steadily \
                worse: 39.5/s -> 25.5/s (-35.";
    assert!(text(&trend, Lang::En).contains(told), "{}", text(&trend, Lang::En));
    assert_eq!(trend.cells[0].changes, []);
    assert!((0.35..0.36).contains(&trend.largest_loss().unwrap().1));
}

#[test]
fn a_pass_names_the_loss_that_noise_can_hide() {
    let result = |values: &[f64]| {
        let trend = trend("throughput", &runs(values)).expect("it is a metric");
        story::result(&trend, 10.0, None, Lang::En)
    };
    let passed = "Passed. No step or drift has left a loss of more than 10%.";
    assert_eq!(result(&steady(1000.0, 10).collect::<Vec<_>>()), passed);
    // The mean falls from 80 to 70, with a margin of 2.306 * 10 * sqrt(2 / 5) = 14.6.
    let noisy = [90.0, 70.0, 80.0, 90.0, 70.0, 80.0, 60.0, 70.0, 80.0, 60.0];
    assert_eq!(
        result(&noisy),
        format!("{passed} The latest runs cannot exclude a loss of up to 31%.")
    );
}

#[test]
fn four_runs_cannot_show_that_nothing_changed() {
    let trend = trend("throughput", &runs(&[40.0, 35.0, 30.0, 25.0])).expect("it is a metric");
    assert!(!trend.has_enough_values());
    assert!(text(&trend, Lang::En).contains("too few values to detect a change"));
}

#[test]
fn a_loss_counts_until_it_is_made_up() {
    let loss = |levels: &[f64]| {
        let values: Vec<f64> = levels.iter().flat_map(|level| steady(*level, 8)).collect();
        let trend = trend("throughput", &runs(&values)).expect("it is a metric");
        trend.largest_loss().map_or(0.0, |(_, loss)| (loss * 100.0).round())
    };
    assert_eq!(
        [loss(&[1e3, 900.0, 800.0]), loss(&[1e3, 800.0, 1e3]), loss(&[800.0, 1e3])],
        [20.0, 0.0, 0.0]
    );
}

#[test]
fn unmeasured_or_untrusted_run_has_no_value() {
    let mut runs = runs(&[1000.0, 1001.0, 999.0]);
    runs[1].trusted = false;
    runs[2].cells.clear();
    let trend = trend("throughput", &runs).expect("it is a metric");
    assert_eq!(trend.cells[0].values, [Some(1000.0), None, None]);
    assert!(text(&trend, Lang::En).contains("too few values to detect a change"));
}

#[test]
fn unknown_metric_has_no_trend() {
    assert_eq!(trend("speed", &runs(&[1.0])), None);
}
