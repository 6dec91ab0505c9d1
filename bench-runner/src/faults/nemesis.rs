//! Injects and heals the faults of a trial on schedule. Several faults can be active at once.

use strategies::clock::Moment;

use crate::agent::pool::Agents;
use crate::faults::injector::{Account, Threat};
use crate::plan::Fault;
use crate::testbed::Testbed;

/// The faults of one trial.
pub struct Nemesis {
    threats: Vec<Threat>,
}

impl Nemesis {
    /// Schedules the faults of `plan` within `window` (start, end). `seed` determines the targets.
    pub fn new(plan: &[Fault], window: (Moment, Moment), seed: u64) -> Self {
        let threat = |(fault, number)| Threat::new(fault, window, seed.wrapping_add(number));
        Self { threats: plan.iter().zip(0..).filter_map(threat).collect() }
    }

    /// Replaces the schedule with `injections`, each the index of a fault and a start time.
    pub(crate) fn only(mut self, injections: &[(usize, Moment)]) -> Self {
        for (index, threat) in self.threats.iter_mut().enumerate() {
            threat.reschedule(injections.iter().filter(|it| it.0 == index).map(|it| it.1));
        }
        self
    }

    /// When to call [`Nemesis::act`] next. After [`Nemesis::stop`], `None` once all targets have
    /// recovered.
    pub fn next(&self) -> Option<Moment> {
        self.threats.iter().filter_map(Threat::next).min()
    }

    /// Describes the current injections, for the progress display.
    pub fn doing(&self) -> Option<String> {
        let doing: Vec<String> = self.threats.iter().filter_map(Threat::doing).collect();
        (!doing.is_empty()).then(|| doing.join(", "))
    }

    /// Performs the steps that are due.
    pub async fn act(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        agents.relay_rounds().await;
        for threat in &mut self.threats {
            threat.act(agents, testbed).await;
        }
    }

    /// Heals the current injections and cancels the remaining ones. Does not wait for recovery.
    pub async fn stop(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        for threat in &mut self.threats {
            threat.stop(agents, testbed).await;
        }
    }

    /// Returns the record of all injections. Call it after [`Nemesis::stop`].
    pub fn account(self) -> Account {
        let mut whole = Account::default();
        for account in self.threats.into_iter().map(Threat::account) {
            whole.injections.extend(account.injections);
            whole.broken = whole.broken.or(account.broken);
        }
        whole.injections.sort_by_key(|injection| injection.planned);
        whole
    }
}
