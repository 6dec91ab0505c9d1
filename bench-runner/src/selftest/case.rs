//! One lock under the selftest: what is run, and what must be found.

use std::time::Duration;

use results::check::judgement::Judgement;
use results::history::verdict::{Finding, Verdict, ViolationKind};
use results::text::quantity::quantity;
use serde_json::{Value, json};
use workloads::caller::Caller;
use workloads::register::guard::Guard;

use crate::plan::load::{Load, Spread};
use crate::plan::{Cell, Chosen, Clients, Fault, Lock};
use crate::planning::matrix::cells::{Point, cell};

/// What must come out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Answer {
    /// This kind of violation is proved.
    Caught(ViolationKind),
    /// Nothing that counts is violated, and exclusion is `valid`.
    Cleared,
    /// Nothing that counts is violated, although an agent was killed and the history is not whole.
    Unharmed,
    /// The trial is called partial, because a worker panicked; the others went on.
    Partial,
    /// Exclusion is `unknown`: nobody competed, or no fault struck, so nothing was shown.
    Undecided,
    /// Nothing that counts is violated, and the register refused whoever came too late.
    Fenced,
}

/// What happens to the agents meanwhile.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trouble {
    /// Nothing.
    None,
    /// One after the other is stopped for a moment, and goes on.
    Stops,
    /// One is killed.
    Kill,
}

/// How a lock is asked for, by whom, for how long.
#[derive(Debug, Clone, Copy)]
pub struct Shape {
    /// Length of the lease.
    pub lease: Duration,
    /// Whether the client keeps it alive.
    pub renewed: bool,
    /// How long a caller waits.
    pub patience: Duration,
    /// How long the work under the lock takes.
    pub work: Duration,
    /// Time between two operations of a worker.
    pub think: Duration,
    /// Agents, with one instance each.
    pub agents: u32,
    /// Workers per agent.
    pub workers: u32,
    /// How long it is run.
    pub measure: Duration,
}

impl Shape {
    /// Eight workers of one agent around one lock, with a lease that no work outlives.
    pub const CONTENDED: Self = Self {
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

/// A lock that is run, and the answer that must come out.
#[derive(Debug, Clone)]
pub struct LockCase {
    /// Name of the case, unique: what the table calls it.
    pub name: String,
    /// Name of the strategy.
    pub strategy: &'static str,
    /// Its options.
    pub options: Value,
    /// The workload and its options.
    pub workload: Chosen,
    /// How it is run.
    pub shape: Shape,
    /// What happens to the agents.
    pub trouble: Trouble,
    /// What is injected meanwhile, if anything.
    pub fault: Option<Fault>,
    /// What the register refuses.
    pub guard: Guard,
    /// What must come out.
    pub answer: Answer,
}

impl LockCase {
    /// The case as a cell, as a plan would hold it.
    pub fn cell(&self) -> Cell {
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
        cell(&point, (strategy, self.workload.clone()), json!({}), None)
    }

    /// Whether `judgement` of `cell` is the answer that must come out, and in words what came out.
    pub fn compare(&self, cell: &Cell, judgement: &Judgement) -> (bool, String) {
        let findings = &judgement.result.findings;
        let counted = |found: &&Finding| cell.counted.contains(&found.kind);
        let violated =
            findings.iter().filter(counted).find(|found| found.verdict == Verdict::Violated);
        let exclusion = findings.iter().find(|found| found.kind.is_overlap());
        let verdict = exclusion.map_or(Verdict::Unknown, |found| found.verdict);
        let grants = judgement.result.figures.grants;
        if let Answer::Caught(kind) = self.answer {
            let found = findings.iter().find(|found| found.kind == kind);
            return match found {
                Some(found) if found.verdict == Verdict::Violated => (true, breaches(found)),
                Some(found) => (false, format!("{} not found: {}", kind.name(), state(found))),
                None => (false, format!("{} was not checked", kind.name())),
            };
        }
        if let Some(found) = violated {
            return (false, format!("false positive: {}", breaches(found)));
        }
        if let Some(imbalance) = &judgement.result.imbalance {
            return (false, format!("inconsistent records: {imbalance}"));
        }
        let exposures = quantity(exclusion.map_or(0, |found| found.exposures), "exposure");
        let grants_said = quantity(grants, "acquisition");
        let said = format!("exclusion {}, {grants_said}, {exposures}", name(verdict));
        let right = match self.answer {
            Answer::Cleared => verdict == Verdict::Valid && judgement.result.partial.is_none(),
            Answer::Unharmed => verdict != Verdict::Violated && grants > 0,
            Answer::Undecided => verdict == Verdict::Unknown && grants > 0,
            Answer::Fenced => {
                let refused = judgement.result.figures.turned_away;
                return (refused > 0, format!("{refused} rejected, {grants_said}"));
            }
            Answer::Partial => {
                let why = judgement.result.partial.as_deref().unwrap_or("not marked partial");
                return (why.contains("panicked") && grants > 0, why.to_owned());
            }
            Answer::Caught(_) => false,
        };
        (right, said)
    }
}

fn breaches(found: &Finding) -> String {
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
