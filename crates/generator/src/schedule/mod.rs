//! The arrival schedule of open-loop load: one seeded sequence, distributed round-robin to the
//! application instances. A replay or a crowd has a list of arrivals instead, which is distributed
//! in the same way.

pub mod profile;
pub mod thinking;

use std::time::Duration;

use history::arrivals::visits::Visits;
use itertools::Either;
use profile::Profile;
use rand::SeedableRng;
use rand_distr::{Distribution, Exp1};
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::assignment::Assignment;
use crate::assignment::load::Arrivals;

/// One scheduled operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Arrival {
    /// Its index among the arrivals of all instances, from 0. This determines its lock key.
    pub number: u64,
    /// Its scheduled start, in nanoseconds after the start of the trial.
    pub due: u64,
}

/// The parameters of the arrival process, for all instances together.
#[derive(Debug, Clone, PartialEq)]
pub struct Rhythm {
    /// The rate over time, in operations per second.
    pub profile: Profile,
    /// The distribution of the gaps between arrivals.
    pub arrivals: Arrivals,
    /// The same seed gives the same schedule.
    pub seed: u64,
    /// The exclusive end of the schedule, in nanoseconds after the start.
    pub length: u64,
}

/// An instance's share of the schedule: the arrivals with `number % of == instance`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Share {
    /// Number of the instance, below `of`.
    pub instance: u32,
    /// How many instances there are.
    pub of: u32,
}

/// The arrivals of one instance, in order. Every instance generates the whole schedule and skips
/// the arrivals of the others, so no coordination is needed.
///
/// Arrivals are first generated at a rate of one per unit: at 0, 1, 2 and so on, or with
/// exponential gaps. The profile then maps units to time, which keeps both distributions exact when
/// the rate varies.
#[derive(Debug, Clone)]
pub struct Schedule {
    rhythm: Rhythm,
    share: Share,
    spread: Spread,
    /// The number of the next arrival, over all instances.
    next: u64,
}

/// The state of the distribution of arrivals.
#[derive(Debug, Clone)]
enum Spread {
    Uniform,
    Poisson {
        random: Box<Xoshiro256PlusPlus>,
        /// The sum of the gaps drawn so far, at a rate of one arrival per unit.
        passed: f64,
    },
}

/// One second in nanoseconds.
const SECOND: f64 = 1e9;

/// The number of operations scheduled in the first `length_ns` of the window; `None` for
/// closed-loop load. `visits` are the arrivals of a replay or a crowd.
pub fn due_within(assignment: &Assignment, visits: Option<&Visits>, length_ns: u64) -> Option<u64> {
    let end = assignment.warmup_ns.saturating_add(length_ns);
    let due = |instance| {
        let schedule = arrivals_of(assignment, visits, instance)?;
        let schedule = schedule.take_while(|arrival| arrival.due < end);
        Some(schedule.filter(|arrival| arrival.due >= assignment.warmup_ns).count() as u64)
    };
    assignment.instances.iter().map(|instance| due(*instance)).sum()
}

/// The arrivals of `instance`: its share of `visits` if the load has such a list, or else of the
/// schedule of `assignment`. `None` for closed-loop load.
pub(crate) fn arrivals_of<'a>(
    assignment: &Assignment,
    visits: Option<&'a Visits>,
    instance: u32,
) -> Option<impl Iterator<Item = Arrival> + use<'a>> {
    let Some(visits) = visits else {
        return Schedule::of(assignment, instance).map(Either::Left);
    };

    let warmup_ns = assignment.warmup_ns;
    let numbered = (0..).zip(visits.iter());
    let share = numbered.skip(instance as usize).step_by(assignment.clients.instances as usize);
    let arrivals =
        share.map(move |(number, visit)| Arrival { number, due: warmup_ns + visit.due_ns() });
    Some(Either::Right(arrivals))
}

impl Schedule {
    /// The schedule of `instance` under `assignment`; `None` for closed-loop load.
    pub fn of(assignment: &Assignment, instance: u32) -> Option<Self> {
        let Assignment { load, seed, warmup_ns, measure_ns, .. } = assignment;
        let legs = load.legs(Duration::from_nanos(*warmup_ns), Duration::from_nanos(*measure_ns));
        let rhythm = Rhythm {
            profile: Profile::of(&legs),
            arrivals: load.arrivals()?,
            seed: *seed,
            length: warmup_ns.saturating_add(*measure_ns),
        };
        Some(Self::new(rhythm, Share { instance, of: assignment.clients.instances }))
    }

    /// Creates the schedule of the instance that `share` selects.
    pub fn new(rhythm: Rhythm, share: Share) -> Self {
        let spread = match rhythm.arrivals {
            Arrivals::Uniform => Spread::Uniform,
            Arrivals::Poisson => Spread::Poisson {
                random: Box::new(Xoshiro256PlusPlus::seed_from_u64(rhythm.seed)),
                passed: 0.0,
            },
        };
        Self { rhythm, share, spread, next: 0 }
    }

    /// The scheduled start of arrival `number`, in nanoseconds. An `f64` represents nanoseconds
    /// exactly for over 100 days. Must be called with consecutive numbers.
    fn due(&mut self, number: u64) -> f64 {
        let units = match &mut self.spread {
            // Computed from the index, so that rounding errors do not accumulate.
            Spread::Uniform => number as f64,
            Spread::Poisson { random, passed } => {
                let gap: f64 = Exp1.sample(random);
                *passed += gap;
                *passed
            }
        };
        self.rhythm.profile.when(units) * SECOND
    }
}

impl Iterator for Schedule {
    type Item = Arrival;

    fn next(&mut self) -> Option<Arrival> {
        loop {
            let number = self.next;
            let due = self.due(number);
            if due >= self.rhythm.length as f64 {
                return None;
            }

            self.next += 1;
            if number % u64::from(self.share.of) == u64::from(self.share.instance) {
                #[allow(
                    clippy::cast_possible_truncation,
                    clippy::cast_sign_loss,
                    reason = "not negative, and below the length, which is a u64"
                )]
                return Some(Arrival { number, due: due as u64 });
            }
        }
    }
}

#[cfg(test)]
mod tests;
