use history::verdict::{Verdict, ViolationKind};
use results::audit::regression::Regression;
use results::gate::Gate;
use results::gate::rulings::apply;
use results::gate::versus::Baselines;
use results::gate::versus::sample::{RULE, STEADY, explained, gated, noisy, slower, with};
use results::run::RunResult;
use results::run::sample::finding;
use results::run::scenario::Commit;
use serde_json::json;
use text::lang::Lang;

use crate::model::{Report, View};
use crate::reporters::REPORTERS;

const UNAUDITED: &str = "Safety under faults was not tested; add the gate `new-defects == 0`.";

fn answer(run: &RunResult) -> String {
    let answer = Report::new(run, View::default()).conclusion.answer;
    answer
        .replace(&format!(" {UNAUDITED}"), "")
        .replace(" Without faults, no violation was found.", "")
}

#[test]
fn a_pass_says_which_slowdown_the_run_could_have_seen() {
    let calm = [100.5, 100.5, 99.5, 101.5, 98.0];
    for (candidate, speed) in [
        (calm.to_vec(), "Throughput under the lock is within 2% of the base."),
        (slower(0.97), "Throughput under the lock fell by 3%, within the 5% allowed."),
        (slower(1.2), "Throughput under the lock rose by 20%."),
        (noisy(1.0), "The run cannot exclude that throughput under the lock fell by up to 21%."),
        (noisy(0.85), "The run cannot exclude that throughput under the lock fell by up to 33%."),
    ] {
        assert_eq!(answer(&gated(RULE, &candidate)), format!("Passed. {speed}"));
    }
}

#[test]
fn a_failure_begins_with_its_cause() {
    let run = explained(RULE);
    let cause =
        "Failed: throughput under the lock fell by 30%, and the gate allows 5%: in each turn";
    assert!(answer(&run).starts_with(cause), "{}", answer(&run));
    let chinese = Report::new(&run, View { lang: Lang::Zh, details: false }).conclusion.answer;
    assert!(chinese.starts_with("未通过：锁内吞吐量下降了 30%，而门禁允许 5%："), "{chinese}");
}

#[test]
fn a_certain_loss_that_is_likely_beyond_the_tolerance_fails_with_its_interval() {
    let run = gated(RULE, &[90.0, 92.9, 93.1, 93.8, 90.2]);
    assert!(run.fails_gates() && !run.has_failed_gate(), "{:?}", run.changes);
    let start = "Failed: throughput under the lock fell by 8% (";
    assert!(answer(&run).starts_with(start), "{}", answer(&run));
}

#[test]
fn the_first_word_follows_the_exit_code() {
    let mut strict = with(&[("base", &STEADY), ("new", &noisy(1.0))]);
    strict.scenario.strict = Some(true);
    apply(&[Gate::parse(RULE).unwrap()], &Baselines::new(), &mut strict);
    let passed = gated(RULE, &STEADY);
    for (run, start) in [
        (strict, "Failed: the gate `throughput -5% versus variant base` is undecided"),
        (RunResult { trusted: false, ..passed.clone() }, "Failed: the run is UNTRUSTED"),
        (RunResult { partial: true, ..passed }, "Incomplete: the run is PARTIAL"),
    ] {
        assert!(answer(&run).starts_with(start), "{}", answer(&run));
    }
}

#[test]
fn only_the_violations_of_the_candidate_fail_a_change() {
    let violated = |side: usize| {
        let mut run = with(&[("base", &STEADY), ("new", &STEADY)]);
        run.cells[side].verdict = Some(Verdict::Violated);
        let found = Some(finding(1, 1_000, Verdict::Violated));
        run.cells[side].violations.insert(ViolationKind::MutualExclusion, found);

        let rule = Gate::parse(RULE).unwrap();
        let safety = Gate::safety_beside(std::slice::from_ref(&rule)).unwrap();
        apply(&[rule, safety], &Baselines::new(), &mut run);
        answer(&run)
    };
    let [repaired, broken] = [0, 1].map(violated);
    assert!(repaired.starts_with("Passed. The violations of the base are gone."), "{repaired}");
    assert!(broken.starts_with("Failed: without faults, redis-lua had violations"), "{broken}");
}

#[test]
fn a_pass_against_a_saved_run_names_the_host() {
    let saved = RunResult { run: "saved".to_owned(), ..with(&[("new", &STEADY)]) };
    let mut run = with(&[("new", &slower(1.2))]);
    let rule = Gate::parse("throughput -5% versus baseline saved").unwrap();
    apply(&[rule], &Baselines::from([("saved".to_owned(), Ok(saved))]), &mut run);
    assert_eq!(
        answer(&run),
        "Passed. Throughput under the lock rose by 20%; the base is a separate run, so the host may \
         cause a change or hide one."
    );
}

#[test]
fn an_audit_names_the_base_and_hides_no_doubt_about_the_load() {
    let audited = |verdicts: [Verdict; 2], fault: &str| {
        let mut run = with(&[("old", &STEADY), ("new", &STEADY)]);
        let mut audit = json!(Regression::default());
        audit["cells"] = json!([]);
        audit["base"] = "old".into();
        audit["folder"] = "audits/new".into();
        run.environment.audits.push(serde_json::from_value(audit).unwrap());
        for (cell, verdict) in run.cells.iter_mut().zip(verdicts) {
            cell.verdict = Some(verdict);
            let found = finding((verdict == Verdict::Violated).into(), 1_000, verdict);
            cell.violations.insert(ViolationKind::MutualExclusion, Some(found));
        }
        run.cells[1].head.fault = fault.to_owned();
        apply(&[Gate::safety_beside(&[]).unwrap()], &Baselines::new(), &mut run);
        answer(&run)
    };

    let repaired = audited([Verdict::Violated, Verdict::Valid], "none");
    let start = "Passed. No new defect. The violations of the base are gone.";
    assert!(repaired.starts_with(start), "{repaired}");
    let unknown = audited([Verdict::Valid, Verdict::Unknown], "none");
    assert!(unknown.contains("safety is unknown"), "{unknown}");
    let faulted = audited([Verdict::Violated; 2], "kill-client");
    assert!(faulted.contains("Under kill-client") && !faulted.contains("are gone"), "{faulted}");
}

#[test]
fn the_comment_has_the_result_the_commits_and_the_changes_and_folds_the_rest() {
    let mut run = gated(RULE, &slower(0.8));
    run.scenario.invocation.base = Some("a".repeat(40));
    let subject = "Retry </details> @all".to_owned();
    run.scenario.invocation.head = Some(Commit { hash: "b".repeat(40), subject, modified: false });

    let mut out = Vec::new();
    let markdown = REPORTERS.iter().find(|entry| entry.name == "markdown").unwrap();
    markdown.reporter.render(&run, &mut out).unwrap();
    let comment = String::from_utf8(out).unwrap();
    let (shown, folded) = comment.split_once("<details>").unwrap();
    insta::assert_snapshot!(shown);
    assert!(folded.ends_with("</details>\n") && folded.matches("</details>").count() == 1);
}
