//! Combines the results of scripts and cases into findings: one for each cause of a defect, and one
//! for each property without a defect.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use itertools::Itertools as _;
use results::audit::advice::cause::Cause;
use results::audit::failed_check::FailedCheck;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use results::audit::{Finding, Outcome};
use text::audit::{Code, Message};

use crate::checks::SURVIVES;
use crate::verdict::{Ended, Verdict};

/// The outcomes other than a defect, from the mildest to the worst.
const WEIGHTS: [Outcome; 3] = [Outcome::NotApplicable, Outcome::Inherent, Outcome::Inconclusive];

/// What is known about the selected properties.
pub(super) struct Tally {
    entries: BTreeMap<PropertyId, Entry>,
    /// The triggers that do not fail the audit.
    ignored: Vec<Trigger>,
    failures: Vec<Failure>,
    /// The sentences of each verdict that has kept a check from running.
    obstacles: Vec<Vec<Code>>,
}

/// A check that did not pass, with the property and the cause of its finding.
struct Failure {
    property: PropertyId,
    cause: Option<Cause>,
    check: FailedCheck,
}

#[derive(Default)]
struct Entry {
    /// Its defects, of which none covers another.
    defects: Vec<Verdict>,
    /// The worst of its other verdicts.
    other: Option<Verdict>,
    /// How many scripts and cases can still find a defect in it.
    pending: usize,
    /// Whether none was scheduled.
    is_idle: bool,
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

impl Failure {
    /// The position of its finding among those with these properties and causes, and what that is to
    /// list. Without one, the first finding lists the check as undecided, so that it is not taken for
    /// a pass.
    fn place_among(&self, subjects: &[(PropertyId, Option<Cause>)]) -> (usize, FailedCheck) {
        let own = subjects.iter().position(|subject| *subject == (self.property, self.cause));
        let own = own.or_else(|| subjects.iter().position(|subject| subject.0 == self.property));
        own.map_or_else(
            || (0, FailedCheck::undecided(self.check.name.clone())),
            |position| (position, self.check.clone()),
        )
    }
}

impl Entry {
    fn applies(&self) -> bool {
        !self.defects.is_empty()
            || self.other.as_ref().is_none_or(|other| other.outcome != Outcome::NotApplicable)
    }
}

impl Tally {
    pub(super) const fn new(ignored: Vec<Trigger>) -> Self {
        Self { entries: BTreeMap::new(), ignored, failures: Vec::new(), obstacles: Vec::new() }
    }

    /// Selects `property`. `unmet` is the reason if it does not apply.
    pub(super) fn select(&mut self, property: PropertyId, unmet: Option<Code>) {
        let other = unmet.map(|it| Verdict::new(property, Outcome::NotApplicable, vec![it.into()]));
        self.entries.insert(property, Entry { other, ..Entry::default() });
    }

    /// Whether one of `properties` is selected and applies. A known defect does not end the search,
    /// because there may be one of another cause.
    pub(super) fn wants(&self, properties: &[PropertyId]) -> bool {
        properties.iter().filter_map(|property| self.entries.get(property)).any(Entry::applies)
    }

    /// Whether `defect` would add nothing to the findings of its property.
    pub(super) fn knows(&self, defect: &Verdict) -> bool {
        let Some(entry) = self.entries.get(&defect.property) else { return false };
        entry.defects.iter().any(|known| known.covers(defect, &self.ignored))
    }

    /// Counts a script or a case that can find a defect in these `properties` as pending.
    pub(super) fn add_pending(&mut self, properties: &[PropertyId]) {
        for property in properties {
            self.entries.entry(*property).and_modify(|entry| entry.pending += 1);
        }
    }

    pub(super) fn remove_pending(&mut self, properties: &[PropertyId]) {
        for property in properties {
            let entry = self.entries.entry(*property);
            entry.and_modify(|entry| entry.pending = entry.pending.saturating_sub(1));
        }
    }

    pub(super) fn played(&mut self, property: PropertyId) {
        self.entries.entry(property).and_modify(|it| it.cases += 1);
    }

    /// Keeps the properties that no pending work tests from passing. A precondition may still fail in
    /// one of them.
    pub(super) fn omit_idle(&mut self) {
        for entry in self.entries.values_mut() {
            entry.is_idle = entry.pending == 0;
        }
    }

    /// Enters how the check with this `name`, which is run for `property`, has `ended`.
    pub(super) fn enter(&mut self, name: &str, property: PropertyId, ended: Ended) {
        let is_blocked = ended.is_err();
        let verdicts = ended.unwrap_or_else(|obstacle| vec![obstacle]);
        if verdicts.iter().all(|verdict| verdict.outcome == Outcome::Pass) {
            self.entries.entry(property).and_modify(|entry| entry.passed += 1);
        }

        for verdict in verdicts {
            if verdict.outcome == Outcome::Pass {
                self.note(property, verdict.messages);
                continue;
            }

            self.record(&verdict);
            if !is_blocked || self.is_new_obstacle(&verdict) {
                let check = verdict.of_check(name.to_owned());
                self.failures.push(Failure {
                    property: verdict.property,
                    cause: verdict.cause,
                    check,
                });
            }
            if is_blocked || verdict.property == SURVIVES {
                self.skipped(property, &verdict);
                self.undecided(name, property);
            }
        }
    }

    /// Whether `obstacle` has blocked no check before. One check is enough to meet it again.
    fn is_new_obstacle(&mut self, obstacle: &Verdict) -> bool {
        let codes = obstacle.messages.iter().map(|message| message.code).collect_vec();
        let is_new = !self.obstacles.contains(&codes);
        self.obstacles.extend(is_new.then_some(codes));
        is_new
    }

