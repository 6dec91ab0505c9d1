//! One fault of a trial: injected whenever it is due, proved, and undone.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::{Result, anyhow};
use rand::SeedableRng;
use rand_xoshiro::Xoshiro256PlusPlus;
use results::history::injection::Injection;
use strategies::clock::Moment;

use crate::agent::pool::Agents;
use crate::agent::protocol::Keys;
use crate::faults;
use crate::faults::fault::{Fault, Hit, Scene};
use crate::faults::network::link_fault::{AGENTS, ONE};
use crate::faults::rounds;
use crate::plan;
use crate::testbed::Testbed;

/// How often an effect is looked for.
const LOOK_AGAIN: Duration = Duration::from_millis(2);

/// How long everything may take to be as before.
const HEALED_WITHIN: Duration = Duration::from_secs(30);

/// How often that is looked at.
const BACK_AGAIN: Duration = Duration::from_millis(5);

/// A fault that hangs over a trial.
pub struct Threat {
    plan: plan::Fault,
    fault: Box<dyn Fault>,
    random: Xoshiro256PlusPlus,
    /// When the next ones are due.
    due: VecDeque<Moment>,
    /// When the measured window ends: nothing begins after that.
    end: Moment,
    /// Nothing begins before then, because another host is making the previous injection.
    busy_until: Moment,
    under_way: Option<UnderWay>,
    account: Account,
}

/// What there is to tell of the faults of a trial in the end.
#[derive(Debug, Clone, Default)]
pub struct Account {
    /// Everything that was due, in the order in which it was due.
    pub injections: Vec<Injection>,
    /// What could not be undone, if anything: then nothing more can be measured.
    pub broken: Option<String>,
}

/// An injection that has begun.
struct UnderWay {
    injection: Injection,
    phase: Phase,
    /// Whether it still waits for a client to reach its point.
    aiming: bool,
    /// When contenders ask once more before it is undone.
    last_round: Option<Moment>,
}

#[derive(Debug, Clone, Copy)]
enum Phase {
    /// Its effect is looked for until then.
    Striking(Moment),
    /// It had its effect and is undone then.
    Lasting(Moment),
    /// It is undone, and everything is to be as before until then.
    Healing(Moment),
}

impl Threat {
    /// The fault that `plan` names, in the window from `begin` to `end`; `seed` chooses the victims.
    pub fn new(plan: &plan::Fault, (begin, end): (Moment, Moment), seed: u64) -> Option<Self> {
        let entry = faults::find(&plan.name)?;
        let due = plan.due(end.since(begin)).into_iter().map(|after| begin + after).collect();
        Some(Self {
            fault: (entry.build)(plan),
            plan: plan.clone(),
            random: Xoshiro256PlusPlus::seed_from_u64(seed),
            due,
            end,
            busy_until: begin,
            under_way: None,
            account: Account::default(),
        })
    }

    /// Replaces the times at which it is due.
    pub(super) fn reschedule(&mut self, due: impl Iterator<Item = Moment>) {
        self.due = due.collect();
    }

    /// When it wants to act next; after [`Threat::stop`] only as long as not everything is as before.
    pub fn next(&self) -> Option<Moment> {
        match &self.under_way {
            Some(UnderWay { phase: Phase::Striking(_), .. }) => Some(Moment::now() + LOOK_AGAIN),
            Some(UnderWay { phase: Phase::Lasting(until), last_round, .. }) => {
                Some(last_round.unwrap_or(*until))
            }
            Some(UnderWay { phase: Phase::Healing(_), .. }) => Some(Moment::now() + BACK_AGAIN),
            None => self.due.front().map(|due| self.busy_until.min(self.end).max(*due)),
        }
    }

    /// What is being done right now, for the eye.
    pub fn doing(&self) -> Option<String> {
        let injection = &self.under_way.as_ref()?.injection;
        Some(format!("{} {}", injection.fault, injection.target))
    }

