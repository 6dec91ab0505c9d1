//! `junit`: gates and controls as test cases, for the test view of a CI server.
//!
//! A cell that fails a gate is a failure. An inconclusive one is an error, never a pass. A gate
//! that the `--only` filter excluded is skipped, as is a cell whose safety was not tested.
//!
//! An audit has a suite for each lock instead of gates, with a case for each property.
//!
//! Gates are the pass/fail rules of the scenario. A control is a strategy with a known verdict that
//! is run to validate the checkers.

use std::collections::HashSet;
use std::io;

use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use results::audit::impact::Trigger;
use results::audit::{Outcome, layout};
use results::run::changes::{RuleChange, Ruling};
use results::run::{ControlResult, GateDetail, GateOutcome, GateResult, RunResult, wording};
use text::escape::{SENTENCE_MAX, clipped, shell, xml_lines, xml_text};
use text::lang::Lang;

use crate::audit;
use crate::audit::Lock;
use crate::gates::cause;
use crate::reporter::{Entry, Reporter};

pub(super) const ENTRY: Entry = Entry {
    name: "junit",
    summary: "gates and controls as test cases, for Jenkins, GitLab and others",
    extension: "xml",
    reporter: &Junit,
};

struct Junit;

impl Reporter for Junit {
    fn render(&self, run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
        let gates = run.gates.iter().flat_map(|rule| gate(run, rule));
        let mut report = Report::new(xml_text(&run.run));
        let filtered =
            run.audited_only().map(|only| format!("properties other than {}", only.join(", ")));
        let skipped: Vec<String> = run.unexercised().into_iter().chain(filtered).collect();
        report.add_test_suites([
            suite("run", [run_case(run)], &skipped),
            suite("controls", run.controls.iter().map(control), &[]),
        ]);

        if run.is_audit() {
            report.add_test_suites(audit::locks(run, Lang::En).iter().map(lock));
        } else {
            let left_out = run.left_out.as_ref().map_or(&[][..], |left_out| &left_out.gates);
            report.add_test_suite(suite(
                "gates",
                gates,
                &[left_out, &run.skipped_gates()].concat(),
            ));
        }
        out.write_all(report.to_string().map_err(io::Error::other)?.as_bytes())
    }
}

/// A test case and its outcome.
struct Case {
    class: String,
    name: String,
    outcome: GateOutcome,
    /// Set if the rule is undecided or skipped in this cell, which does not fail the run.
    open: Option<Ruling>,
    /// A one-line explanation.
    message: String,
    /// The command that shows the details.
    command: String,
}

fn suite(name: &str, cases: impl IntoIterator<Item = Case>, skipped: &[String]) -> TestSuite {
    let mut suite = TestSuite::new(name);
    let mut add = |class: &str, name: &str, status| {
        let mut case = TestCase::new(xml_text(name), status);
        case.set_classname(xml_text(class));
        suite.add_test_case(case);
    };

    for case in cases {
        let mut status = match case.outcome {
            GateOutcome::Pass if case.open.is_some() => TestCaseStatus::skipped(),
            GateOutcome::Pass => TestCaseStatus::success(),
            GateOutcome::NotTested => TestCaseStatus::skipped(),
            GateOutcome::NoData => TestCaseStatus::non_success(NonSuccessKind::Error),
            GateOutcome::Fail => TestCaseStatus::non_success(NonSuccessKind::Failure),
        };

        let message = xml_text(&case.message);
        let whole = xml_lines(&clipped(&case.message, SENTENCE_MAX));
        status.set_description(format!("{whole}\n{}", xml_text(&case.command)));
        let kind = match case.open {
            Some(Ruling::Skipped) => "skipped",
            Some(_) => "undecided",
            None => wording::gate(case.outcome),
        };
        status.set_type(kind).set_message(message);
        add(&case.class, &case.name, status);
    }

    for rule in skipped {
        add(rule, "left out", TestCaseStatus::skipped());
    }
    suite
}

