//! Commands that coordinate a fault, or the end of a window, across all agents.
//!
//! In a *race*, every agent sets a breakpoint at an injection point (a named step of an operation),
//! and the first client to reach it pauses its agent. In a *round*, each agent's contender (an
//! extra client) tries to acquire the locks in use, to reveal any that the fault has freed.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, Result};
use history::instruments::responses::Responses;
use nix::sys::signal::Signal;
use strategies::clock::Moment;
use system::process::Process;
use text::message::text;
use tokio::time::sleep;
use workloads::session::trap::claim_of;

use super::Agents;
use crate::agent::protocol::{Keys, Order};
use crate::agent::relay::{Relay, Standing};

/// How long an agent may take to pause itself after one of its clients has won the race.
const STOPS_WITHIN: Duration = Duration::from_secs(2);

impl Agents {
    /// Connects the pool to the other processes of a distributed trial.
    #[must_use]
    pub fn with_relay(self, relay: Relay) -> Self {
        Self { relay: Some(relay), ..self }
    }

    /// Starts a round on `keys` in every agent, except the one whose worker ranges equal `spared`.
    pub async fn contend(&mut self, keys: Keys, spared: &[(u32, u32)]) {
        if let Some(relay) = &self.relay {
            relay.request_round(keys);
        }
        self.cue(&Order::Contend(keys), spared).await;
    }

    /// Starts a round in the local agents if another host or the controller has requested one.
    pub async fn relay_rounds(&mut self) {
        let Some(rounds) = self.relay.as_ref().map(|it| it.inbox().rounds) else { return };
        let forwarded = std::mem::replace(&mut self.forwarded_rounds, rounds);
        let is_requested = |keys: &Keys| rounds[*keys as usize] > forwarded[*keys as usize];

        let widest_first = [Keys::Awaited, Keys::Held];
        if let Some(keys) = widest_first.into_iter().find(is_requested) {
            self.cue(&Order::Contend(keys), &[]).await;
        }
    }

    /// Adds the counts of these agents to `own`, shares the result with the other processes of the
    /// trial, and returns the standing of all processes together.
    pub fn standing(&self, own: Standing) -> Standing {
        let served = self.all.iter().map(|agent| agent.served).sum();
        let idle = self.all.iter().filter(|agent| agent.has_answered || agent.ended.is_some());
        let answered = idle.map(|agent| agent.assignment.instances.len()).sum::<usize>();
        let answered = u32::try_from(answered).unwrap_or(u32::MAX);

        let local = Standing { has_acquired: self.progress().granted > 0, served, answered, ..own };
        match &self.relay {
            Some(relay) => local.and(relay.share(local)),
            None => local,
        }
    }

    /// The responses of the load so far. A load host also passes them on to the controller, which
    /// has no agents and gets those of all hosts.
    pub fn share_responses(&self) -> Responses {
        let local = Responses::sum(self.all.iter().map(|agent| &agent.responses));
        match &self.relay {
            Some(relay) if self.all.is_empty() => return relay.responses(),
            Some(relay) => relay.set_responses(local.clone()),
            None => {}
        }
        local
    }

    /// Ends the window now, here and on all hosts. Operations in flight may finish, but neither
    /// queued ones nor retries start.
    pub async fn stop_load(&mut self) {
        if let Some(relay) = &self.relay {
            relay.stop_load();
        }
        self.stop().await;
        self.cue(&Order::EndWindow, &[]).await;
    }

    /// Whether the controller has called [`Agents::stop_load`] in a distributed trial.
    pub fn is_load_stopped(&self) -> bool {
        self.relay.as_ref().is_some_and(Relay::is_load_stopped)
    }

    /// Whether every agent that still runs has completed `step` of sliced load.
    pub fn have_completed(&self, step: u64) -> bool {
        self.all.iter().all(|agent| agent.completed >= step || agent.ended.is_some())
    }

    /// Sends `cue` to every agent, except the one whose worker ranges equal `spared`.
    pub async fn cue(&mut self, cue: &Order, spared: &[(u32, u32)]) {
        for agent in self.all.iter_mut().filter(|it| !it.kill_scheduled && it.workers != spared) {
            // An agent that has exited is reported elsewhere.
            let _ = agent.tell(cue).await;
        }
    }

    /// Resets the race for the next injection, and increments its number (the turn).
    pub const fn next_turn(&mut self) {
        self.race.turn += 1;
        self.race.won = false;
    }

    /// Starts a race: the first client to reach `point` pauses its agent.
    pub async fn start_race(&mut self, point: &str) -> Result<()> {
        let first_agent = self.all.first().with_context(|| text!("fault-no-agent-left"))?;
        let token = first_agent.assignment.directory.join("trap");
        fs::write(&token, "").context("could not set the trap")?;

        self.race.token = Some(token.clone());
        self.race.won = false;
        self.cue(&Order::Race { point: point.to_owned(), token }, &[]).await;
        Ok(())
    }

    /// The local agent whose client reached the injection point first, if any.
    fn claimant(&self) -> Option<(usize, Process)> {
        let token = self.race.token.as_ref()?;
        let number =
            self.all.iter().position(|it| claim_of(token, it.assignment.agent).exists())?;
        Some((number, self.all[number].process()?))
    }

    /// The agent that has paused at the injection point, unless a client on another host was first
    /// or that is still undecided.
    pub fn winner(&mut self) -> Option<(usize, Process)> {
        let claimant = self.claimant().filter(|(_, process)| process.complete_stop())?;
        self.race.won = self.relay.as_ref().is_none_or(|relay| {
            relay.claim(self.race.turn);
            relay.inbox().won == self.race.turn
        });
        self.race.won.then_some(claimant)
    }

    /// Pauses agent `number`, because its application has reached the injection point. Returns it
    /// once it is paused.
    pub fn declare_winner(&mut self, number: usize) -> Option<(usize, Process)> {
        let process = self.all[number].process()?;
        self.race.won = process.signal(Signal::SIGSTOP).is_ok() && process.stands_still();
        self.race.won.then_some((number, process))
    }

    /// Whether a client of another host reached the point first.
    pub fn race_is_lost(&self) -> bool {
        let inbox = self.relay.as_ref().map(Relay::inbox);
        inbox.is_some_and(|it| it.decided >= self.race.turn && it.won != self.race.turn)
    }

    /// Whether the current race has a winner, on this host or another.
    pub fn race_is_decided(&self) -> bool {
        self.race.won || self.race_is_lost()
    }

    /// Removes the breakpoint, and resumes the agent that paused at it.
    pub async fn end_race(&mut self) {
        let Some(token) = self.race.token.clone() else { return };
        // From here on, no client can claim the point.
        let _ = fs::remove_file(&token);

        if let Some((_, process)) =
            self.claimant().filter(|(number, _)| !self.all[*number].kill_scheduled)
        {
            // Wait until the agent has paused: a SIGCONT that arrives before its SIGSTOP would
            // leave it paused forever.
            let deadline = Moment::now() + STOPS_WITHIN;
            while !self.race.won && !process.complete_stop() && Moment::now() < deadline {
                sleep(Duration::from_millis(1)).await;
            }
            let _ = process.signal(Signal::SIGCONT);
        }

        for agent in &self.all {
            let _ = fs::remove_file(claim_of(&token, agent.assignment.agent));
        }
        self.race.token = None;
    }
}
