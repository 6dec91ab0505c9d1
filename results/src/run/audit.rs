//! The findings of an audit in a run.
//!
//! `RunResult` cannot get a field, so they are kept in its `environment`. `run.json` has them at its
//! top level.

use serde::Deserialize as _;
use serde_json::Value;

use crate::audit::message::Code;
use crate::audit::{EXPLORE, Finding, LOAD, Outcome};
use crate::history::verdict::Verdict;
use crate::run::{CellResult, RunResult};
use crate::text::escape::shell;

/// The key of the findings in `run.json`, and of the audit's settings in its `scenario`.
pub const AUDIT: &str = "audit";

impl RunResult {
    /// Whether this is a run of `lockbench audit`.
    pub fn is_audit(&self) -> bool {
        !self.scenario[AUDIT].is_null()
    }

    /// The pattern of `--only`, if this is an audit of some properties.
    pub(crate) fn audited_only(&self) -> Option<&str> {
        self.scenario[AUDIT]["only"].as_str().filter(|it| *it != "*")
    }

    /// Sets the findings as they are.
    pub(super) fn set_audit(&mut self, findings: &[Finding]) {
        if !self.environment.is_object() {
            self.environment = Value::Null;
        }
        self.environment[AUDIT] = serde_json::json!(findings);
    }

    /// The findings, if this is a run of `lockbench audit`.
    pub fn audit(&self) -> Vec<Finding> {
        Vec::deserialize(&self.environment[AUDIT]).unwrap_or_default()
    }

    /// If this is an audit, sets its findings to those of its checks, `findings`, and those that
    /// follow from its cells.
    pub fn attach_audit(&mut self, mut findings: Vec<Finding>) {
        if !self.is_audit() {
            return;
        }
        findings.retain(|it| it.property != LOAD);
        findings.extend(self.cells.iter().filter(|it| it.trials > 0).map(of_load));
        for finding in findings.iter_mut().filter(|it| it.result != Outcome::NotApplicable) {
            finding.command.get_or_insert_with(|| command(&self.scenario, Some(&finding.property)));
        }
        self.set_audit(&findings);
    }
}

/// The command that repeats the audit with this saved `scenario`, or only one `property` of it.
pub(crate) fn command(scenario: &Value, property: Option<&str>) -> String {
    let target = shell(scenario[AUDIT]["target"].as_str().unwrap_or_default());
    let only = property.or_else(|| scenario[AUDIT]["only"].as_str());
    let only = only.map(|it| format!(" --only {}", shell(it))).unwrap_or_default();
    let exec = if scenario["invocation"]["allow-exec"] == true { " --allow-exec" } else { "" };
    let explore = match &scenario[AUDIT]["explore"] {
        Value::Object(it) if property.is_none_or(|it| it == EXPLORE) => {
            let value = |key| it.get(key).and_then(Value::as_u64).unwrap_or_default();
            format!(" --explore {}s --seed {}", value("seconds"), value("seed"))
        }
        _ => String::new(),
    };
    format!("lockbench audit {target}{only}{explore}{exec}")
}

fn of_load(cell: &CellResult) -> Finding {
    let found = cell.counted.iter().filter_map(|kind| Some((kind, cell.finding(*kind)?)));
    let (result, messages) = match cell.verdict {
        Some(Verdict::Valid) => (Outcome::Pass, Vec::new()),
        Some(Verdict::Violated) => {
            let violated = found.filter(|(_, it)| it.count > 0);
            let said = violated
                .map(|(kind, it)| Code::LoadViolated.with([&it.count.to_string(), kind.name()]));
            (Outcome::Defect, said.collect())
        }
        _ => (Outcome::Inconclusive, vec![Code::LoadUndecided.into()]),
    };
    Finding::new(cell.head.strategy_label(), LOAD, result, messages)
}