    /// Does what is due.
    pub async fn act(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        let now = Moment::now();
        if let Some(UnderWay { injection, last_round, .. }) = &mut self.under_way
            && last_round.take_if(|at| *at <= now).is_some()
        {
            rounds::during(injection, agents).await;
        }
        match self.under_way.as_ref().map(|under_way| under_way.phase) {
            None if self.end <= now => self.miss_the_rest(),
            None if self.next().is_some_and(|due| due <= now) => {
                self.inject(agents, testbed).await;
                self.look(agents, testbed).await;
            }
            Some(Phase::Striking(_)) => self.look(agents, testbed).await,
            Some(Phase::Lasting(until)) if until <= now => self.heal(agents, testbed).await,
            Some(Phase::Healing(_)) => self.look_after(now, agents, testbed).await,
            None | Some(Phase::Lasting(_)) => {}
        }
    }

    /// Undoes what is under way, and begins nothing more. Waits for nothing.
    pub async fn stop(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        self.heal(agents, testbed).await;
        self.miss_the_rest();
    }

    /// What was due and has not begun will not begin any more.
    fn miss_the_rest(&mut self) {
        while let Some(planned) = self.due.pop_front() {
            let why = "the measured window ended before the injection".to_owned();
            let injection = Injection { missed: Some(why), ..self.blank(planned) };
            self.account.injections.push(injection);
        }
    }

    /// What there is to tell, once it has stopped.
    pub fn account(mut self) -> Account {
        // Undone, and nobody waited until everything was as before.
        self.close(Ok(Moment::now()));
        self.account
    }

    /// Begins the next injection.
    async fn inject(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        let Some(planned) = self.due.pop_front() else { return };
        let (mut injection, aiming) = (self.blank(planned), self.plan.point.is_some());
        if aiming {
            agents.next_turn();
        }
        let mut scene = Scene { agents, testbed, random: &mut self.random, plan: &self.plan };
        let phase = match self.fault.inject(&mut scene).await {
            Ok(Hit { target, workers }) => {
                (injection.target, injection.workers) = (target, workers);
                Phase::Striking(if aiming {
                    self.end
                } else {
                    Moment::now() + self.fault.patience()
                })
            }
            Err(error) => {
                injection.unproved = Some(format!("{error:#}"));
                // What it did until then is undone.
                Phase::Lasting(Moment::now())
            }
        };
        self.under_way = Some(UnderWay { injection, phase, aiming, last_round: None });
    }

    /// Looks for the effect of what has begun.
    async fn look(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        let Some(UnderWay { injection, phase: Phase::Striking(deadline), aiming, .. }) =
            &mut self.under_way
        else {
            return;
        };
        let (asked, connecting) = (Moment::now(), self.fault.is_connecting());
        if *aiming
            && agents.race_is_lost()
            && self.plan.word(AGENTS.name).is_none_or(|it| it == ONE)
        {
            injection.missed = Some("a client of another host reached the point first".to_owned());
            self.busy_until = asked + self.plan.lasts;
            return self.heal(agents, testbed).await;
        }
        let mut scene = Scene { agents, testbed, random: &mut self.random, plan: &self.plan };
        let proof = self.fault.proof(&mut scene).await;
        let seen = Moment::now();
        let reached = *aiming && agents.race_is_decided();
        *aiming &= !reached;
        if let Some(Hit { target, workers }) = self.fault.hit().filter(|_| !*aiming) {
            (injection.target, injection.workers) = (target, workers);
            if reached && matches!(proof, Ok(None)) {
                // The proof may come only with the holder's release.
                rounds::ask(injection, Keys::Awaited, agents).await;
            }
        }
        let lasts = match proof {
            Ok(None) if connecting && !*aiming || reached => {
                *deadline = (seen + self.fault.patience()).max(*deadline);
                return;
            }
            Ok(None) if asked < *deadline => return,
            Ok(Some(proof)) => {
                let begun = self.fault.began().unwrap_or(seen);
                (injection.begun, injection.proof) = (Some(begun.0), Some(proof));
                injection.back = self.fault.back().map(|back| back.0);
                let elapsed =
                    if self.fault.lasts_from_start() { seen.since(begun) } else { Duration::ZERO };
                self.plan.lasts.saturating_sub(elapsed)
            }
            Ok(None) if *aiming => return self.heal(agents, testbed).await,
            Ok(None) => {
                let limit = self.fault.patience().as_secs();
                injection.unproved = Some(format!("no effect was seen within {limit} s"));
                Duration::ZERO
            }
            Err(error) => {
                injection.unproved = Some(format!("{error:#}"));
                Duration::ZERO
            }
        };
        let Some(under_way) = &mut self.under_way else { return };
        under_way.phase = Phase::Lasting(seen + lasts);
        if lasts.is_zero() {
            return self.heal(agents, testbed).await;
        }
        under_way.last_round = rounds::last(&under_way.injection, lasts).map(|after| seen + after);
        rounds::during(&under_way.injection, agents).await;
    }

