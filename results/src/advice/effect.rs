//! Compares a remedy with the unchanged cell, round by round.
//!
//! Late requests come in clusters, and a few short trials cannot tell a small gain from noise. So only
//! a large gain that every round repeats counts as help.

use history::verdict::Verdict;
use text::message::text;

use crate::cause::host;
use crate::run::CellResult;
use crate::run::advice::{Effect, Goal};
use crate::run::queries::serving::{ORDERS, REQUESTS, RIGHT_RUNS, SERVED, SLO_ATTAINMENT};
use crate::stats::mean::mean;

/// The fewest rounds in which a remedy must have been better.
const ROUNDS_MIN: usize = 2;
/// A round is better if it has at most this share of the late requests,
const BETTER_LATE_SHARE: f64 = 0.9;
/// or this multiple of the rate.
const BETTER_RATE: f64 = 1.1;
/// A gain is large if at most this share of the late requests remains,
const LARGE_LATE_SHARE: f64 = 0.6;
/// or if this share of all requests is no longer late,
const LARGE_GAIN: f64 = 0.2;
/// or at this multiple of the rate.
const LARGE_RATE: f64 = 1.2;
/// The standard deviations by which the numbers of late requests must differ.
const DEVIATIONS_MIN: f64 = 3.0;
/// A sale may lose this share of its orders by chance.
const ORDERS_TOLERANCE: f64 = 0.05;
/// This share of the requests may time out in addition, by chance.
const TIMEOUTS_TOLERANCE: f64 = 0.05;

/// The goal's metric in one round, without and with the remedy.
#[derive(Clone, Copy)]
struct Round {
    before: f64,
    after: f64,
    /// The requests of the unchanged cell.
    requests: f64,
}

pub(super) struct Comparison<'r> {
    goal: Goal,
    unchanged: &'r CellResult,
    remedy: &'r CellResult,
    rounds: Vec<Round>,
}

impl<'r> Comparison<'r> {
    pub(super) fn of(goal: Goal, unchanged: &'r CellResult, remedy: &'r CellResult) -> Self {
        let metric = match goal {
            Goal::Served => SERVED,
            Goal::SloAttainment => SLO_ATTAINMENT,
            Goal::RightRuns => RIGHT_RUNS,
        };
        let at =
            |cell: &CellResult, name: &str, index: usize| *cell.per_trial.get(name)?.get(index)?;
        let rounds = (0..).map_while(|index| {
            Some(Round {
                before: at(unchanged, metric, index)?,
                after: at(remedy, metric, index)?,
                requests: at(unchanged, REQUESTS, index).unwrap_or(1.0),
            })
        });
        Self { goal, unchanged, remedy, rounds: rounds.collect() }
    }

    /// The comparison as it stood after its first `rounds`.
    pub(super) fn after(mut self, rounds: usize) -> Self {
        self.rounds.truncate(rounds);
        self
    }

    pub(super) const fn rounds(&self) -> usize {
        self.rounds.len()
    }

    /// The mean of all rounds, as if they were one.
    fn overall(&self) -> Option<Round> {
        Some(Round {
            before: mean(self.rounds.iter().map(|round| round.before))?,
            after: mean(self.rounds.iter().map(|round| round.after))?,
            requests: self.rounds.iter().map(|round| round.requests).sum(),
        })
    }

    /// The metric with the remedy, rounded so that it is read back exactly.
    pub(super) fn value(&self) -> Option<f64> {
        self.overall().map(|all| (all.after * 1e6).round() / 1e6)
    }

    fn is_better(&self, Round { before, after, .. }: Round) -> bool {
        match self.goal {
            Goal::Served => after > BETTER_RATE * before,
            Goal::SloAttainment | Goal::RightRuns => {
                before < 1.0 && 1.0 - after <= BETTER_LATE_SHARE * (1.0 - before)
            }
        }
    }

    /// Whether the remedy was no better only because the unchanged cell had no late request.
    fn is_tie(&self, round: Round) -> bool {
        self.goal != Goal::Served && round.before >= 1.0 && round.after >= 1.0
    }

    /// Whether further rounds could show that it helps.
    pub(super) fn is_promising(&self) -> bool {
        self.new_violation().is_none()
            && self.overall().is_some_and(|all| self.is_better(all) || self.is_tie(all))
    }

