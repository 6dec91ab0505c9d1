//! Acquisition rates before, during and after the faults of a trial.

use history::event::Nanos;
use history::injection::Injection;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::window::Window;
use crate::stats::intervals::union;

/// Acquisitions before, during and after faults.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Availability {
    /// Before the first fault took effect.
    pub before: Phase,
    /// While a fault was active. Instantaneous faults add no time.
    pub during: Phase,
    /// After the first fault, excluding the time in which a later fault was active.
    pub after: Phase,
}

/// Acquisitions in one phase of the measured windows.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Phase {
    /// Acquisitions.
    pub grants: u64,
    /// Duration of the phase over all trials, in nanoseconds.
    pub ns: u64,
}

impl Phase {
    /// Acquisitions per second; `None` if the phase has zero length.
    pub fn rate(self) -> Option<f64> {
        (self.ns > 0).then(|| self.grants as f64 / (self.ns as f64 / 1e9))
    }

    #[must_use]
    pub const fn plus(self, other: Self) -> Self {
        Self {
            grants: self.grants.saturating_add(other.grants),
            ns: self.ns.saturating_add(other.ns),
        }
    }
}

impl Availability {
    /// The sum over trials; `None` if no fault took effect in any.
    pub(crate) fn sum(trials: impl Iterator<Item = Self>) -> Option<Self> {
        trials.reduce(|sum, trial| Self {
            before: sum.before.plus(trial.before),
            during: sum.during.plus(trial.during),
            after: sum.after.plus(trial.after),
        })
    }
}

/// Counts acquisitions by the phase in which they happened.
#[derive(Debug)]
pub(crate) struct Phases {
    /// Sorted, disjoint intervals of the window in which a fault was active.
    faults: Vec<(Nanos, Nanos)>,
    counts: Availability,
}

impl Phases {
    /// The phases of a trial; `None` if no fault took effect within its window.
    pub(crate) fn of(injections: &[Injection], window: Window<'_>) -> Option<Self> {
        let mut active: Vec<(Nanos, Nanos)> =
            injections.iter().filter_map(Injection::active_interval).collect();
        active.retain(|(from, _)| window.holds(*from));
        active.sort_unstable();
        let (first, _) = *active.first()?;

        let clipped = active.into_iter().map(|(from, to)| (from, to.min(window.end)));
        let faults: Vec<(Nanos, Nanos)> = union(clipped).collect();

        let before = first - window.start;
        let during = faults.iter().map(|(from, to)| to - from).sum();
        let phase = |ns| Phase { grants: 0, ns };
        let counts = Availability {
            before: phase(before),
            during: phase(during),
            after: phase(window.length().saturating_sub(before).saturating_sub(during)),
        };
        Some(Self { faults, counts })
    }

    /// Counts an acquisition at `at`, which must be within the window.
    pub(crate) fn count(&mut self, at: Nanos) {
        let next = self.faults.partition_point(|(from, _)| *from <= at);
        let phase = match next.checked_sub(1).map(|last| self.faults[last]) {
            None => &mut self.counts.before,
            Some((_, to)) if at < to => &mut self.counts.during,
            Some(_) => &mut self.counts.after,
        };
        phase.grants += 1;
    }

    pub(crate) const fn finish(&self) -> Availability {
        self.counts
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW: Window<'_> = Window::new(100, 1_100);

    fn injection(begun: Option<Nanos>, ended: Option<Nanos>) -> Injection {
        Injection {
            fault: "pause-server".into(),
            target: "redis".into(),
            planned: 0,
            begun,
            ended,
            workers: None,
            proof: begun.map(|_| "it stood still".into()),
            unproved: None,
            at_point: false,
            missed: None,
            away: false,
            back: None,
            degraded: None,
            cut: None,
        }
    }

    fn counted(injections: &[Injection], grants: &[Nanos]) -> Option<Availability> {
        let mut phases = Phases::of(injections, WINDOW)?;
        for at in grants {
            phases.count(*at);
        }
        Some(phases.finish())
    }

    fn phases(before: (u64, u64), during: (u64, u64), after: (u64, u64)) -> Availability {
        let phase = |(grants, ns)| Phase { grants, ns };
        Availability { before: phase(before), during: phase(during), after: phase(after) }
    }

    #[test]
    fn acquisitions_count_in_their_phase() {
        let pause = injection(Some(300), Some(500));
        let found = counted(&[pause], &[100, 299, 300, 499, 500, 1_099]);
        assert_eq!(found, Some(phases((2, 200), (2, 200), (2, 600))));
    }

    #[test]
    fn overlapping_faults_merge_and_disjoint_ones_do_not() {
        let faults = [(700, 800), (300, 500), (400, 600)];
        let faults = faults.map(|(from, to)| injection(Some(from), Some(to)));
        let found = counted(&faults, &[350, 550, 650, 750, 900]);
        assert_eq!(found, Some(phases((0, 200), (3, 400), (2, 400))));
    }

    #[test]
    fn long_fault_is_clipped_and_instant_fault_takes_no_time() {
        let found = counted(&[injection(Some(600), Some(5_000))], &[600]);
        assert_eq!(found, Some(phases((0, 500), (1, 500), (0, 0))));
        let found = counted(&[injection(Some(600), None)], &[600]).expect("it had its effect");
        assert_eq!(found, phases((0, 500), (0, 0), (1, 500)));
        assert_eq!((found.during.rate(), found.after.rate()), (None, Some(2e6)));
    }

    #[test]
    fn no_phases_without_a_fault_in_the_window() {
        assert_eq!(counted(&[], &[]), None);
        assert_eq!(counted(&[injection(None, Some(400))], &[]), None);
        assert_eq!(counted(&[injection(Some(50), Some(90))], &[]), None);
    }
}
