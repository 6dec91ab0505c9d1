//! An agent that stands still at a named point, for just as long as it takes to do something to its servers.

use anyhow::Result;
use nix::sys::signal::Signal;
use workloads::session::trap::Snap;

use crate::faults::fault::{Hit, Scene};
use crate::os::process::Process;
use crate::plan;

/// Waits for the first client that reaches the point of its fault. Without a point, it chooses an agent at once.
#[derive(Debug)]
pub struct Ambush {
    point: Option<String>,
    victim: Option<(usize, Process)>,
    /// Whether the agent is stopped even without a point.
    always_stops: bool,
    /// Whether all agents race to the point.
    racing: bool,
    hit: Option<Hit>,
}

impl Ambush {
    /// As `fault` says; nobody is waited for yet.
    pub fn of(fault: &plan::Fault) -> Self {
        Self {
            point: fault.point.clone(),
            victim: None,
            always_stops: false,
            racing: false,
            hit: None,
        }
    }

    /// The same, but without a point the agent is stopped wherever it is.
    pub(crate) fn stopping(fault: &plan::Fault) -> Self {
        Self { always_stops: true, ..Self::of(fault) }
    }

    const fn stops(&self) -> bool {
        self.always_stops || self.point.is_some()
    }

    /// Starts to wait, and returns whom it has hit so far.
    pub(crate) async fn arm(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.hit = None;
        let Some(point) = &self.point else {
            let (number, _) = self.lay(scene).await?;
            return Ok(Hit::agent(scene.agents, number));
        };
        self.racing = true;
        scene.agents.start_race(point).await?;
        Ok(Hit::nobody())
    }

    /// The number and process of the agent, once the moment has come.
    pub(crate) fn caught(&mut self, scene: &mut Scene<'_>) -> Option<(usize, Process)> {
        if self.racing && self.victim.is_none() {
            self.victim = scene.agents.winner();
            self.hit = self.victim.map(|(number, _)| Hit::agent(scene.agents, number));
        }
        self.victim.filter(|_| self.racing || self.has_come())
    }

    /// The agent that reached the point.
    pub(crate) fn hit(&self) -> Option<Hit> {
        self.hit.clone()
    }

    pub(crate) const fn is_racing(&self) -> bool {
        self.racing
    }

    /// Chooses one agent at random and sets the trap for it alone; its number and its process.
    ///
    /// # Errors
    ///
    /// When no agent is left.
    pub async fn lay(&mut self, scene: &mut Scene<'_>) -> Result<(usize, Process)> {
        let victim = scene.agents.one_of_them(scene.random)?;
        self.victim = Some(victim);
        if let Some(point) = &self.point {
            scene.agents.set_trap(victim.0, point, Snap::Stop).await?;
        } else if self.always_stops {
            victim.1.signal(Signal::SIGSTOP)?;
        }
        Ok(victim)
    }

    /// Whether the moment has come.
    pub fn has_come(&self) -> bool {
        let still = |(_, process): (_, Process)| process.complete_stop();
        !self.stops() || self.victim.is_some_and(still)
    }

    /// Lets the agent go on, and waits for nobody any more. Harmless when there is nobody.
    pub async fn lift(&mut self, scene: &mut Scene<'_>) {
        let victim = self.victim.take();
        if std::mem::take(&mut self.racing) {
            return scene.agents.end_race().await;
        }
        let Some((number, process)) = victim else { return };
        if self.stops() {
            // It reads this once it goes on, or at once if nobody came to the point.
            scene.agents.remove_trap(number).await;
            // One that is gone meanwhile needs nothing.
            let _ = process.signal(Signal::SIGCONT);
        }
    }
}