    /// Whether the gain over all rounds is too large for noise.
    pub(super) fn is_large(&self) -> bool {
        let Some(Round { before, after, requests }) = self.overall() else { return false };
        if self.goal == Goal::Served {
            return after > LARGE_RATE * before;
        }

        // Ticks are few, and every wrong one matters, except one that a fault interrupts.
        if self.goal == Goal::RightRuns {
            return if self.unchanged.head.has_fault() {
                1.0 - after <= LARGE_LATE_SHARE * (1.0 - before)
            } else {
                after >= 1.0 && after - before >= LARGE_GAIN
            };
        }

        let late_before = (1.0 - before) * requests;
        let late_after = (1.0 - after) * requests;
        late_before - late_after > DEVIATIONS_MIN * (late_before + late_after).sqrt()
            && (late_after <= LARGE_LATE_SHARE * late_before || after - before >= LARGE_GAIN)
    }

    /// The name of a kind of violation that only the remedy has.
    pub(super) fn new_violation(&self) -> Option<String> {
        let mut findings = self.remedy.counted_findings();
        let (kind, _) = findings.find(|(kind, found)| {
            let before = self.unchanged.finding(*kind).map(|found| found.verdict);
            found.verdict == Verdict::Violated && before != Some(Verdict::Violated)
        })?;
        Some(kind.name().to_owned())
    }

    /// The price of its gain: quick replies are worth nothing if they reject buyers as sold out, or if
    /// the queue is shorter because more requests give up.
    fn price(&self) -> Option<String> {
        let both = |metric: &str| {
            let of =
                |cell: &CellResult| mean(cell.trial_values(metric).into_iter().take(self.rounds()));
            of(self.unchanged).zip(of(self.remedy))
        };
        let least =
            if self.goal == Goal::Served { 1.0 + ORDERS_TOLERANCE } else { 1.0 - ORDERS_TOLERANCE };
        let serves_more = both(SERVED).is_some_and(|(before, after)| after > BETTER_RATE * before);
        let timeouts = self.unchanged.timeout_share().zip(self.remedy.timeout_share());
        let gives_up = timeouts.is_some_and(|(before, after)| after > before + TIMEOUTS_TOLERANCE);

        if both(ORDERS).is_some_and(|(before, after)| after < least * before) {
            Some(text!("remedy-no-more-orders"))
        } else if gives_up && !serves_more {
            Some(text!("remedy-more-timeouts"))
        } else if self.remedy.missed_own_slo() && !self.unchanged.missed_own_slo() {
            Some(text!("remedy-misses-slo"))
        } else {
            None
        }
    }

    /// Whether a busy host may have hidden a gain, as when it also had to run the remedy's servers.
    fn is_hidden_by_host(&self) -> bool {
        host::may_limit(self.remedy) && !host::may_limit(self.unchanged)
    }

    /// Why its effect is not what its value suggests.
    pub(super) fn reason(&self) -> Option<String> {
        match self.effect() {
            Effect::Rejected => self.new_violation(),
            Effect::NotTried => self.remedy.head.reason.clone().map(String::from),
            Effect::Unclear if self.is_hidden_by_host() => Some(text!("remedy-host-busy")),
            Effect::NoHelp if self.overall().is_some_and(|all| self.is_better(all)) => self.price(),
            Effect::Helped | Effect::Unclear | Effect::NoHelp => None,
        }
    }

    pub(super) fn effect(&self) -> Effect {
        if self.new_violation().is_some() {
            return Effect::Rejected;
        }
        let Some(all) = self.overall() else { return Effect::NotTried };

        let better = self.rounds.iter().filter(|round| self.is_better(**round)).count();
        let ties = self.rounds.iter().filter(|round| self.is_tie(**round)).count();
        if self.is_tie(all) {
            Effect::Unclear
        } else if !self.is_better(all) || self.price().is_some() {
            if self.is_hidden_by_host() { Effect::Unclear } else { Effect::NoHelp }
        } else if better >= ROUNDS_MIN && better + ties == self.rounds() && self.is_large() {
            Effect::Helped
        } else {
            Effect::Unclear
        }
    }
}
