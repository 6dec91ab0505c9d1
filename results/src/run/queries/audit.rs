//! The findings of an audit in a run.

use history::verdict::{Verdict, ViolationKind};
use itertools::Itertools as _;
use text::audit::Code;
use text::escape::shell;

use crate::audit::baseline::{Baseline, Brief};
use crate::audit::policy::Policy;
use crate::audit::{EXPLORE, Finding, LOAD, Outcome};
use crate::run::scenario::EffectiveScenario;
use crate::run::scenario::audit::AuditSettings;
use crate::run::{CellResult, RunResult};

impl RunResult {
    /// Whether this is a run of `lockbench audit`.
    pub fn is_audit(&self) -> bool {
        self.scenario.audit.is_some()
    }

    /// The pattern of `--only`, if this is an audit of some properties.
    pub fn audited_only(&self) -> Option<Vec<String>> {
        let settings = self.scenario.audit.as_ref()?;
        let is_restricted = settings.only.is_some() && !settings.patterns().contains(&"*");
        is_restricted.then(|| settings.patterns().map(str::to_owned).collect())
    }

    pub fn audit_policy(&self) -> Policy {
        self.scenario.audit.as_ref().map_or_default(|it| it.policy.clone())
    }

    /// Whether a finding of its audit fails this run.
    pub fn fails_audit(&self) -> bool {
        self.audit().iter().any(Finding::fails)
    }

    /// Its results, for a later audit to compare with; `None` if it is not an audit.
    pub fn baseline(&self) -> Option<Baseline> {
        self.is_audit().then(|| self.as_baseline())
    }

    /// Judges its findings again, against `baseline`.
    pub fn set_baseline(&mut self, baseline: Baseline) {
        let Some(audit) = &mut self.scenario.audit else { return };
        audit.policy.baseline = Some(baseline);
        self.attach_audit(self.assessed_audit());
    }

    pub fn as_baseline(&self) -> Baseline {
        Baseline {
            run: self.run.clone(),
            results: self.assessed_audit().iter().map(Brief::of).collect(),
        }
    }

    /// The findings, if this is a run of `lockbench audit`.
    pub fn audit(&self) -> Vec<Finding> {
        self.audit.clone().unwrap_or_default()
    }

    /// Like [`Self::audit`], but adds the consequences if the run was saved without them. Saved
    /// causes are named again, so that the same rules apply to a baseline and to its candidate.
    pub fn assessed_audit(&self) -> Vec<Finding> {
        let findings = self.audit().into_iter();
        findings.map(|finding| Finding { cause: None, ..finding }.assessed()).collect()
    }

    /// If this is an audit, sets its findings to those of its checks, `findings`, and those that
    /// follow from its cells.
    pub fn attach_audit(&mut self, mut findings: Vec<Finding>) {
        if !self.is_audit() {
            return;
        }

        findings.retain(|it| it.property != LOAD);
        findings.extend(self.cells.iter().filter(|it| it.trials > 0).map(load_finding));
        for finding in findings.iter_mut().filter(|it| it.result != Outcome::NotApplicable) {
            finding.command.get_or_insert_with(|| command(&self.scenario, Some(&finding.property)));
        }

        // What an earlier release has saved stays as it is.
        let saved = self.audit();
        for finding in findings.iter_mut().filter(|it| !saved.contains(it)) {
            *finding = finding.clone().assessed();
        }

        self.audit_policy().apply(&mut findings);
        self.audit = Some(findings);
    }
}

/// The command that repeats the audit with this saved `scenario`, or only one `property` of it.
pub fn command(scenario: &EffectiveScenario, property: Option<&str>) -> String {
    let EffectiveScenario { audit, invocation, .. } = scenario;
    let settings = audit.clone().unwrap_or_default();
    let AuditSettings { target, explore, thorough, variant, .. } = &settings;
    let mut words = vec![format!("lockbench audit {}", shell(target))];
    words.extend(variant.iter().map(|name| format!("--variant {}", shell(name))));

    let patterns = match property {
        Some(property) => vec![property],
        None => settings.patterns().collect(),
    };
    words.extend(patterns.iter().map(|only| format!("--only {}", shell(only))));

    if let Some(explore) = explore
        && property.is_none_or(|property| property == EXPLORE)
    {
        words.push(format!("--explore {}s --seed {}", explore.seconds, explore.seed));
    }
    if *thorough {
        words.push("--thorough".to_owned());
    }
    if invocation.allow_exec {
        words.push("--allow-exec".to_owned());
    }
    words.join(" ")
}

/// The audit's finding for the load that `cell` ran.
fn load_finding(cell: &CellResult) -> Finding {
    let found = cell.counted_findings();
    let (result, messages) = match cell.verdict {
        Some(Verdict::Valid) => (Outcome::Pass, Vec::new()),
        Some(Verdict::Violated) => {
            let violated = found.filter(|(_, it)| it.count > 0);
            let messages = violated
                .map(|(kind, it)| Code::LoadViolated.with([&it.count.to_string(), kind.name()]));
            (Outcome::Defect, messages.collect())
        }
        _ if lacks_only_release_reports(cell) => (Outcome::Pass, vec![Code::NoReport.into()]),
        _ => (Outcome::Inconclusive, vec![Code::LoadUndecided.into()]),
    };
    Finding::new(cell.head.strategy_label(), LOAD, result, messages)
}

/// Whether every check of `cell` is valid, except that its driver never said what a release found.
fn lacks_only_release_reports(cell: &CellResult) -> bool {
    let not_valid = cell.counted_findings().filter(|(_, it)| it.verdict != Verdict::Valid);
    let not_valid = not_valid.map(|(kind, it)| (kind.name(), it.exposures)).collect_vec();
    cell.driver.as_ref().is_some_and(|it| it.failure.is_none())
        && not_valid == [(ViolationKind::NonOwnerRelease.name(), 0)]
}
