use results::comparison::compare;
use results::gate::Gate;
use results::gate::rulings::{align, apply};
use results::gate::versus::Baselines;
use results::gate::versus::sample::{
    RULE, STEADY, evaluated, explained, gated, noisy, slower, suspects, with,
};
use results::run::stops::LoadStop;
use results::run::{Activity, GateOutcome, RunResult, file, sample};
use serde_json::json;
use text::lang::Lang;

use crate::gates::listing;
use crate::html;
use crate::model::{Report, View};
use crate::reporters::REPORTERS;

fn report(run: &RunResult, format: &str) -> String {
    let saved = results::run::file::parse(&serde_json::to_vec(&run.saved()).unwrap()).unwrap();
    let mut out = Vec::new();
    let mut formats = REPORTERS.iter().chain([&html::ENTRY]);
    formats.find(|entry| entry.name == format).unwrap().reporter.render(&saved, &mut out).unwrap();
    String::from_utf8(out).unwrap().replace("\n  ", " ")
}

#[test]
fn an_undecided_rule_asks_for_trials_and_is_never_counted_as_passed() {
    let mut same = gated(RULE, &noisy(1.0));
    let slow = gated(RULE, &noisy(0.85));
    assert_eq!(
        [&same, &slow].map(|run| (run.gates[0].outcome, suspects(RULE, run).len())),
        [(GateOutcome::Pass, 2); 2]
    );

    let text = report(&same, "text");
    assert!(
        text.contains("Gates: 0 of 1 passed, 1 undecided")
            && text.contains("-20.4% cannot be excluded"),
        "{text}"
    );
    assert!(report(&same, "junit").contains(r#"type="undecided""#));

    let is_undecided =
        |line: &str| line.starts_with("lockbench_gate_undecided{") && line.ends_with(" 1");
    assert_eq!(
        [&same, &gated(RULE, &STEADY)]
            .map(|run| report(run, "openmetrics").lines().any(is_undecided)),
        [true, false]
    );
    assert!(report(&same, "html").contains(r#"class="tolerance unknown""#));

    same.scenario.keys["warmup"] = json!("1s");
    for cell in &mut same.cells {
        cell.activity = Some(Activity { step_us: 1e6, served: vec![0; 2], ..Activity::default() });
    }
    apply(&[Gate::parse(RULE).unwrap()], &Baselines::new(), &mut same);
    let (trials, seconds) = same.changes_of(&same.gates[0])[0].needed.unwrap();
    assert!(
        (35..45).contains(&trials) && seconds == 6 * u64::from(trials),
        "{trials} in {seconds} s"
    );

    // Beside a failed gate, a larger budget would add no trial.
    let mut failed = same.clone();
    let rules = [RULE, "throughput < 0.001/s"].map(|rule| Gate::parse(rule).unwrap());
    apply(&rules, &Baselines::new(), &mut failed);
    assert_eq!((failed.gates[1].outcome, suspects(RULE, &failed).len()), (GateOutcome::Fail, 0));
    let texts = [&same, &failed].map(|run| report(run, "text"));
    assert_eq!(texts.each_ref().map(|text| text.contains("cannot be excluded")), [true; 2]);
    assert_eq!(texts.map(|text| text.contains("`budget`")), [true, false]);

    same.scenario.strict = Some(true);
    assert_eq!(evaluated(RULE, &same).outcome, GateOutcome::NoData);

    let longer = with(&[("base", &STEADY.repeat(10)), ("new", &noisy(1.0).repeat(10))]);
    assert_eq!(
        (evaluated(RULE, &longer).outcome, suspects(RULE, &longer).len()),
        (GateOutcome::Pass, 0)
    );
}

#[test]
fn a_cap_casts_no_doubt_on_a_rule_that_fails() {
    let mut run = with(&[("base", &STEADY), ("new", &slower(0.5))]);
    for (cell, offered) in run.cells.iter_mut().zip([100.0, 50.0]) {
        (cell.head.load, cell.offered) = ("constant".into(), Some(offered));
    }
    apply(&[Gate::parse(RULE).unwrap()], &Baselines::new(), &mut run);
    assert!(run.changes_of(&run.gates[0])[0].cap.is_some());
    let text = report(&run, "text");
    assert!(text.contains("-50.0%") && !text.contains("may not show"), "{text}");
}

#[test]
fn a_rule_that_passes_prints_its_change_and_what_caps_the_rate() {
    let mut run = with(&[("base", &STEADY), ("new", &slower(0.97))]);
    run.cells
        .iter_mut()
        .for_each(|cell| (cell.head.load, cell.offered) = ("constant".into(), Some(100.0)));
    apply(&[Gate::parse(RULE).unwrap()], &Baselines::new(), &mut run);
    let text = report(&run, "text");
    assert!(
        text.contains("-3.0% (-3.0% to -3.0%)") && text.contains("is set by the offered load"),
        "{text}"
    );
    let mut comparison = compare((&run, Some("base")), (&run, Some("new")));
    let remarks = align(&mut comparison, &run);
    assert!(remarks[&run.cells[1].head.id]["throughput"].notes[1].contains("the offered load"));
    assert_eq!(comparison.cells[0].figures[0].why, None, "the comparison has a conclusion");
}

#[test]
fn a_failed_gate_is_explained_in_every_format_that_shows_it() {
    for (rule, words) in [
        (RULE, "takes 4.80ms instead of 500µs; an acquisition runs 2 more INFO"),
        ("throughput > 100000", "takes 9.00ms of 14.3ms"),
        ("cost.commands < 0.5", "commands per acquisition: 2 EVAL, 2 INFO"),
    ] {
        // A partial run has no sentence on its variants, which would have the same words.
        let run = RunResult { partial: true, ..explained(rule) };
        let formats = ["text", "markdown", "html", "junit"].map(|format| report(&run, format));
        for text in formats.into_iter().chain([listing(&run, &run.gates[0], Lang::En)]) {
            assert!(text.contains(words), "{rule}: {text}");
        }
    }
}

#[test]
fn a_saved_stop_is_a_failed_gate_and_the_first_alert() {
    let mut run = sample::run();
    let stop = LoadStop {
        rule: "p99 > 2s for 5s".to_owned(),
        cell: run.cells[0].head.id.clone(),
        trial: 2,
        in_warmup: true,
        after_us: 7e6,
        value: 3e6,
    };
    run.set_load_stops(&[stop]);
    let mut run = file::parse(&serde_json::to_vec(&run.saved()).unwrap()).unwrap();

    apply(&[], &Baselines::new(), &mut run);
    let [gate] = &run.gates[..] else { panic!("{:?}", run.gates) };
    assert_eq!((&*gate.rule, gate.outcome), ("stop-on: p99 > 2s for 5s", GateOutcome::Fail));

    for (lang, phase) in [(Lang::En, "into its warm-up"), (Lang::Zh, "在预热开始")] {
        let alert = Report::new(&run, View { lang, details: false }).conclusion.answer;
        assert!(alert.contains("`p99 > 2s for 5s`") && alert.contains(phase), "{alert}");
    }
}
