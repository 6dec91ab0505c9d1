//! Combines the results of scripts and cases into one finding for each property.

use std::collections::BTreeMap;

use results::audit::message::Code;
use results::audit::{Finding, Outcome};

use crate::audit::attempts::Verdict;
use crate::audit::checks::SURVIVES;

/// Each result outweighs those before it.
const WEIGHTS: [Outcome; 4] =
    [Outcome::NotApplicable, Outcome::Inherent, Outcome::Inconclusive, Outcome::Defect];

/// What is known about the selected properties.
#[derive(Default)]
pub(super) struct Tally(BTreeMap<&'static str, Entry>);

#[derive(Default)]
struct Entry {
    verdict: Option<Verdict>,
    /// The scripts and cases that can still find a defect.
    pending: usize,
    /// Of the scripts and cases that were run for this property: how many passed, how many were
    /// skipped, and why the first of those was.
    passed: usize,
    skipped: usize,
    obstacle: Option<Verdict>,
    /// How many cases were played, counting each disturbed request.
    cases: u32,
}

impl Tally {
    /// Selects `property`. `unmet` is the reason if it does not apply.
    pub(super) fn select(&mut self, property: &'static str, unmet: Option<Code>) {
        let verdict =
            unmet.map(|it| Verdict::new(property, Outcome::NotApplicable, vec![it.into()]));
        self.0.insert(property, Entry { verdict, ..Entry::default() });
    }

    /// Whether a defect in one of `properties` would be news.
    pub(super) fn wants(&self, properties: &[&str]) -> bool {
        let is_open = |it: &Entry| {
            it.verdict
                .as_ref()
                .is_none_or(|it| matches!(it.outcome, Outcome::Inconclusive | Outcome::Inherent))
        };
        properties.iter().filter_map(|it| self.0.get(it)).any(is_open)
    }

    pub(super) fn has_defect(&self, property: &str) -> bool {
        self.0
            .get(property)
            .and_then(|it| it.verdict.as_ref())
            .is_some_and(|it| it.outcome == Outcome::Defect)
    }

    pub(super) fn is_settled(&self) -> bool {
        !self.0.keys().any(|it| self.wants(&[it]))
    }

    /// Counts a script or a case for `properties` as pending, or as no longer so.
    pub(super) fn expect(&mut self, properties: &[&str], is_pending: bool) {
        for (_, entry) in self.0.iter_mut().filter(|(id, _)| properties.contains(id)) {
            entry.pending =
                if is_pending { entry.pending + 1 } else { entry.pending.saturating_sub(1) };
        }
    }

    pub(super) fn played(&mut self, property: &'static str) {
        self.0.entry(property).and_modify(|it| it.cases += 1);
    }

    pub(super) fn passed(&mut self, property: &'static str) {
        self.0.entry(property).and_modify(|it| it.passed += 1);
    }

    /// Records that something could not test `property`, because of `reason`.
    pub(super) fn skipped(&mut self, property: &'static str, reason: &Verdict) {
        self.0.entry(property).and_modify(|entry| {
            entry.skipped += 1;
            entry.obstacle.get_or_insert_with(|| reason.clone());
        });
    }

    pub(super) fn record(&mut self, verdict: &Verdict) {
        // The exit of a driver is never left out.
        if verdict.property == SURVIVES {
            self.0.entry(SURVIVES).or_default();
        }
        let Some(entry) = self.0.get_mut(verdict.property) else { return };
        let weight = |it: &Verdict| WEIGHTS.iter().position(|known| *known == it.outcome);
        let applies = entry.verdict.as_ref().is_none_or(|it| it.outcome != Outcome::NotApplicable);
        if entry.verdict.as_ref().and_then(weight) < weight(verdict)
            && (applies || verdict.outcome == Outcome::Defect)
        {
            entry.verdict = Some(verdict.clone());
        }
    }

    /// The findings of the lock `strategy`, except those that an interrupt has left open.
    pub(super) fn findings(&self, strategy: &str) -> Vec<Finding> {
        let decided = self.0.iter().filter(|(id, it)| it.pending == 0 || !self.wants(&[id]));
        let finding = |(property, entry): (&&'static str, &Entry)| {
            let verdict =
                entry.verdict.clone().unwrap_or_else(|| self.without_defect(property, entry));
            let mut finding = Finding::new(strategy, property, verdict.outcome, verdict.messages);
            (finding.timeline, finding.cases) = (verdict.timeline, entry.cases.try_into().ok());
            finding
        };
        decided.map(finding).collect()
    }

    /// A property passes only if most of what tests it could run.
    fn without_defect(&self, property: &'static str, entry: &Entry) -> Verdict {
        let Some(reason) = &entry.obstacle else {
            return Verdict::new(property, Outcome::Pass, Vec::new());
        };
        if entry.passed > entry.skipped {
            let note = Code::CasesSkipped.with([&entry.skipped.to_string(), reason.property]);
            return Verdict::new(property, Outcome::Pass, vec![note]);
        }
        let code = if reason.outcome == Outcome::Defect {
            Code::DependsOn
        } else {
            Code::PreconditionFailed
        };
        let mut verdict =
            Verdict::new(property, Outcome::Inconclusive, vec![code.with([reason.property])]);
        // Otherwise that property has a finding of its own.
        if !self.0.contains_key(reason.property) {
            verdict.messages.extend_from_slice(&reason.messages);
            verdict.timeline.clone_from(&reason.timeline);
        }
        verdict
    }
}
