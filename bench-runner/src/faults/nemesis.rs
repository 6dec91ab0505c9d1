//! Injects and heals the faults of a trial on schedule. Several faults can be active at once.

use strategies::clock::Moment;

use crate::agent::pool::Agents;
use crate::faults::injector::{Account, Injector};
use crate::plan::Fault;
use crate::testbed::Testbed;

/// The faults of one trial.
pub struct Nemesis {
    injectors: Vec<Injector>,
}

impl Nemesis {
    /// Schedules the faults of `plan` within `window` (start, end). `seed` determines the targets.
    pub fn new(plan: &[Fault], window: (Moment, Moment), seed: u64) -> Self {
        let injector = |(fault, number)| Injector::new(fault, window, seed.wrapping_add(number));
        Self { injectors: plan.iter().zip(0..).filter_map(injector).collect() }
    }

    /// Replaces the schedule with `injections`, each the index of a fault and a start time.
    pub(crate) fn only(mut self, injections: &[(usize, Moment)]) -> Self {
        for (index, injector) in self.injectors.iter_mut().enumerate() {
            injector.reschedule(injections.iter().filter(|it| it.0 == index).map(|it| it.1));
        }
        self
    }

    /// When to call [`Nemesis::act`] next. After [`Nemesis::stop`], `None` once all targets have
    /// recovered.
    pub fn next(&self) -> Option<Moment> {
        self.injectors.iter().filter_map(Injector::next).min()
    }

    /// Describes the current injections, for the progress display.
    pub fn doing(&self) -> Option<String> {
        let doing: Vec<String> = self.injectors.iter().filter_map(Injector::doing).collect();
        (!doing.is_empty()).then(|| doing.join(", "))
    }

    /// Performs the steps that are due.
    pub async fn act(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        agents.relay_rounds().await;
        for injector in &mut self.injectors {
            injector.act(agents, testbed).await;
        }
    }

    /// Heals the current injections and cancels the remaining ones. Does not wait for recovery.
    pub async fn stop(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        for injector in &mut self.injectors {
            injector.stop(agents, testbed).await;
        }
    }

    /// Returns the record of all injections. Call it after [`Nemesis::stop`].
    pub fn account(self) -> Account {
        let mut whole = Account::default();
        for account in self.injectors.into_iter().map(Injector::account) {
            whole.injections.extend(account.injections);
            whole.broken = whole.broken.or(account.broken);
        }
        whole.injections.sort_by_key(|injection| injection.planned);
        whole
    }
}