/// The suite of one audited lock, with a case for each finding.
fn lock(lock: &Lock) -> TestSuite {
    let mut suite = TestSuite::new(xml_text(&format!("audit of {}", lock.label)));
    let mut names = HashSet::new();
    for entry in &lock.entries {
        let finding = &entry.finding;
        let mut status = match finding.result {
            _ if finding.waiver.is_some() => TestCaseStatus::skipped(),
            Outcome::NotApplicable => TestCaseStatus::skipped(),
            Outcome::Inconclusive => TestCaseStatus::non_success(NonSuccessKind::Error),
            _ if finding.fails() => TestCaseStatus::non_success(NonSuccessKind::Failure),
            _ => TestCaseStatus::success(),
        };

        let parts = [
            audit::prose::facts(&entry.facts, usize::MAX),
            layout::text(&entry.timeline, usize::MAX),
        ];
        let explanation = xml_lines(&parts.concat());

        let remarks = [entry.standing(Lang::En), entry.impact(Lang::En)].into_iter().flatten();
        let message: String =
            remarks.map(|remark| format!("[{remark}] ")).chain([finding.detail.clone()]).collect();
        status.set_type(entry.label).set_message(xml_text(&message));
        if finding.is_failure() {
            status.set_description(&explanation);
        }

        // Further findings of a property are told apart by their cause and their trigger.
        let mut parts = vec![&*finding.property];
        if !names.insert(&finding.property) {
            parts.extend(finding.cause.as_deref());
            parts.extend(finding.trigger.map(Trigger::name));
        }

        let mut case = TestCase::new(xml_text(&parts.join("/")), status);
        case.set_classname(xml_text(&lock.label));
        if finding.result == Outcome::Inherent {
            case.set_system_out(format!("{}\n{explanation}", entry.label));
        }
        suite.add_test_case(case);
    }
    suite
}

fn run_case(run: &RunResult) -> Case {
    let message = match run.distrust() {
        Some(why) => format!("{why}: do not trust this run"),
        None if run.partial => "measured in part only".to_owned(),
        None => String::new(),
    };
    Case {
        class: "run".to_owned(),
        open: None,
        name: "whole and trusted".to_owned(),
        outcome: if message.is_empty() { GateOutcome::Pass } else { GateOutcome::NoData },
        message,
        command: format!("lockbench report {}", shell(run.place())),
    }
}

fn control(control: &ControlResult) -> Case {
    let actual = wording::verdict(control.verdict);
    let expected = wording::verdict(Some(control.expected));
    let outcome = match control {
        _ if control.right() => GateOutcome::Pass,
        _ if control.wrong() => GateOutcome::Fail,
        _ => GateOutcome::NoData,
    };
    let reason = control.reason.as_deref().map_or_default(|why| format!(": {why}"));
    Case {
        class: control.control.clone(),
        open: None,
        name: control.workload.clone(),
        outcome,
        message: format!("{actual}, expected {expected}{reason}"),
        command: String::new(),
    }
}

/// One case for each cell that the gate covers and for each new defect, or a single case if it covers none.
fn gate(run: &RunResult, gate: &GateResult) -> Vec<Case> {
    let case = |name: &str, outcome, message: String, command: &str| Case {
        class: gate.rule.clone(),
        open: None,
        name: name.to_owned(),
        outcome,
        message,
        command: run.command_here(command),
    };
    let details = gate.details.iter().flat_map(|detail| {
        let GateDetail { cell, outcome, measured, allowed, command } = detail;
        let defects = audit::gated::defects(run, gate, cell, Lang::En);
        if *outcome == GateOutcome::Fail && !defects.is_empty() {
            let named = |[name, fix]: [String; 2]| {
                case(&format!("{cell}: {name}"), *outcome, format!("{name}. {fix}"), command)
            };
            return defects.into_iter().map(named).collect();
        }
        let why = cause(run, gate, detail, Lang::En);
        vec![case(cell, *outcome, format!("{measured}, allowed {allowed}{why}"), command)]
    });

    let passed =
        gate.cells.iter().filter(|cell| gate.details.iter().all(|detail| detail.cell != **cell));
    let changes = run.changes_of(gate);
    let passed = passed.map(|cell| {
        let open = changes.iter().find(|change| change.cell == *cell && change.is_open());
        Case {
            open: open.map(|change| change.ruling),
            ..case(cell, GateOutcome::Pass, open.map_or_default(RuleChange::summary), "")
        }
    });
    let mut cases: Vec<Case> = details.chain(passed).collect();

    // The worst test case must have the outcome of the gate, so that JUnit never looks better than
    // the run.
    if cases.iter().map(|case| case.outcome).max() != Some(gate.outcome) {
        cases.push(case("all cells", gate.outcome, wording::gate(gate.outcome).to_owned(), ""));
    }
    cases
}
