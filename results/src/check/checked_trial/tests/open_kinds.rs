//! A kind of violation that only its checker's file names, from the trial to the reports.

use serde_json::json;

use super::*;
use crate::check::trial_result::findings::violations_of;
use crate::comparison::{self, safety};
use crate::gate::Gate;
use crate::gate::versus::Baselines;
use crate::report::model::{Picture, Report, View};
use crate::report::reporters::REPORTERS;
use crate::run::{CellResult, GateOutcome, RunResult, file, sample};
use crate::summary::cell_summary::cell_result;
use crate::text::lang::Lang;
use crate::trace::reading::Reading;
use crate::trace::titled::TitledTrace;
use crate::trace::{LeaseTerm, Subject};

/// Two workers acquire a correct lock 50 times each.
fn limited(limit: u32, facts: &TrialFacts) -> tempfile::TempDir {
    let folder = trial(100, 0, facts);
    let checks = json!({ "order-limit": { "limit": limit } }).to_string();
    std::fs::write(folder.path().join(open_checks::OPEN_CHECKS_FILE), checks).unwrap();
    folder
}

/// The cell of these trials, by way of their saved results.
fn cell(trials: &[&tempfile::TempDir]) -> CellResult {
    let saved = |folder: &&tempfile::TempDir| {
        save(folder.path(), &check_trial(folder.path()).unwrap()).unwrap();
        load(folder.path()).unwrap()
    };
    let trials: Vec<_> = trials.iter().map(saved).collect();
    cell_result(&sample::head("redis-lua", "closed", "none"), &facts(0).counted, None, &trials)
}

/// A run of `cell`, by way of `run.json`.
fn run(cell: CellResult) -> RunResult {
    let run = RunResult { cells: vec![cell], gates: Vec::new(), ..sample::run() };
    let read = file::parse(&serde_json::to_vec(&run.saved()).unwrap()).unwrap();
    assert_eq!(read, run);
    read
}

fn gate(run: &RunResult, rule: &str) -> GateOutcome {
    Gate::parse(rule).unwrap().evaluate(run, &Baselines::default()).outcome
}

#[test]
fn it_decides_the_verdict_and_the_gates() {
    let [kept, broken] = [50, 49].map(|limit| limited(limit, &facts(100)));
    let unchecked = trial(100, 0, &facts(100));
    for (trials, verdict, outcome) in [
        ([&kept, &kept], Verdict::Valid, GateOutcome::Pass),
        ([&kept, &broken], Verdict::Violated, GateOutcome::Fail),
        ([&unchecked, &kept], Verdict::Unknown, GateOutcome::NoData),
    ] {
        let run = run(cell(&trials));
        assert_eq!(run.cells[0].verdict, Some(verdict));
        for metric in
            ["violations", "violations.trials", "damage", "order-limit", "order-limit.trials"]
        {
            assert_eq!(gate(&run, &format!("{metric} == 0")), outcome, "{metric}, {verdict:?}");
        }
        assert_eq!(gate(&run, "mutual-exclusion == 0"), GateOutcome::Pass);
        assert_eq!(run.cells[0].finding(ViolationKind::Oversell), None);
    }
    assert_eq!(gate(&run(cell(&[&unchecked])), "order-limit == 0"), GateOutcome::NoData);
    let change = safety(&cell(&[&kept]), &cell(&[&broken]));
    assert_eq!(change.outcome, comparison::Outcome::Worse);
    assert_eq!(change.why.unwrap(), "order-limit 0 -> 2");
}

#[test]
fn what_withholds_valid_from_other_kinds_withholds_it_too() {
    let mut facts = facts(100);
    facts.host.anomaly = Some("the host was suspended".to_owned());
    let cell = cell(&[&limited(50, &facts)]);
    let (kind, found) = cell.findings().last().unwrap();
    assert_eq!((kind.name(), found.verdict), ("order-limit", Verdict::Unknown));
    assert_eq!(found.reason, facts.host.anomaly);
}

#[test]
fn every_report_shows_it_in_both_languages() {
    let folder = limited(49, &facts(100));
    let mut run = run(cell(&[&folder]));
    run.gates = vec![Gate::parse("violations == 0").unwrap().evaluate(&run, &Baselines::default())];

    let result = load_result(folder.path()).unwrap();
    let found = violations_of(&result).next().unwrap();

    for (lang, note, why) in [
        (Lang::En, "order-limit: 2 violations", "why: A rate or concurrency limit"),
        (Lang::Zh, "order-limit：2 次违规", "原因：不得超出"),
    ] {
        let subject = Subject {
            run: "run",
            cell: "cell",
            trial: 1,
            window_start: BEGIN,
            number: found.number,
            counted: true,
            violation: found.violation,
            replay: None,
        };
        let reading = Reading { kind: found.kind, term: LeaseTerm::Unknown, lang };
        let trace = TitledTrace::read(subject, folder.path(), &facts(100), reading).unwrap();
        assert!(trace.text().contains(why), "{}", trace.text());
        for shown in [trace.text(), trace.svg()] {
            assert!(shown.contains("order-limit") && !shown.contains("oversell"), "{shown}");
        }

        let mut report = Report::new(&run, View { lang, details: true });
        report.add_timelines(|_, _| Ok(Picture::from(&trace)));
        for entry in REPORTERS {
            let mut out = Vec::new();
            entry.reporter.render_report(&report, &mut out).unwrap();
            let out = String::from_utf8(out).unwrap();
            let expected = match entry.name {
                "text" | "markdown" => note,
                "html" => "<b>order-limit</b>",
                "csv" => ",violated,2,2,hot-key,",
                "json" => r#""kind": "order-limit""#,
                "junit" => "--trial 1 --violation 1",
                _ => {
                    let total = out.lines().find(|line| line.starts_with("lockbench_violations"));
                    assert!(total.unwrap().contains("} 2"), "{out}");
                    continue;
                }
            };
            assert!(out.contains(expected), "{} lacks `{expected}`: {out}", entry.name);
        }
    }
}

#[test]
fn an_unknown_kind_or_bad_parameters_are_errors() {
    for (checks, expected) in [
        (r#"{"later-kind": {}}"#, "this build cannot check `later-kind`"),
        (r#"{"order-limit": {}}"#, "missing field `limit`"),
    ] {
        let folder = trial(1, 0, &facts(1));
        std::fs::write(folder.path().join(open_checks::OPEN_CHECKS_FILE), checks).unwrap();
        let Err(CheckError::Malformed { source, .. }) = check_trial(folder.path()) else {
            panic!("{checks} was accepted");
        };
        assert!(source.to_string().contains(expected), "{source}");
    }
}
