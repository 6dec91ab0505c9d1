//! An agent that stands still at a named point, for just as long as it takes to do something to its servers.

use anyhow::Result;
use nix::sys::signal::Signal;
use workloads::session::trap::Snap;

use crate::faults::fault::Scene;
use crate::os::process::Process;
use crate::plan;

/// Waits for a caller of one agent, if its fault has a point; if it has none, the moment has come at once.
#[derive(Debug)]
pub struct Ambush {
    point: Option<String>,
    victim: Option<(usize, Process)>,
    /// Whether the agent is stopped even without a point.
    always_stops: bool,
}

impl Ambush {
    /// As `fault` says; nobody is waited for yet.
    pub fn of(fault: &plan::Fault) -> Self {
        Self { point: fault.point.clone(), victim: None, always_stops: false }
    }

    /// The same, but without a point the agent is stopped wherever it is.
    pub(crate) fn stopping(fault: &plan::Fault) -> Self {
        Self { always_stops: true, ..Self::of(fault) }
    }

    const fn stops(&self) -> bool {
        self.always_stops || self.point.is_some()
    }

    /// Chooses an agent and sets the trap; its number and its process.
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
        let Some((number, process)) = self.victim.take() else { return };
        if self.stops() {
            // It reads this once it goes on, or at once if nobody came to the point.
            scene.agents.remove_trap(number).await;
            // One that is gone meanwhile needs nothing.
            let _ = process.signal(Signal::SIGCONT);
        }
    }
}
