//! Decides which process injects each fault of a distributed trial. The controller and every host
//! compute the same placement from the trial's schedule and seed.
//!
//! A host injects its faults, confirms their effect and undoes them by itself, so the broker's
//! latency does not lengthen a pause.

use history::injection::property::Property;
use itertools::Itertools;
use plan::{Cell, Fault};
use rand::SeedableRng;
use rand::seq::IndexedRandom;
use rand_xoshiro::Xoshiro256PlusPlus;
use strategies::clock::Moment;

use crate::faults::fault::Target;
use crate::faults::nemesis::Nemesis;
use crate::faults::network::link_fault::{AGENTS, ONE};
use crate::faults::schedule::{FaultSchedule, Scheduled};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum InjectedBy {
    Controller,
    Host(u32),
    EveryHost,
    /// The host whose client is first to reach the injection point (the named step of an operation
    /// that triggers the fault).
    FirstHost,
}

pub struct Placement {
    faults: Vec<Fault>,
    seed: u64,
    /// Each injection of the schedule, with the process that performs it.
    injections: Vec<(Scheduled, InjectedBy)>,
}

impl Placement {
    /// Places the injections of `cell`. Agent `a` runs on host `a % hosts`. For a fault that
    /// targets one agent, a host is chosen in proportion to its agents that have not been killed.
    pub fn new(cell: &Cell, schedule: &FaultSchedule, seed: u64, hosts: u32) -> Self {
        let mut random = Xoshiro256PlusPlus::seed_from_u64(seed);
        let mut living = (0..cell.clients.agents).collect_vec();

        let injections = schedule.iter().map(|scheduled| {
            let fault = &cell.faults[scheduled.fault];
            let injector = match crate::faults::find(&fault.name).map(|entry| entry.target) {
                Some(Target::Link) if fault.word(AGENTS.name) != Some(ONE) => InjectedBy::EveryHost,
                Some(Target::Client | Target::Link) if fault.point.is_some() => {
                    InjectedBy::FirstHost
                }
                // A distributed run cannot adjust the clock of a server, so a clock fault targets a
                // client.
                Some(Target::Client | Target::Link | Target::Clock) => {
                    let agent = living.choose(&mut random).copied().unwrap_or(0);
                    if fault.has(Property::KillsClient) {
                        living.retain(|it| *it != agent);
                    }
                    InjectedBy::Host(agent % hosts)
                }
                _ => InjectedBy::Controller,
            };
            (scheduled, injector)
        });
        Self { injections: injections.collect(), faults: cell.faults.clone(), seed }
    }

    /// The indices of the injections that `host` runs (`None` for the controller), in the order in
    /// which it reports them.
    pub(crate) fn of(&self, host: Option<u32>) -> impl Iterator<Item = usize> {
        self.injections.iter().positions(move |(_, injector)| match injector {
            InjectedBy::Controller => host.is_none(),
            InjectedBy::Host(chosen) => host == Some(*chosen),
            InjectedBy::EveryHost | InjectedBy::FirstHost => host.is_some(),
        })
    }

    /// Whether all hosts report injection `number`, but only the first to reach its injection point
    /// performs it.
    pub(crate) fn is_race(&self, number: usize) -> bool {
        let (_, injector) = self.injections[number];
        injector == InjectedBy::FirstHost
    }

    /// The nemesis that runs the injections of `host`, or those of the controller for `None`.
    pub fn nemesis(&self, host: Option<u32>, window: (Moment, Moment)) -> Nemesis {
        let scheduled = self.of(host).map(|number| self.injections[number].0);
        Nemesis::new(scheduled, &self.faults, window, self.seed)
    }
}
