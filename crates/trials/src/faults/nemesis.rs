//! Injects and heals the faults of a trial on schedule. Faults with different targets can be
//! active at once. Those with the same target take turns, even if one of them runs late.

use std::time::Duration;

use agents::agent::pool::Agents;
use itertools::Itertools;
use plan::Fault;
use strategies::clock::Moment;

use crate::faults::injector::{Account, Injector};
use crate::faults::schedule::{Scheduled, shared_target};
use crate::testbed::Testbed;

/// The faults of one trial.
pub struct Nemesis {
    injectors: Vec<Injector>,
    /// For each injector, the indices of the others that share a target with it.
    rivals: Vec<Vec<usize>>,
    /// Whether injections may start.
    is_armed: bool,
}

impl Nemesis {
    /// Performs the injections of `schedule` within `window` (start, end). `seed` determines the
    /// targets.
    pub(crate) fn new(
        schedule: impl Iterator<Item = Scheduled>,
        plan: &[Fault],
        window: (Moment, Moment),
        seed: u64,
    ) -> Self {
        let (start, _) = window;
        let mut due_by_fault = schedule.map(|it| (it.fault, start + it.at())).into_group_map();
        let injectors = plan.iter().enumerate().filter_map(|(index, fault)| {
            let due = due_by_fault.remove(&index).unwrap_or_default();
            Injector::new(due, fault, window, seed.wrapping_add(index as u64))
        });
        let injectors = injectors.collect_vec();

        let rivals = injectors.iter().enumerate().map(|(index, injector)| {
            let shares = |other: &Injector| shared_target(injector.plan(), other.plan()).is_some();
            injectors.iter().positions(shares).filter(|other| *other != index).collect()
        });
        Self { rivals: rivals.collect(), injectors, is_armed: true }
    }

    /// Starts no injection until [`Nemesis::arm`].
    pub(crate) const fn disarm(&mut self) {
        self.is_armed = false;
    }

    /// Lets injections start, each later than scheduled by `delay`. Does nothing if the nemesis is
    /// already armed.
    pub(crate) fn arm(&mut self, delay: Duration) {
        if !self.is_armed {
            self.is_armed = true;
            self.injectors.iter_mut().for_each(|injector| injector.postpone(delay));
        }
    }

    /// Whether every injection is over, and its target has recovered.
    pub(crate) fn is_done(&self) -> bool {
        self.injectors.iter().all(|injector| injector.next().is_none())
    }

    /// Whether injector `index` must not start its next injection yet, because the nemesis is
    /// disarmed, or because a fault with the same target is active, recovering or due earlier.
    fn must_wait(&self, index: usize) -> bool {
        if !self.is_armed {
            return true;
        }

        let injector = &self.injectors[index];
        let goes_first = |other: &usize| {
            let rival = &self.injectors[*other];
            rival.is_active() || rival.first_due().is_some_and(|it| Some(it) < injector.first_due())
        };
        !injector.is_active() && self.rivals[index].iter().any(goes_first)
    }

    /// When to call [`Nemesis::act`] next. After [`Nemesis::stop`], `None` once all targets have
    /// recovered.
    pub(crate) fn next(&self) -> Option<Moment> {
        let ready = self.injectors.iter().enumerate().filter(|(index, _)| !self.must_wait(*index));
        ready.filter_map(|(_, injector)| injector.next()).min()
    }

    /// Describes the current injections, for the progress display.
    pub(crate) fn doing(&self) -> Option<String> {
        let doing: Vec<String> = self.injectors.iter().filter_map(Injector::doing).collect();
        (!doing.is_empty()).then(|| doing.join(", "))
    }

    /// Performs the steps that are due.
    pub(crate) async fn act(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        agents.relay_rounds().await;
        for index in 0..self.injectors.len() {
            if !self.must_wait(index) {
                self.injectors[index].act(agents, testbed).await;
            }
        }
    }

    /// Heals the current injections and cancels the remaining ones. Does not wait for recovery.
    pub(crate) async fn stop(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        for injector in &mut self.injectors {
            injector.stop(agents, testbed).await;
        }
    }

    /// Returns the record of all injections. Call it after [`Nemesis::stop`].
    pub(crate) fn account(self) -> Account {
        let mut whole = Account::default();
        for account in self.injectors.into_iter().map(Injector::account) {
            whole.injections.extend(account.injections);
            whole.broken = whole.broken.or(account.broken);
        }
        whole.injections.sort_by_key(|injection| injection.planned);
        whole
    }
}
