//! The schedule of a trial: when each of its faults is injected.
//!
//! The controller (the main lockbench process) computes it once for each trial, saves it, and sends
//! it to the machines that generate load.

use std::time::Duration;

use history::injection::property::Property;
use itertools::Itertools;
use plan::Fault;
use serde::{Deserialize, Serialize};

use crate::faults::fault::Target;
use crate::faults::network::link_fault::{LINK, REGISTER};
use crate::faults::{CLIENT, OF, find};

/// The name of the saved schedule in the directory of a trial.
pub(crate) const SCHEDULE_FILE: &str = "schedule.json";

/// The injections of one trial, in order of time.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FaultSchedule(Vec<Scheduled>);

/// One planned injection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Scheduled {
    /// Nanoseconds from the start of the measured window.
    at_ns: u64,
    /// The index of its fault among the faults of the trial.
    pub fault: usize,
}

/// Two faults whose injections would affect the same target at the same time.
pub struct Overlap<'a> {
    pub first: &'a Fault,
    pub second: &'a Fault,
    pub target: &'static str,
    /// The start of the second injection, from the start of the measured window.
    pub at: Duration,
}

/// An entry of [`SCHEDULE_FILE`].
#[derive(Serialize)]
struct Saved<'a> {
    fault: &'a str,
    index: usize,
    at_ns: u64,
    for_ns: u128,
    #[serde(skip_serializing_if = "Option::is_none")]
    point: Option<&'a str>,
}

impl Scheduled {
    /// The time from the start of the measured window.
    pub(crate) const fn at(self) -> Duration {
        Duration::from_nanos(self.at_ns)
    }
}

impl FaultSchedule {
    /// Schedules every injection of `faults` that ends within a measured window of this length.
    pub fn of(faults: &[Fault], window: Duration) -> Self {
        let injections = faults.iter().enumerate().flat_map(|(index, fault)| {
            fault.due(window).into_iter().map(move |at| Scheduled {
                at_ns: u64::try_from(at.as_nanos()).unwrap_or(u64::MAX),
                fault: index,
            })
        });
        Self(injections.sorted().collect())
    }

    pub fn iter(&self) -> impl Iterator<Item = Scheduled> {
        self.0.iter().copied()
    }

    /// The contents of [`SCHEDULE_FILE`].
    pub(crate) fn saved<'a>(&self, faults: &'a [Fault]) -> Vec<impl Serialize + use<'a>> {
        let saved = self.iter().map(|Scheduled { at_ns, fault: index }| {
            let Fault { name, lasts, point, .. } = &faults[index];
            Saved { fault: name, index, at_ns, for_ns: lasts.as_nanos(), point: point.as_deref() }
        });
        saved.collect()
    }

    /// The first injection that starts before an injection of another fault into the same target
    /// has ended. Each fault is healed as if it were the only one, so the two would interfere.
    pub fn first_overlap<'a>(&self, faults: &'a [Fault]) -> Option<Overlap<'a>> {
        let mut last_start: Vec<Option<Duration>> = vec![None; faults.len()];
        for injection in self.iter() {
            let second = &faults[injection.fault];
            let at = injection.at();

            for (index, first) in faults.iter().enumerate() {
                if index == injection.fault {
                    continue;
                }
                let Some(start) = last_start[index] else { continue };

                // An instantaneous fault overlaps with one that starts at the same time.
                let is_active = at == start || at < start + first.lasts;
                if is_active && let Some(target) = shared_target(first, second) {
                    return Some(Overlap { first, second, target, at });
                }
            }

            last_start[injection.fault] = Some(at);
        }
        None
    }
}

/// Describes a target that both faults affect, if there is one.
pub(super) fn shared_target(one: &Fault, other: &Fault) -> Option<&'static str> {
    targets(one).find(|target| targets(other).contains(target))
}

fn targets(fault: &Fault) -> impl Iterator<Item = &'static str> {
    const AGENT: &str = "an agent";
    const LOCK_LINK: &str = "a link to the lock servers";

    let declared = find(&fault.name).map(|entry| match entry.target {
        Target::Client => AGENT,
        Target::Process
        | Target::Data
        | Target::Scripts
        | Target::Ensemble
        | Target::Leader
        | Target::Replicas
        | Target::Sentinels
        | Target::Slots => "the server under test",
        Target::Session => "the sessions of an agent",
        Target::Clock if fault.word(OF.name) == Some(CLIENT) => "the clock of a client",
        Target::Clock => "the clock of a server",
        Target::Link if fault.word(LINK.name) == Some(REGISTER) => "a link to the resource store",
        Target::Link => LOCK_LINK,
    });

    let links = fault.has(Property::SplitsClients).then_some(LOCK_LINK);
    // A fault that waits at an injection point also pauses the agent (load process) that reaches
    // it.
    let paused = fault.point.as_ref().map(|_| AGENT);
    [declared, links, paused].into_iter().flatten()
}