    /// Undoes what is under way, if anything is and that has not been done.
    async fn heal(&mut self, agents: &mut Agents, testbed: &mut Testbed) {
        let Some(UnderWay { injection, phase, aiming, last_round }) = &mut self.under_way else {
            return;
        };
        *last_round = None;
        if matches!(phase, Phase::Healing(_)) {
            return;
        }
        let untouched = self.fault.is_waiting() || self.fault.is_connecting();
        if matches!(phase, Phase::Striking(_)) && (untouched || *aiming) {
            injection.missed.get_or_insert_with(|| match &self.plan.point {
                Some(point) if *aiming => format!("no client reached {point}"),
                _ => "the trial ended before the servers were ready for it".to_owned(),
            });
        }
        *phase = Phase::Healing(Moment::now() + HEALED_WITHIN);
        let mut scene = Scene { agents, testbed, random: &mut self.random, plan: &self.plan };
        if let Some(proof) = injection.proof.take() {
            match self.fault.lasted(&mut scene).await {
                Ok(None) => injection.proof = Some(proof),
                Ok(Some(more)) => injection.proof = Some(format!("{proof}; {more}")),
                Err(error) => injection.unproved = Some(format!("{error:#}")),
            }
            self.fault.annotate(injection);
        }
        // What happens while it is undone happens after it.
        let undone = Moment::now();
        match self.fault.heal(&mut scene).await {
            Ok(()) => self.look_after(undone, agents, testbed).await,
            Err(error) => self.close(Err(error)),
        }
    }

    /// Looks whether everything is as before; if so, it was over at `over`.
    async fn look_after(&mut self, over: Moment, agents: &mut Agents, testbed: &mut Testbed) {
        let Some(UnderWay { phase: Phase::Healing(deadline), .. }) = self.under_way else { return };
        let mut scene = Scene { agents, testbed, random: &mut self.random, plan: &self.plan };
        match self.fault.is_healed(&mut scene).await {
            Ok(false) if Moment::now() < deadline => {}
            Ok(false) => {
                let limit = HEALED_WITHIN.as_secs();
                self.close(Err(anyhow!("the target did not recover within {limit} s")));
            }
            Ok(true) => {
                if let Some(under_way) = &self.under_way {
                    rounds::after(&under_way.injection, self.plan.lasts, agents).await;
                }
                self.close(Ok(over));
            }
            Err(error) => self.close(Err(error)),
        }
    }

    /// What was under way is over, undone at some moment or not at all.
    fn close(&mut self, undone: Result<Moment>) {
        let Some(UnderWay { mut injection, .. }) = self.under_way.take() else { return };
        match undone {
            Ok(over) => injection.ended = Some(over.0),
            Err(error) => {
                let why = format!("{} could not be undone: {error:#}", injection.fault);
                self.account.broken.get_or_insert(why);
            }
        }
        if [&injection.proof, &injection.unproved, &injection.missed].iter().all(|it| it.is_none())
        {
            injection.unproved = Some("the trial ended before the fault took effect".to_owned());
        }
        self.account.injections.push(injection);
    }

    /// An injection that has not begun.
    fn blank(&self, planned: Moment) -> Injection {
        Injection {
            fault: self.plan.name.clone(),
            target: String::new(),
            planned: planned.0,
            begun: None,
            ended: None,
            workers: None,
            away: self.fault.takes_away(),
            back: None,
            degraded: None,
            cut: None,
            proof: None,
            unproved: None,
            missed: None,
        }
    }
}
