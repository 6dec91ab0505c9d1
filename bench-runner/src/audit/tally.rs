//! Combines the results of scripts and cases into one finding for each property.

use std::collections::BTreeMap;

use results::audit::message::{Code, Message};
use results::audit::{Finding, Outcome};
use results::internal::audit::PropertyId;
use results::internal::audit::{Consequence, rated_finding, set_holds};

use crate::audit::attempts::Verdict;
use crate::audit::checks::SURVIVES;
use crate::audit::checks::check::Risk;

/// What is known about the selected properties.
#[derive(Default)]
pub(super) struct Tally(BTreeMap<PropertyId, Entry>);

#[derive(Default)]
struct Entry {
    verdict: Option<Verdict>,
    /// The worst that each script and case can still find.
    pending: Vec<Consequence>,
    /// What a pass does not cover.
    notes: Vec<Message>,
    /// How many of the scripts and cases for this property passed.
    passed: usize,
    /// How many of them were skipped.
    skipped: usize,
    /// Why the first of those was skipped.
    obstacle: Option<Verdict>,
    /// How many cases were played, counting each disturbed request.
    cases: u32,
}

impl Entry {
    /// Whether a defect with this `consequence` would be worse than its verdict.
    fn is_open_to(&self, consequence: Consequence) -> bool {
        self.verdict.as_ref().is_none_or(|verdict| {
            verdict.outcome != Outcome::NotApplicable && verdict.consequence() < Some(consequence)
        })
    }
}

impl Tally {
    /// Selects `property`. `unmet` is the reason if it does not apply.
    pub(super) fn select(&mut self, property: PropertyId, unmet: Option<Code>) {
        let verdict =
            unmet.map(|it| Verdict::new(property, Outcome::NotApplicable, vec![it.into()]));
        self.0.insert(property, Entry { verdict, ..Entry::default() });
    }

    /// Whether one of `risks` would be worse than what is known.
    pub(super) fn wants(&self, risks: &[Risk]) -> bool {
        risks.iter().any(|risk| {
            self.0.get(&risk.property).is_some_and(|entry| entry.is_open_to(risk.worst))
        })
    }

    /// Whether `verdict` would not change the finding of its property.
    pub(super) fn knows(&self, verdict: &Verdict) -> bool {
        let known = self.0.get(&verdict.property).and_then(|entry| entry.verdict.as_ref());
        known.is_some_and(|known| !verdict.outweighs(known))
    }

    /// Whether no pending script or case can change a finding.
    pub(super) fn is_settled(&self) -> bool {
        self.0.values().all(|entry| entry.pending.iter().all(|worst| !entry.is_open_to(*worst)))
    }

    /// Counts a script or a case with these `risks` as pending.
    pub(super) fn add_pending(&mut self, risks: &[Risk]) {
        for Risk { property, worst } in risks {
            if let Some(entry) = self.0.get_mut(property) {
                entry.pending.push(*worst);
            }
        }
    }

    /// Counts a script or a case with these `risks` as no longer pending.
    pub(super) fn remove_pending(&mut self, risks: &[Risk]) {
        for Risk { property, worst } in risks {
            if let Some(entry) = self.0.get_mut(property)
                && let Some(index) = entry.pending.iter().position(|other| other == worst)
            {
                entry.pending.swap_remove(index);
            }
        }
    }

    pub(super) fn played(&mut self, property: PropertyId) {
        self.0.entry(property).and_modify(|it| it.cases += 1);
    }

    pub(super) fn passed(&mut self, property: PropertyId, notes: Vec<Message>) {
        self.0.entry(property).and_modify(|entry| {
            entry.passed += 1;
            entry.notes.extend(notes);
        });
    }

    /// Records that something could not test `property`, because of `reason`.
    pub(super) fn skipped(&mut self, property: PropertyId, reason: &Verdict) {
        self.0.entry(property).and_modify(|entry| {
            entry.skipped += 1;
            entry.obstacle.get_or_insert_with(|| reason.clone());
        });
    }

    /// Keeps `verdict` if it is worse than what is known of its property. Only a defect replaces
    /// "not applicable".
    pub(super) fn record(&mut self, verdict: &Verdict) {
        // The exit of a driver is reported even if its property is not selected.
        if verdict.property == SURVIVES {
            self.0.entry(SURVIVES).or_default();
        }
        let Some(entry) = self.0.get_mut(&verdict.property) else { return };

        let applies = entry.verdict.as_ref().is_none_or(|it| it.outcome != Outcome::NotApplicable);
        if entry.verdict.as_ref().is_none_or(|known| verdict.outweighs(known))
            && (applies || verdict.outcome == Outcome::Defect)
        {
            if let Some(consequence) = verdict.consequence() {
                tracing::info!(
                    property = verdict.property.name(),
                    consequence = consequence.name(),
                    "defect found"
                );
            }
            entry.verdict = Some(verdict.clone());
        }
    }

    /// The findings of the lock `strategy`, except those that an interrupt has left open.
    pub(super) fn findings(&self, strategy: &str) -> Vec<Finding> {
        let decided = self.0.iter().filter(|(_, entry)| {
            entry.pending.is_empty() || !entry.is_open_to(Consequence::Contract)
        });
        let finding = |(property, entry): (&PropertyId, &Entry)| {
            let Verdict { outcome, messages, rating, evidence, .. } =
                entry.verdict.clone().unwrap_or_else(|| self.without_defect(*property, entry));
            let mut finding = rated_finding(strategy, property.name(), outcome, messages, rating);
            finding.timeline = evidence.timeline;
            finding.cases = entry.cases.try_into().ok();
            set_holds(&mut finding, evidence.holds);
            finding
        };
        decided.map(finding).collect()
    }

    /// The verdict of a property for which nothing was recorded. It passes only if most of its
    /// scripts and cases could run.
    fn without_defect(&self, property: PropertyId, entry: &Entry) -> Verdict {
        let Some(reason) = &entry.obstacle else {
            return Verdict::new(property, Outcome::Pass, entry.notes.clone());
        };
        if entry.passed > entry.skipped {
            let note =
                Code::CasesSkipped.with([&entry.skipped.to_string(), reason.property.name()]);
            return Verdict::new(property, Outcome::Pass, [&entry.notes[..], &[note]].concat());
        }

        let code = if reason.outcome == Outcome::Defect {
            Code::DependsOn
        } else {
            Code::PreconditionFailed
        };
        let mut verdict =
            Verdict::new(property, Outcome::Inconclusive, vec![code.with([reason.property])]);
        // Include the obstacle's evidence, unless its property has a finding of its own.
        if !self.0.contains_key(&reason.property) {
            verdict.messages.extend_from_slice(&reason.messages);
            verdict.evidence.clone_from(&reason.evidence);
        }
        verdict
    }
}
