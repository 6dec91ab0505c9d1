//! One lock case of the selftest: what to run, and the expected result. A violation is "counted" if
//! its kind decides the verdict of the case. An agent is a load-generating process.

use std::time::Duration;

use history::verdict::{Finding, Verdict, ViolationKind};
use plan::load::{Load, Spread};
use plan::{Cell, Chosen, Clients, Fault, Lock};
use results::check::checked_trial::CheckedTrial;
use results::run::cell::options::CellOptions;
use serde_json::Value;
use text::quantity::quantity;
use workloads::caller::Caller;
use workloads::register::guard::Guard;

use crate::planning::matrix::cells::{Point, cell};

/// The expected result of a case.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Answer {
    /// A violation of this kind is detected.
    Caught(ViolationKind),
    /// No counted violation, and mutual exclusion is `valid`.
    Cleared,
    /// No counted violation, although the history may be incomplete, as when an agent is killed.
    Unharmed,
    /// The trial is marked partial (incomplete) because a worker panicked, and the other workers
    /// continued.
    Partial,
    /// Mutual exclusion is `unknown`, because there was no contention or no fault was injected.
    Undecided,
    /// No counted violation, and the protected resource rejected stale writes.
    Fenced,
}

/// How the agents are disturbed during the trial.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Trouble {
    /// Not at all.
    None,
    /// Random agents are paused briefly, one at a time.
    Stops,
    /// One agent is killed.
    Kill,
}

/// The lock settings, clients and duration of a case.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Shape {
    /// Length of the lease.
    pub lease: Duration,
    /// Whether the client renews the lease.
    pub renewed: bool,
    /// The acquire timeout.
    pub patience: Duration,
    /// How long the work under the lock takes.
    pub work: Duration,
    /// The think time between two operations of a worker.
    pub think: Duration,
    /// The number of agents, each simulating one application instance.
    pub agents: u32,
    /// Workers per agent.
    pub workers: u32,
    /// Length of the measured window.
    pub measure: Duration,
}

impl Shape {
    /// Eight workers of one agent contend for one lock, with a lease much longer than the work.
    pub(crate) const CONTENDED: Self = Self {
        lease: Duration::from_secs(5),
        renewed: false,
        patience: Duration::from_secs(1),
        work: Duration::from_millis(2),
        think: Duration::ZERO,
        agents: 1,
        workers: 8,
        measure: Duration::from_millis(800),
    };
}

/// A lock to run, with its expected result.
#[derive(Debug, Clone)]
pub(crate) struct LockCase {
    /// The unique name of the case in the result table.
    pub name: String,
    /// Name of the strategy.
    pub strategy: &'static str,
    /// Its options.
    pub options: Value,
    /// The workload and its options.
    pub workload: Chosen,
    /// The lock settings, clients and duration.
    pub shape: Shape,
    /// How the agents are disturbed.
    pub trouble: Trouble,
    /// The fault to inject, if any.
    pub fault: Option<Fault>,
    /// The resource-side protection.
    pub guard: Guard,
    /// The expected result.
    pub answer: Answer,
}

impl LockCase {
    /// Converts the case to a cell, the unit that the runner executes.
    pub(crate) fn cell(&self) -> Cell {
        let Shape { lease, renewed, patience, work, think, agents, workers, measure } = self.shape;
        let point = Point {
            id: self.name.clone(),
            load: Load::Closed { think, spread: Spread::default() },
            caller: Caller::Naive,
            guard: self.guard,
            faults: self.fault.iter().cloned().collect(),
            lock: Lock { lease, renewed, patience },
            clients: Clients { agents, instances: agents, workers },
            warmup: Duration::ZERO,
            measure,
            work,
        };
        let strategy = Chosen { name: self.strategy.to_owned(), options: self.options.clone() };
        cell(&point, (strategy, self.workload.clone()), CellOptions::default(), None)
    }

    /// Compares `checked`, the result of running `cell`, with the expected result. Returns whether
    /// they match, and a description of the actual result.
    pub(crate) fn compare(&self, cell: &Cell, checked: &CheckedTrial) -> (bool, String) {
        let findings = &checked.result.findings;
        if let Answer::Caught(kind) = self.answer {
            return compare_detection(findings, kind);
        }

        // Every other answer requires a trial without counted violations and with consistent
        // records.
        let counted = |found: &&Finding| cell.counted.contains(&found.kind);
        let violated =
            findings.iter().filter(counted).find(|found| found.verdict == Verdict::Violated);
        if let Some(found) = violated {
            return (false, format!("false positive: {}", describe_violations(found)));
        }
        if let Some(imbalance) = &checked.result.imbalance {
            return (false, format!("inconsistent records: {imbalance}"));
        }

        let exclusion = findings.iter().find(|found| found.kind.is_overlap());
        let verdict = exclusion.map_or(Verdict::Unknown, |found| found.verdict);
        let grants = checked.result.figures.grants;
        let exposures = quantity(exclusion.map_or(0, |found| found.exposures), "exposure");
        let grants_said = quantity(grants, "acquisition");
        let said = format!("exclusion {}, {grants_said}, {exposures}", name(verdict));

        let right = match self.answer {
            Answer::Cleared => verdict == Verdict::Valid && checked.result.partial.is_none(),
            Answer::Unharmed => verdict != Verdict::Violated && grants > 0,
            Answer::Undecided => verdict == Verdict::Unknown && grants > 0,
            Answer::Fenced => {
                let refused = checked.result.figures.turned_away;
                return (refused > 0, format!("{refused} rejected, {grants_said}"));
            }
            Answer::Partial => {
                let why = checked.result.partial.as_deref().unwrap_or("not marked partial");
                return (why.contains("panicked") && grants > 0, why.to_owned());
            }
            Answer::Caught(_) => false,
        };
        (right, said)
    }
}

/// Whether `findings` has a violation of `kind`, and a description of what was found.
fn compare_detection(findings: &[Finding], kind: ViolationKind) -> (bool, String) {
    match findings.iter().find(|found| found.kind == kind) {
        Some(found) if found.verdict == Verdict::Violated => (true, describe_violations(found)),
        Some(found) => (false, format!("{} not found: {}", kind.name(), state(found))),
        None => (false, format!("{} was not checked", kind.name())),
    }
}

fn describe_violations(found: &Finding) -> String {
    let exposures = quantity(found.exposures, "exposure");
    format!("{} x {} in {exposures}", found.count, found.kind.name())
}

fn state(found: &Finding) -> String {
    let reason = found.reason.as_deref().unwrap_or("no violation");
    format!("{} ({reason}, {})", name(found.verdict), quantity(found.exposures, "exposure"))
}

const fn name(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Valid => "valid",
        Verdict::Violated => "violated",
        Verdict::Unknown => "unknown",
    }
}
