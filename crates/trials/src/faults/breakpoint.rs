//! Pauses an agent (a load process) at an injection point, only for as long as it takes to inject a
//! fault. An injection point is a named step of an operation, such as `after-setnx`.
//!
//! An application has one point, `before-write`, at which the proxy behind an instance holds back
//! its write. The instance is paused together with its agent.

use anyhow::Result;
use applications::wire::Target;
use nix::sys::signal::Signal;
use proxy::tap::Effect;
use system::process::Process;
use workloads::session::trap::Snap;

use crate::faults::fault::{Hit, Scene};

/// A breakpoint: waits for the first client to reach the fault's injection point. Without a point,
/// it picks an agent immediately.
#[derive(Debug)]
pub(crate) struct Breakpoint {
    point: Option<String>,
    victim: Option<(usize, Process)>,
    /// Whether the agent is paused even without a point.
    always_stops: bool,
    /// Whether the breakpoint is set in all agents. The first agent to reach it becomes the target.
    racing: bool,
    /// Whether an agent was caught since the injection began.
    has_caught: bool,
    hit: Option<Hit>,
}

impl Breakpoint {
    /// Creates an unarmed breakpoint at the injection point of `fault`.
    pub(crate) fn of(fault: &plan::Fault) -> Self {
        Self {
            point: fault.point.clone(),
            victim: None,
            always_stops: false,
            racing: false,
            has_caught: false,
            hit: None,
        }
    }

    /// Like [`Breakpoint::of`], but without a point the agent is paused wherever it is.
    pub(crate) fn stopping(fault: &plan::Fault) -> Self {
        Self { always_stops: true, ..Self::of(fault) }
    }

    const fn stops(&self) -> bool {
        self.always_stops || self.point.is_some()
    }

    /// Arms the breakpoint. Returns the target, which is empty until a client reaches the point.
    pub(crate) async fn arm(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.hit = None;
        self.has_caught = false;
        let Some(point) = &self.point else {
            let (number, _) = self.lay(scene).await?;
            return Ok(Hit::agent(scene.agents, number));
        };

        self.racing = true;
        match scene.testbed.application() {
            Ok(running) => {
                running.launch.wire.set_trap(None, Target::Critical, Effect::HoldRequest);
            }
            Err(_) => scene.agents.start_race(point).await?,
        }
        Ok(Hit::pending())
    }

    /// Arms the breakpoint again after it was lifted without effect. Without a point, the target is
    /// still `victim`.
    pub(crate) async fn rearm(
        &mut self,
        scene: &mut Scene<'_>,
        victim: (usize, Process),
    ) -> Result<()> {
        if self.point.is_some() {
            return self.arm(scene).await.map(drop);
        }
        self.pause(victim);
        Ok(())
    }

    /// The number and process of the target agent, once the fault can be injected.
    pub(crate) fn caught(&mut self, scene: &mut Scene<'_>) -> Option<(usize, Process)> {
        if self.racing && self.victim.is_none() {
            self.victim = match scene.testbed.application() {
                Ok(running) => {
                    let caught = running.launch.wire.caught();
                    caught.first().and_then(|instance| scene.agents.declare_winner(*instance))
                }
                Err(_) => scene.agents.winner(),
            };
            self.hit = self.victim.map(|(number, _)| Hit::agent(scene.agents, number));
        }

        // The winner of a race is already paused.
        let victim = self.victim?;
        if !self.racing && !self.has_come() {
            return None;
        }
        self.has_caught = true;
        Some(victim)
    }

    /// Whether no agent has been paused yet. An agent that is exiting never becomes paused.
    pub(crate) fn is_waiting(&self) -> bool {
        !self.has_caught && !self.has_come()
    }

    /// The target of the injection, once a client has reached the point.
    pub(crate) fn hit(&self) -> Option<Hit> {
        self.hit.clone()
    }

    pub(crate) const fn is_racing(&self) -> bool {
        self.racing
    }

    /// Picks a random agent and sets the breakpoint in that agent only. Returns its number and
    /// process, or fails if no agent is left.
    pub(crate) async fn lay(&mut self, scene: &mut Scene<'_>) -> Result<(usize, Process)> {
        let victim = scene.agents.one_of_them(scene.random)?;
        self.victim = Some(victim);
        if let Some(point) = &self.point {
            let (number, _) = victim;
            scene.agents.set_trap(number, point, Snap::Stop).await?;
        } else if self.always_stops {
            self.pause(victim);
        }
        Ok(victim)
    }

    /// Makes `victim` the target and pauses it. An agent that has finished its load cannot be
    /// paused, and is never caught.
    fn pause(&mut self, victim: (usize, Process)) {
        let (_, process) = victim;
        self.victim = process.signal(Signal::SIGSTOP).is_ok().then_some(victim);
    }

    /// Whether the target agent is paused, or does not need to be.
    pub(crate) fn has_come(&self) -> bool {
        let still = |(_, process): (_, Process)| process.complete_stop();
        !self.stops() || self.victim.is_some_and(still)
    }

    /// Removes the breakpoint and resumes the agent. Does nothing if it is not armed.
    pub(crate) async fn lift(&mut self, scene: &mut Scene<'_>) {
        let victim = self.victim.take();
        if std::mem::take(&mut self.racing) {
            if let Ok(running) = scene.testbed.application() {
                running.release();
            }
            return scene.agents.end_race().await;
        }

        let Some((number, process)) = victim else { return };
        if self.stops() {
            // A paused agent reads this command when it resumes.
            scene.agents.remove_trap(number).await;
            // The agent may have exited in the meantime.
            let _ = process.signal(Signal::SIGCONT);
        }
    }
}
