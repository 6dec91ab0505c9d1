//! Counts the requests of a captured service by the family of their first lock.

use history::trial::TrialFacts;

use crate::analysis::assemble::Closed;
use crate::analysis::window::Window;
use crate::metrics::over_time::families::{Families, FamilyRequests};

/// Accumulates the [`Families`] of a trial.
pub(crate) struct FamilyTally<'a> {
    facts: &'a TrialFacts,
    window: Window<'a>,
    families: Families,
}

impl<'a> FamilyTally<'a> {
    pub(crate) fn new(facts: &'a TrialFacts, window: Window<'a>) -> Self {
        Self { facts, window, families: Families::default() }
    }

    #[inline]
    pub(crate) fn count(&mut self, Closed { operation, spent, family, .. }: &Closed) {
        let Some((family, slo)) = family.zip(self.facts.slo_response_ns) else { return };
        if self.window.counts(operation.intended, operation.last_seen(), self.facts.open_load) {
            let response = operation.finished.saturating_sub(operation.intended);
            let response = operation.was_served(false).then_some(response);
            let work = spent.work.saturating_add(spent.outside_work);
            let is_late = !operation.met_slo(slo, false);
            self.families.add_to(family.into(), FamilyRequests::one(is_late, response, work, slo));
        }
    }

    pub(super) fn finish(self) -> Option<Families> {
        Some(self.families).filter(|it| !it.is_trivial())
    }
}
