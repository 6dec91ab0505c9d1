//! Injects the faults of a trial when they are due, side by side if there are several, and undoes what it did.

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
    /// Faults as `plan` says, in the window from its begin to its end; `seed` chooses the victims.
    pub fn new(plan: &[Fault], window: (Moment, Moment), seed: u64) -> Self {
        let threat = |(fault, number)| Threat::new(fault, window, seed.wrapping_add(number));
        Self { threats: plan.iter().zip(0..).filter_map(threat).collect() }
    }

    /// The same with only these `injections`: the index of a fault, and when it is due.
    pub(crate) fn only(mut self, injections: &[(usize, Moment)]) -> Self {
        for (index, threat) in self.threats.iter_mut().enumerate() {
            threat.reschedule(injections.iter().filter(|it| it.0 == index).map(|it| it.1));
        }
        self
    }

    /// When it wants to act next; after [`Nemesis::stop`] only as long as not everything is as before.
    pub fn next(&self) -> Option<Moment> {
        self.threats.iter().filter_map(Threat::next).min()
    }

    /// What is being done right now, for the eye.
    pub fn doing(&self) -> Option<String> {
        let doing: Vec<String> = self.threats.iter().filter_map(Threat::doing).collect();
        (!doing.is_empty()).then(|| doing.join(", "))
    }

    /// Does what is due.
    pub async fn act(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        agents.relay_rounds().await;
        for threat in &mut self.threats {
            threat.act(agents, testbed).await;
        }
    }

    /// Undoes what is under way, and begins nothing more. Waits for nothing.
    pub async fn stop(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        for threat in &mut self.threats {
            threat.stop(agents, testbed).await;
        }
    }

    /// What there is to tell, once it has stopped.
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
