//! `junit`: gates and controls as test cases, for the test view of a CI server.
//!
//! A cell that breaks a rule is a failure; what cannot be told is an error, never a pass. A rule that was left out on purpose is
//! skipped.

use std::io;

use crate::report::reporter::{Entry, Reporter};
use crate::run::wording;
use crate::run::{ControlResult, GateDetail, GateOutcome, GateResult, RunResult};
use crate::text::escape::xml;

/// The entry in the catalogue.
pub(super) const ENTRY: Entry = Entry {
    name: "junit",
    summary: "gates and controls as test cases, for Jenkins, GitLab and others",
    extension: "xml",
    reporter: &Junit,
};

struct Junit;

impl Reporter for Junit {
    fn render(&self, run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
        let unexercised = run.unexercised();
        let suites = [
            Suite { name: "run", cases: vec![whole(run)], skipped: unexercised.as_slice() },
            Suite {
                name: "controls",
                cases: run.controls.iter().map(control).collect(),
                skipped: &[],
            },
            Suite {
                name: "gates",
                cases: run.gates.iter().flat_map(|rule| gate(run, rule)).collect(),
                skipped: run.left_out.as_ref().map_or(&[], |left_out| &left_out.gates),
            },
        ];
        let sum = |count: fn(&Suite<'_>) -> usize| suites.iter().map(count).sum::<usize>();
        writeln!(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>")?;
        writeln!(
            out,
            "<testsuites name=\"{}\" tests=\"{}\" failures=\"{}\" errors=\"{}\">",
            xml(&run.run),
            suites.iter().map(Suite::len).sum::<usize>(),
            sum(|suite| suite.count(GateOutcome::Fail)),
            sum(|suite| suite.count(GateOutcome::NoData)),
        )?;
        for suite in &suites {
            suite.render(out)?;
        }
        writeln!(out, "</testsuites>")
    }
}

struct Suite<'r> {
    name: &'static str,
    cases: Vec<Case>,
    /// Rules that were left out.
    skipped: &'r [String],
}

/// A test case: what was asked of what, and the answer.
struct Case {
    class: String,
    name: String,
    outcome: GateOutcome,
    /// In one line.
    message: String,
    /// What to type to see more.
    command: String,
}

impl Suite<'_> {
    fn len(&self) -> usize {
        self.cases.len() + self.skipped.len()
    }

    fn count(&self, outcome: GateOutcome) -> usize {
        self.cases.iter().filter(|case| case.outcome == outcome).count()
    }

    fn render(&self, out: &mut dyn io::Write) -> io::Result<()> {
        writeln!(
            out,
            "  <testsuite name=\"{}\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\">",
            self.name,
            self.len(),
            self.count(GateOutcome::Fail),
            self.count(GateOutcome::NoData),
            self.skipped.len(),
        )?;
        for case in &self.cases {
            case.render(out)?;
        }
        for rule in self.skipped {
            writeln!(out, "    <testcase classname=\"{}\" name=\"left out\">", xml(rule))?;
            writeln!(out, "      <skipped/>\n    </testcase>")?;
        }
        writeln!(out, "  </testsuite>")
    }
}

impl Case {
    fn render(&self, out: &mut dyn io::Write) -> io::Result<()> {
        let (class, name) = (xml(&self.class), xml(&self.name));
        let element = match self.outcome {
            GateOutcome::Pass => {
                return writeln!(out, "    <testcase classname=\"{class}\" name=\"{name}\"/>");
            }
            GateOutcome::NoData => "error",
            GateOutcome::Fail => "failure",
        };
        let (message, command) = (xml(&self.message), xml(&self.command));
        writeln!(out, "    <testcase classname=\"{class}\" name=\"{name}\">")?;
        writeln!(
            out,
            "      <{element} type=\"{}\" message=\"{message}\">{message}\n{command}</{element}>",
            wording::gate(self.outcome)
        )?;
        writeln!(out, "    </testcase>")
    }
}

fn whole(run: &RunResult) -> Case {
    let message = match run.distrust() {
        Some(why) => format!("{why}: do not trust this run"),
        None if run.partial => "measured in part only".to_owned(),
        None => String::new(),
    };
    Case {
        class: "run".to_owned(),
        name: "whole and trusted".to_owned(),
        outcome: if message.is_empty() { GateOutcome::Pass } else { GateOutcome::NoData },
        message,
        command: format!("lockbench report {}", run.place()),
    }
}

fn control(control: &ControlResult) -> Case {
    let [said, expected] = [control.verdict, Some(control.expected)].map(wording::verdict);
    let outcome = match control {
        _ if control.right() => GateOutcome::Pass,
        _ if control.wrong() => GateOutcome::Fail,
        _ => GateOutcome::NoData,
    };
    let reason = control.reason.as_deref().map(|why| format!(": {why}")).unwrap_or_default();
    Case {
        class: control.control.clone(),
        name: control.workload.clone(),
        outcome,
        message: format!("{said}, expected {expected}{reason}"),
        command: String::new(),
    }
}

/// One case for each cell that the rule is about; one for all where there is none.
fn gate(run: &RunResult, gate: &GateResult) -> Vec<Case> {
    let case = |name: &str, outcome, message: String, command: &str| Case {
        class: gate.rule.clone(),
        name: name.to_owned(),
        outcome,
        message,
        command: run.command_here(command),
    };
    let details = gate.details.iter().map(|detail| {
        let GateDetail { cell, outcome, measured, allowed, command } = detail;
        case(cell, *outcome, format!("{measured}, allowed {allowed}"), command)
    });
    let passed = gate.cells.iter().filter(|cell| gate.details.iter().all(|one| one.cell != **cell));
    let passed = passed.map(|cell| case(cell, GateOutcome::Pass, String::new(), ""));
    let mut cases: Vec<Case> = details.chain(passed).collect();
    // A rule is never greener as test cases than it is as a rule.
    if cases.iter().map(|case| case.outcome).max() != Some(gate.outcome) {
        cases.push(case("all cells", gate.outcome, wording::gate(gate.outcome).to_owned(), ""));
    }
    cases
}