    /// Records that the check with this `name` has shown nothing about `property`.
    pub(super) fn undecided(&mut self, name: &str, property: PropertyId) {
        let check = FailedCheck::undecided(name.to_owned());
        self.failures.push(Failure { property, cause: None, check });
    }

    /// Adds `notes` on what a pass of `property` does not cover.
    pub(super) fn note(&mut self, property: PropertyId, notes: Vec<Message>) {
        self.entries.entry(property).and_modify(|entry| entry.notes.extend(notes));
    }

    /// Records that something could not test `property`, because of `reason`.
    fn skipped(&mut self, property: PropertyId, reason: &Verdict) {
        self.entries.entry(property).and_modify(|entry| {
            entry.skipped += 1;
            entry.obstacle.get_or_insert_with(|| reason.clone());
        });
    }

    /// Keeps `verdict` unless what is known of its property covers it. Only a defect replaces
    /// "not applicable".
    pub(super) fn record(&mut self, verdict: &Verdict) {
        // The exit of a driver is reported even if its property is not selected.
        if verdict.property == SURVIVES {
            self.entries.entry(SURVIVES).or_default();
        }
        if self.knows(verdict) {
            return;
        }
        let Some(entry) = self.entries.get_mut(&verdict.property) else { return };

        if let Some(consequence) = verdict.consequence() {
            let property = verdict.property.name();
            tracing::info!(property, consequence = consequence.name(), "defect found");
            entry.defects.retain(|known| !verdict.covers(known, &self.ignored));
            entry.defects.push(verdict.clone());
            return;
        }

        let weight = |verdict: &Verdict| WEIGHTS.iter().position(|it| *it == verdict.outcome);
        if entry.applies() && Some(weight(verdict)) > entry.other.as_ref().map(weight) {
            entry.other = Some(verdict.clone());
        }
    }

    /// The findings of the lock `strategy`, except those that an interrupt has left open. Of the
    /// defects of a property, the worst comes first.
    pub(super) fn findings(&self, strategy: &str) -> Vec<Finding> {
        let mut findings = Vec::new();
        let mut subjects = Vec::new();
        for (property, entry) in &self.entries {
            let rank = |defect: &&Verdict| {
                defect.rating.map(|rating| (Reverse(rating.consequence), rating.trigger))
            };
            let mut verdicts = entry.defects.iter().sorted_by_key(rank).cloned().collect_vec();
            let is_tested = entry.pending == 0 && (!entry.is_idle || entry.other.is_some());
            if verdicts.is_empty() && (is_tested || !entry.applies()) {
                let other = entry.other.clone();
                verdicts.push(other.unwrap_or_else(|| self.without_defect(*property, entry)));
            }

            // The cases of a property are counted once.
            let mut cases = entry.cases.try_into().ok();
            for verdict in verdicts {
                subjects.push((verdict.property, verdict.cause));
                let mut finding = verdict.into_finding(strategy);
                finding.cases = cases.take();
                findings.push(finding);
            }
        }

        for failure in &self.failures {
            let (position, check) = failure.place_among(&subjects);
            if let Some(finding) = findings.get_mut(position) {
                finding.add_failed_check(check);
            }
        }
        findings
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
        if !self.entries.contains_key(&reason.property) {
            verdict.messages.extend_from_slice(&reason.messages);
            verdict.evidence.clone_from(&reason.evidence);
        }
        verdict
    }
}

#[cfg(test)]
mod tests {
    use results::audit::impact::Consequence::{Blocked, Unsafe};
    use results::audit::impact::Trigger::{Coincidence, FailedRequest, SlowRequest};
    use results::audit::impact::{Consequence, Rating};

    use super::*;

    const PROPERTY: PropertyId = PropertyId::ReleaseDelayed;

    /// The positions of those of `defects` that are reported.
    fn reported(ignored: &[Trigger], defects: &[(Cause, Consequence, Trigger)]) -> Vec<usize> {
        let mut tally = Tally::new(ignored.to_vec());
        tally.select(PROPERTY, None);
        for (index, &(cause, consequence, trigger)) in defects.iter().enumerate() {
            let mut verdict =
                Verdict::new(PROPERTY, Outcome::Defect, vec![Code::RequestLate.with([index])]);
            verdict.rating = Some(Rating { consequence, trigger });
            verdict.cause = Some(cause);
            tally.record(&verdict);
            assert!(tally.wants(&[PROPERTY]));
        }
        tally.findings("lock").iter().map(|it| it.messages[0].values[0].parse().unwrap()).collect()
    }

    #[test]
    fn a_defect_hides_only_those_of_its_cause_that_are_milder_and_rarer() {
        let owner = (Cause::SharedOwner, Unsafe, Coincidence);
        let two_steps = |consequence, trigger| (Cause::GetThenDel, consequence, trigger);

        assert_eq!(reported(&[], &[owner, two_steps(Unsafe, SlowRequest), owner]), [1, 0]);
        assert_eq!(
            reported(&[], &[two_steps(Blocked, Coincidence), two_steps(Unsafe, SlowRequest)]),
            [1]
        );
        assert_eq!(
            reported(&[], &[two_steps(Blocked, SlowRequest), two_steps(Unsafe, Coincidence)]),
            [1, 0]
        );
    }

    #[test]
    fn a_defect_with_an_ignored_trigger_hides_none_that_fails() {
        let defects = [SlowRequest, FailedRequest].map(|it| (Cause::GetThenDel, Unsafe, it));
        assert_eq!(reported(&[], &defects), [0]);
        assert_eq!(reported(&[SlowRequest], &defects), [0, 1]);
    }
}
