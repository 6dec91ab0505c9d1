//! Runs instances, each with a runtime of its own.

use std::sync::Arc;

use anyhow::Result;
use history::arrivals::visits::Visits;
use history::session_timeout::SessionTimeout;
use tokio::runtime::{Builder, LocalOptions};
use tokio::sync::watch;
use workloads::session::interest::Interests;
use workloads::session::recorder::Gauge;
use workloads::session::trap::Trap;

use crate::assignment::{Assignment, Keys};
use crate::contender::ContenderInputs;
use crate::early_end::EarlyEnd;
use crate::instance::{Ended, Instance, Wish};
use crate::turns::Turns;

/// Poll timers and I/O after this many task polls, so that the pacer runs promptly. Tokio's default
/// is 61.
const EVENT_INTERVAL: u32 = 8;

/// What the instances of an agent share.
#[derive(Clone)]
pub struct Launcher {
    assignment: Arc<Assignment>,
    trap: Arc<Trap>,
    wish: watch::Receiver<Wish>,
    contender_inputs: Option<ContenderInputs>,
    early_end: EarlyEnd,
    turns: Option<Turns>,
    visits: Option<Arc<Visits>>,
}

impl Launcher {
    /// Creates the launcher of an agent. With `rounds`, the agent has a contender (an extra client
    /// that tries to acquire held locks during faults), which starts a round of attempts whenever a
    /// value is sent on that channel.
    pub fn new(
        assignment: Arc<Assignment>,
        trap: Arc<Trap>,
        wish: watch::Receiver<Wish>,
        rounds: Option<watch::Receiver<Keys>>,
    ) -> Self {
        let contender_inputs =
            rounds.map(|rounds| ContenderInputs { interests: Interests::default(), rounds });
        Self {
            assignment,
            trap,
            wish,
            contender_inputs,
            early_end: EarlyEnd::default(),
            turns: None,
            visits: None,
        }
    }

    /// Runs the instance `number` to its end on this thread. Calls `ready` once it has connected.
    pub fn run(
        self,
        number: u32,
        ready: &dyn Fn(Arc<Gauge>, Option<SessionTimeout>),
    ) -> Result<Ended> {
        let Self { assignment, trap, wish, contender_inputs, early_end, turns, visits } = self;

        let mut builder = Builder::new_current_thread();
        if assignment.load.arrivals().is_some() {
            builder.event_interval(EVENT_INTERVAL);
        }
        let runtime = builder.enable_all().build_local(LocalOptions::default())?;

        runtime.block_on(async {
            let mut instance =
                Box::pin(Instance::open(&assignment, number, trap, contender_inputs)).await?;
            instance.early_end = early_end;
            instance.turns = turns;
            instance.visits = visits;

            ready(instance.gauge(), instance.session_timeout());
            Box::pin(instance.run(&assignment, wish)).await
        })
    }

    /// The signal that ends the window of its instances.
    pub fn early_end(&self) -> EarlyEnd {
        self.early_end.clone()
    }

    /// Makes its instances send `visits` instead of the schedule of their assignment.
    pub fn follow(&mut self, visits: Visits) {
        self.visits = Some(visits.into());
    }

    /// Makes its closed-loop workers follow the returned steps.
    pub fn take_turns(&mut self) -> Turns {
        let Assignment { instances, clients, .. } = &*self.assignment;
        self.turns.insert(Turns::new(instances.len() as u64 * u64::from(clients.workers))).clone()
    }
}
