//! What can be explored for one lock. The planner decides which faults and loads apply to it.

use std::path::Path;

use anyhow::{Context as _, Result, anyhow};
use history::injection::property::Property;
use itertools::Itertools as _;
use plan::{Cell, Plan};
use servers::backends::capability::Capability;
use servers::backends::catalog::lock_supports;
use strategies::probe::Point;
use trials::faults::fault::{Entry, Target};
use trials::faults::{CLIENT, FAULTS, OF};

use crate::planning;
use crate::run::explore::candidate::{Candidate, Injection, START};
use crate::scenario::Scenario;
use crate::scenario::locks_only::one_lock;

/// A fault that applies to the lock, with the options that are never varied.
#[derive(Debug, Clone)]
pub(super) struct Choice {
    pub(super) entry: &'static Entry,
    pub(super) options: Vec<(&'static str, String)>,
    /// Whether it has more than one server to choose from.
    pub(super) several_servers: bool,
    /// How often it occurs in each round of the generator.
    pub(super) weight: usize,
}

impl Choice {
    fn injection(&self) -> Injection {
        let Self { entry, options, .. } = self;
        let lasts = entry.lasts.map(|_| START);
        Injection { fault: entry.name, at: START, lasts, options: options.clone() }
    }
}

/// The faults that can be explored for one lock, and the scenario text to run them with.
pub(super) struct Space {
    /// The lock's cell in the audit.
    pub(super) cell: Cell,
    /// The scenario keys of the lock and its servers.
    lock: String,
    pub(super) choices: Vec<Choice>,
}

impl Space {
    /// The space of `cell`, which is strategy number `index` of the scenario `text`. Relative paths
    /// of a driver start from `directory`.
    pub(super) fn new(
        cell: &Cell,
        text: &str,
        index: usize,
        directory: Option<&Path>,
    ) -> Result<Self> {
        let lock = one_lock(text, index, directory).context("the saved scenario is damaged")?;
        let mut space = Self { cell: cell.clone(), lock, choices: Vec::new() };

        // Offer each fault to the planner, without an injection point and with each one.
        let mut choices = Vec::new();
        for entry in FAULTS.iter().copied().filter(|it| space.is_survivable(it)) {
            let points =
                Point::ALL.into_iter().filter(|it| entry.points && *it != Point::BeforeWrite);
            for point in [None].into_iter().chain(points.map(Some)) {
                let clock = (entry.target == Target::Clock).then(|| (OF.name, CLIENT.to_owned()));
                let weight = weight(entry, point);
                let point = point.map(|it| ("point", it.name().to_owned()));
                let options = clock.into_iter().chain(point).collect();
                let choice = Choice { entry, options, several_servers: false, weight };

                if let Some(plan) = space.plan(&space.plain().with(vec![choice.injection()])) {
                    let several_servers = plan.cells[0].faults[0].servers.len() > 1;
                    choices.push(Choice { several_servers, ..choice });
                }
            }
        }
        space.choices = choices;
        Ok(space)
    }

    /// Whether a correct lock keeps its holds through this fault. A clock fault counts as
    /// survivable, because exploration sets only the clock of a client.
    fn is_survivable(&self, fault: &Entry) -> bool {
        let has = |property: Property| property.holds_for(fault.name);
        let loses_memory = has(Property::RestartsServer) || has(Property::CausesFailover);
        let loses_locks = has(Property::DropsLocks)
            || has(Property::SplitsCluster)
            || (loses_memory && !self.has(Capability::Durable));
        fault.target == Target::Clock || !loses_locks
    }

    /// Whether the backend of the lock has `capability`.
    pub(super) fn has(&self, capability: Capability) -> bool {
        let cell = self.cell.resolve();
        cell.is_ok_and(|it| lock_supports(&*it.strategy, &it.needs, capability))
    }

    pub(super) fn plain(&self) -> Candidate {
        Candidate::plain(self.cell.lock.lease)
    }

    /// The scenario of `candidate`, without gates.
    pub(super) fn text(&self, candidate: &Candidate) -> String {
        [&*self.lock, &candidate.load(&self.cell.workload), &candidate.faults()].concat()
    }

    /// The plan of `candidate`, which has one cell; `None` if it does not apply to the lock.
    pub(super) fn plan(&self, candidate: &Candidate) -> Option<Plan> {
        planned(&self.text(candidate)).ok().filter(|it| it.cells[0].head.applicable)
    }

    /// A plan with a cell for each choice. Its testbed can run every candidate.
    pub(super) fn widest(&self) -> Result<Plan> {
        let load = self.plain().load(&self.cell.workload);
        let faults = self.choices.iter().map(|it| it.injection().text()).join(", ");
        planned(&format!("{}{load}faults: [{faults}]\n", self.lock))
            .with_context(|| format!("cannot explore {}", self.cell.head.strategy))
    }

    /// Whether a secret in the scenario was masked.
    pub(super) fn is_masked(&self) -> bool {
        self.lock.contains("***")
    }
}

/// Favours the faults that expose most defects: a pause at a point, a step between two requests of
/// the lock, and stalled replicas, which have no points.
fn weight(fault: &Entry, point: Option<Point>) -> usize {
    let pause = if Property::PausesClient.holds_for(fault.name) { 2 } else { 1 };
    match point {
        Some(Point::AfterGrant | Point::BeforeRelease) => pause,
        Some(_) => 2 * pause,
        None if fault.target == Target::Replicas => 4,
        None => 1,
    }
}

/// Plans a scenario that has no gates. Fails with its first validation error.
fn planned(text: &str) -> Result<Plan> {
    let scenario = Scenario::parse("", &format!("{text}gates: []\n"), &|it| std::env::var(it).ok());
    planning::plan(&scenario).map_err(|mut errors| anyhow!(errors.swap_remove(0).message))
}
