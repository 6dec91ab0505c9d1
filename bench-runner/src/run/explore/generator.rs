//! Draws random candidates. They depend only on the seed and the lock, not on any result.

use std::collections::VecDeque;

use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::Xoshiro256PlusPlus;
use servers::backends::capability::Capability;
use trials::faults::fault::{FaultOption, NODES, Takes, Target, WHICH};
use trials::faults::network::link_fault::LINK;

use crate::run::explore::candidate::{Candidate, Injection, START};
use crate::run::explore::space::{Choice, Space};

/// The injections of a schedule. Reduction tries every subset of them.
const INJECTIONS: usize = 4;

/// How often a load or an injection is drawn again if the planner rejects it.
const ATTEMPTS: usize = 12;

pub(super) struct Generator<'a> {
    space: &'a Space,
    random: Xoshiro256PlusPlus,
    /// The choices left in this round. Each round has every choice, so that none is neglected.
    round: VecDeque<&'a Choice>,
}

impl<'a> Generator<'a> {
    pub(super) fn new(space: &'a Space, seed: u64) -> Self {
        Self { space, random: Xoshiro256PlusPlus::seed_from_u64(seed), round: VecDeque::new() }
    }

    /// The next candidate, which the planner accepts.
    pub(super) fn draw(&mut self) -> Candidate {
        let mut candidate = self.accepted(Self::load).unwrap_or_else(|| self.space.plain());
        for _ in 0..INJECTIONS {
            if self.round.is_empty() {
                let choices = self.space.choices.iter();
                self.round.extend(choices.flat_map(|it| std::iter::repeat_n(it, it.weight)));
                self.round.make_contiguous().shuffle(&mut self.random);
            }
            let Some(choice) = self.round.pop_front() else { break };
            let longer = self.accepted(|it| {
                let mut longer = candidate.clone();
                longer.injections.push(it.injection(choice, &candidate));
                longer
            });
            candidate = longer.unwrap_or(candidate);
        }
        candidate
    }

    /// Repeats `draw` until the planner accepts its candidate; `None` if it rejects every attempt.
    fn accepted(&mut self, mut draw: impl FnMut(&mut Self) -> Candidate) -> Option<Candidate> {
        let space = self.space;
        (0..ATTEMPTS).map(|_| draw(self)).find(|it| space.plan(it).is_some())
    }

    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.random.random_range(0..values.len())]
    }

    /// Draws a load without injections.
    fn load(&mut self) -> Candidate {
        // Servers enforce a minimum for sessions.
        let sessions = self.space.has(Capability::Sessions);
        let lease = if sessions { 2000 } else { self.pick(&[300, 500, 1000]) };
        let renewed = self.random.random_bool(0.4);
        let longest = if renewed && !sessions { lease * 3 / 2 } else { lease / 4 };
        Candidate {
            seed: self.random.random(),
            lease,
            renewed,
            timeout: self.pick(&[lease / 4, lease, lease * 2]),
            hold: self.pick(&[lease / 20, lease / 8, longest]),
            injections: Vec::new(),
        }
    }

    /// An injection that follows those of `before`, or begins during the last one.
    fn injection(&mut self, choice: &Choice, before: &Candidate) -> Injection {
        let Choice { entry, .. } = choice;
        let lease = before.lease;
        let end = before.end();
        let at = match before.injections.last() {
            None => START,
            Some(last) if self.random.random_bool(0.3) => self.random.random_range(last.at..=end),
            Some(_) => end + self.random.random_range(50..=50 + lease / 2),
        };

        // Clients have timeouts of their own, for replies and for replicas, whatever the lease.
        let lasts = if entry.target == Target::Replicas || self.random.random_bool(0.1) {
            self.random.random_range(1500..=3500)
        } else {
            self.length(lease)
        };

        let mut options = choice.options.clone();
        for option in entry.options {
            let fixed = [LINK.name, WHICH.name].contains(&option.name)
                || (option.name == NODES.name && !choice.several_servers)
                || options.iter().any(|(name, _)| *name == option.name);
            if !fixed && let Some(value) = self.value(option, lease) {
                options.push((option.name, value));
            }
        }

        Injection { fault: entry.name, at, lasts: entry.lasts.map(|_| lasts), options }
    }

    /// A duration that is usually longer than the lease.
    fn length(&mut self, lease: u64) -> u64 {
        lease * self.pick(&[4, 13, 14, 15, 16, 18]) / 10
    }

    /// A value for `option`, or `None` for its default.
    fn value(&mut self, option: &FaultOption, lease: u64) -> Option<String> {
        match option.takes {
            Takes::Word(words) if self.random.random_bool(0.6) => {
                Some(self.pick(words)).filter(|it| *it != option.default).map(str::to_owned)
            }
            Takes::Length if option.default.ends_with("lease") => {
                Some(format!("{}ms", self.length(lease)))
            }
            _ => None,
        }
    }
}
