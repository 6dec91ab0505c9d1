//! The sentences that explain rankings and variants.

use results::comparison::difference::sample::{edit, hot_key, set_commands, sleeping};
use results::gate::versus::Baselines;
use results::gate::{Gate, rulings};
use results::run::RunResult;
use results::run::queries::serving::WORKER_UTILISATION;

use super::{CLEAR, run, text};
use crate::columns::P99;
use crate::model::{Report, View};
use crate::ranking::is_best;

#[test]
fn a_ranking_names_the_part_in_which_the_others_fall_behind() {
    let mut run = run(CLEAR);
    for (cell, free_us) in run.cells.iter_mut().zip([110.0, 1_000.0, 4_000.0]) {
        cell.time_account = Some(Box::new(hot_key(900.0, 100.0, free_us)));
    }
    set_commands(&mut run.cells[0], &[("EVAL", 2.0)]);
    set_commands(&mut run.cells[1], &[("EVAL", 2.0), ("INFO", 2.0)]);

    let part = "The time \"free although wanted\" in each turn of the busiest key is 110µs with a, \
        but 1.00ms with b, 4.00ms with c.";
    assert!(text(&run).contains(part), "{}", text(&run));

    run.cells[1].head.strategy = "a".into();
    run.cells[1].head.id.insert_str(0, "a-");
    let commands = "With a-b, an acquisition runs 2 more INFO than with a.";
    assert!(text(&run).contains(commands), "{}", text(&run));

    edit(&mut run.cells[1], |account| account.requests.sleeps = 2.0);
    assert!(!text(&run).contains("INFO"), "retries explain the commands: {}", text(&run));
}

/// The variants `today` and `far` of one lock, with these rates.
fn variants(rates: [&[f64]; 2]) -> RunResult {
    let mut run = run(&rates);
    let head = run.cells[0].head.clone();
    for (cell, (name, trips_us)) in run.cells.iter_mut().zip([("today", 100.0), ("far", 1_000.0)]) {
        cell.head.clone_from(&head);
        cell.head.id = format!("{}.{name}", head.id);
        cell.head.variant = Some(name.into());
        cell.time_account = Some(Box::new(hot_key(900.0, trips_us, 110.0)));
    }
    run
}

#[test]
fn a_variant_without_a_gate_gets_its_change_and_the_part_that_changed() {
    let clear = text(&variants([CLEAR[0], CLEAR[1]]));
    assert!(
        clear.contains("With a, far against today changes the rate by -44.4% (-45."),
        "{clear}"
    );
    assert!(clear.contains("\"round trips under the lock\" takes 1.00ms instead of"), "{clear}");

    let single = text(&variants([&[900.0], &[500.0]]));
    assert!(single.contains("by -44.4% (too few trials for an interval): in each"), "{single}");

    let noisy = text(&variants([CLEAR[0], &[400.0, 700.0, 1_100.0]]));
    assert!(noisy.contains("within noise)."), "{noisy}");
}

#[test]
fn variants_are_not_compared_if_each_has_a_gate_of_its_own() {
    let is_compared = |rules: &[&str]| {
        let mut run = variants([CLEAR[0], CLEAR[1]]);
        let gates: Vec<_> = rules.iter().map(|rule| Gate::parse(rule).unwrap()).collect();
        rulings::apply(&gates, &Baselines::new(), &mut run);
        text(&run).contains("far against today")
    };

    let today = "throughput > 1/s where variant == today";
    let far = "throughput > 2/s where variant == far";
    assert!(is_compared(&["throughput > 1/s"]) && is_compared(&[far]));
    assert!(!is_compared(&[today, far]));
}

#[test]
fn a_p99_that_hides_waits_is_neither_praised_nor_ranked() {
    let mut run = run(CLEAR);
    for (cell, p99) in run.cells.iter_mut().zip([9_000.0, 8_000.0, 1_000.0]) {
        cell.per_trial.insert("response.p99".into(), vec![Some(p99); 3]);
        cell.response_us.as_mut().unwrap().granted.as_mut().unwrap().p99 = Some(p99);
        cell.outcomes.as_mut().unwrap().denied = 0;
    }
    let mut paced = run.clone();
    paced.cells[0].per_trial.insert(WORKER_UTILISATION.into(), vec![Some(0.1); 3]);
    assert!(text(&run).contains("lowest p99") && text(&paced).contains("c leads with a p99"));

    for run in [&mut run, &mut paced] {
        run.cells[2].time_account = sleeping(1_000.0).time_account;
        let cells: Vec<_> = run.cells.iter().collect();
        assert!(!is_best(&cells, &P99, cells[2]));
        assert!(!text(run).replace("(p99: ", "").contains("p99"), "{}", text(run));

        let report = Report::new(run, View::default());
        let warning = "c (seckill): p99 is low only because waiters sleep";
        assert!(report.warnings.iter().any(|it| it.starts_with(warning)), "{:?}", report.warnings);
        assert!(report.verdict(cells[2]).contains('*'));
    }
}

#[test]
fn other_commands_do_not_explain_a_change_without_an_interval() {
    let mut run = variants([&[900.0], &[500.0]]);
    for (cell, command) in run.cells.iter_mut().zip(["DEL", "UNLINK"]) {
        cell.time_account = Some(Box::new(hot_key(900.0, 100.0, 110.0)));
        set_commands(cell, &[(command, 1.0)]);
    }
    assert!(text(&run).contains("(too few trials for an interval)."), "{}", text(&run));
}
