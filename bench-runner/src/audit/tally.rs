//! Combines the results of scripts and cases into one finding for each property.

use std::collections::BTreeMap;

use results::audit::message::{Code, Message};
use results::audit::{Finding, Outcome};
use results::internal::audit::{Consequence, set_holds};

use crate::audit::attempts::Verdict;
use crate::audit::checks::SURVIVES;
use crate::audit::checks::check::Risk;

/// What is known about the selected properties.
#[derive(Default)]
pub(super) struct Tally(BTreeMap<&'static str, Entry>);

#[derive(Default)]
struct Entry {
    verdict: Option<Verdict>,
    /// The worst that each script and case can still find.
    pending: Vec<Consequence>,
    /// What a pass does not cover.
    notes: Vec<Message>,
    /// Of the scripts and cases that were run for this property: how many passed, how many were
    /// skipped, and why the first of those was.
    passed: usize,
    skipped: usize,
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
    pub(super) fn select(&mut self, property: &'static str, unmet: Option<Code>) {
        let verdict =
            unmet.map(|it| Verdict::new(property, Outcome::NotApplicable, vec![it.into()]));
        self.0.insert(property, Entry { verdict, ..Entry::default() });
    }

    /// Whether one of `risks` would be worse than what is known.
    pub(super) fn wants(&self, risks: &[Risk]) -> bool {
        risks
            .iter()
            .any(|risk| self.0.get(risk.property).is_some_and(|entry| entry.is_open_to(risk.worst)))
    }

    /// Whether `verdict` would not change its finding.
    pub(super) fn knows(&self, verdict: &Verdict) -> bool {
        let known = self.0.get(verdict.property).and_then(|entry| entry.verdict.as_ref());
        known.is_some_and(|known| !verdict.outweighs(known))
    }

    pub(super) fn is_settled(&self) -> bool {
        self.0.values().all(|entry| entry.pending.iter().all(|worst| !entry.is_open_to(*worst)))
    }

    /// Counts a script or a case with these `risks` as pending, or as no longer so.
    pub(super) fn expect(&mut self, risks: &[Risk], is_pending: bool) {
        for Risk { property, worst } in risks {
            let Some(Entry { pending, .. }) = self.0.get_mut(property) else { continue };
            if is_pending {
                pending.push(*worst);
            } else if let Some(index) = pending.iter().position(|other| other == worst) {
                pending.swap_remove(index);
            }
        }
    }

    pub(super) fn played(&mut self, property: &'static str) {
        self.0.entry(property).and_modify(|it| it.cases += 1);
    }

    pub(super) fn passed(&mut self, property: &'static str, notes: Vec<Message>) {
        self.0.entry(property).and_modify(|entry| {
            entry.passed += 1;
            entry.notes.extend(notes);
        });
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
        let applies = entry.verdict.as_ref().is_none_or(|it| it.outcome != Outcome::NotApplicable);
        if entry.verdict.as_ref().is_none_or(|known| verdict.outweighs(known))
            && (applies || verdict.outcome == Outcome::Defect)
        {
            if let Some(consequence) = verdict.consequence() {
                tracing::info!(
                    property = verdict.property,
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
        let finding = |(property, entry): (&&'static str, &Entry)| {
            let verdict =
                entry.verdict.clone().unwrap_or_else(|| self.without_defect(property, entry));
            let mut finding = Finding::new(strategy, property, verdict.outcome, verdict.messages);
            (finding.timeline, finding.cases) =
                (verdict.evidence.timeline, entry.cases.try_into().ok());
            set_holds(&mut finding, verdict.evidence.holds);
            finding
        };
        decided.map(finding).collect()
    }

    /// A property passes only if most of what tests it could run.
    fn without_defect(&self, property: &'static str, entry: &Entry) -> Verdict {
        let Some(reason) = &entry.obstacle else {
            return Verdict::new(property, Outcome::Pass, entry.notes.clone());
        };
        if entry.passed > entry.skipped {
            let note = Code::CasesSkipped.with([&entry.skipped.to_string(), reason.property]);
            return Verdict::new(property, Outcome::Pass, [&entry.notes[..], &[note]].concat());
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
            verdict.evidence.clone_from(&reason.evidence);
        }
        verdict
    }
}
