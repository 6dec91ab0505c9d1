//! Commands that time a fault across all agents: the race to an injection point, and the
//! contenders' rounds of acquires.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, Result};
use nix::sys::signal::Signal;
use strategies::clock::Moment;
use tokio::time::sleep;
use workloads::session::trap::claim_of;

use super::Agents;
use crate::agent::protocol::{Cue, Keys};
use crate::agent::relay::Relay;
use crate::os::process::Process;

/// How long an agent may take from claiming a point to stopping there.
const STOPS_WITHIN: Duration = Duration::from_secs(2);

impl Agents {
    /// Connects the pool to the other processes of a distributed trial.
    pub(crate) fn with_relay(self, relay: Relay) -> Self {
        Self { relay: Some(relay), ..self }
    }

    /// Makes every contender try to acquire `keys`, except in the agent of the `spared` workers.
    pub(crate) async fn contend(&mut self, keys: Keys, spared: &[(u32, u32)]) {
        if let Some(relay) = &self.relay {
            relay.ask_for_round(keys);
        }
        self.cue(&Cue::Contend(keys), spared).await;
    }

    /// Passes on the rounds that other processes have asked for.
    pub(crate) async fn relay_rounds(&mut self) {
        let Some(rounds) = self.relay.as_ref().map(|it| it.inbox().rounds) else { return };
        let known = std::mem::replace(&mut self.relayed, rounds);
        let mut widest_first = [Keys::Awaited, Keys::Held].into_iter();
        if let Some(keys) = widest_first.find(|it| rounds[*it as usize] > known[*it as usize]) {
            self.cue(&Cue::Contend(keys), &[]).await;
        }
    }

    async fn cue(&mut self, cue: &Cue, spared: &[(u32, u32)]) {
        for agent in self.all.iter_mut().filter(|it| !it.doomed && it.workers != spared) {
            // An agent that has exited is reported elsewhere.
            let _ = agent.tell(cue).await;
        }
    }

    /// Moves on to the next injection that waits for a point.
    pub(crate) const fn next_turn(&mut self) {
        (self.race.turn, self.race.won) = (self.race.turn + 1, false);
    }

    /// Makes the first client that reaches `point` stop its agent.
    pub(crate) async fn start_race(&mut self, point: &str) -> Result<()> {
        let token = self.all.first().context("no agent is left")?.assignment.directory.join("trap");
        fs::write(&token, "").context("could not set the trap")?;
        self.race.token = Some(token.clone());
        self.cue(&Cue::Race { point: point.to_owned(), token }, &[]).await;
        Ok(())
    }

    /// The agent of this process that has claimed the point.
    fn claimant(&self) -> Option<(usize, Process)> {
        let token = self.race.token.as_ref()?;
        let number =
            self.all.iter().position(|it| claim_of(token, it.assignment.agent).exists())?;
        Some((number, self.all[number].process()?))
    }

    /// The agent that has stopped at the point, if it was the first of all hosts.
    pub(crate) fn winner(&mut self) -> Option<(usize, Process)> {
        let claimant = self.claimant().filter(|(_, process)| process.complete_stop())?;
        self.race.won = self.relay.as_ref().is_none_or(|relay| {
            relay.claim(self.race.turn);
            relay.inbox().won == self.race.turn
        });
        self.race.won.then_some(claimant)
    }

    /// Whether a client of another host reached the point first.
    pub(crate) fn race_is_lost(&self) -> bool {
        let inbox = self.relay.as_ref().map(Relay::inbox);
        inbox.is_some_and(|it| it.decided >= self.race.turn && it.won != self.race.turn)
    }

    /// Whether any client has reached the point in this turn.
    pub(crate) fn race_is_decided(&self) -> bool {
        self.race.won || self.race_is_lost()
    }

    /// Removes the breakpoint, and resumes the agent that paused at it.
    pub(crate) async fn end_race(&mut self) {
        let Some(token) = self.race.token.clone() else { return };
        // From here on, no client can claim the point.
        let _ = fs::remove_file(&token);
        if let Some((_, process)) = self.claimant().filter(|(number, _)| !self.all[*number].doomed)
        {
            // A SIGCONT that arrives before its SIGSTOP would leave it stopped for good.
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
