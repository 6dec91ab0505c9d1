//! The contender: an extra client in each agent (load process) that tries to acquire the locks in
//! use when a fault may have freed them.
//!
//! Waiters often sleep until they are notified, so without a contender a lost lock would go
//! undetected. The contender runs the workload's own operation with an acquire timeout of zero, and
//! is recorded and checked like a worker. It works in *rounds*: each request from the controller
//! starts a series of attempts with growing pauses.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use history::event::{OpId, Outcome};
use itertools::Itertools as _;
use strategies::clock::Moment;
use strategies::lock::LockInstance;
use strategies::strategy::{InstanceSetup, Strategy};
use tokio::sync::watch;
use workloads::op::{Attempt, Op};
use workloads::perform::{Cancel, perform};
use workloads::session::Session;
use workloads::session::interest::{Interest, Interests};
use workloads::session::listener::Listener;
use workloads::surroundings::Surroundings;

use crate::assignment::{Assignment, Keys};
use crate::parts::setup;
use crate::worker::Shift;

/// The pauses before the attempts of a round, in milliseconds. A client may need a while to
/// reconnect.
const PAUSES_MS: [u64; 9] = [0, 5, 20, 50, 100, 200, 400, 800, 1_600];
/// After this many attempts without an error, a round tries only the keys that have been held since
/// before it began.
const FULL_ATTEMPTS: usize = 3;
/// One attempt tries at most this many held keys, and at most this many awaited keys.
const KEYS_MAX: usize = 4;

/// The inputs that a contender receives from the rest of its agent.
#[derive(Clone)]
pub(crate) struct ContenderInputs {
    pub(crate) interests: Interests,
    /// Changes whenever the controller asks for a round.
    pub(crate) rounds: watch::Receiver<Keys>,
}

pub(super) struct Contender {
    /// Its worker number.
    number: u32,
    /// Its index among the tasks that wait for the cancellation signal.
    slot: u32,
    pub(super) session: Session,
    inputs: ContenderInputs,
    /// How many operations it has begun.
    begun: u64,
}

impl Contender {
    /// Connects as a separate application instance, because a lock may reject a client of the
    /// holder's instance locally, without a request.
    pub(super) async fn open(
        assignment: &Assignment,
        strategy: &dyn Strategy,
        surroundings: &Surroundings,
        inputs: ContenderInputs,
    ) -> Result<(Self, Box<dyn LockInstance>)> {
        // The contender gets a breakpoint of its own that is never set, so it never triggers a
        // fault.
        let probe = Rc::new(Listener::new(Rc::clone(&surroundings.recorder), Arc::default()));
        let setup = setup(assignment, assignment.clients.instances + assignment.agent);
        let lock = strategy.open(&InstanceSetup { workers: 1, ..setup }, probe.clone()).await?;

        let number = assignment.contender();
        let slot = assignment.clients.workers;
        let surroundings = Surroundings { probe, ..surroundings.clone() };
        let session = Session::contender(lock.client(number).await?, surroundings);
        Ok((Self { number, slot, session, inputs, begun: 0 }, lock))
    }

    /// Runs the requested rounds until the instance stops. A new round replaces the rest of the
    /// current one.
    pub(super) async fn run(mut self, shift: Rc<Shift>) {
        let mut round = None::<Round>;
        loop {
            let pause = round.as_ref().and_then(|round| PAUSES_MS.get(round.attempts));
            tokio::select! {
                biased;
                // In `closing`, index `slot` belongs to the pacer (the task that dispatches
                // arrivals), so the contender uses the next one.
                () = shift.closing.wait(self.slot + 1) => return,
                Ok(()) = self.inputs.rounds.changed() => {
                    let keys = *self.inputs.rounds.borrow();
                    round = Some(Round { keys, began: Moment::now(), attempts: 0, answered: 0 });
                }
                () = shift.timer.sleep(Duration::from_millis(*pause.unwrap_or(&0))), if pause.is_some() => {}
            }

            if let Some(current) = round.take() {
                round = self.attempt(current, &shift).await;
            }
        }
    }

    /// Tries each key once. An acquisition ends the round, to limit interference with the workers.
    async fn attempt(&mut self, mut round: Round, shift: &Shift) -> Option<Round> {
        let mut failed = false;
        for key in round.choose(self.inputs.interests.current()) {
            if shift.closing.raised() {
                return None;
            }

            let id = OpId::new(self.number, self.begun);
            let Moment(now) = Moment::now();
            self.begun += 1;
            let arrival = id.0;
            let attempt = Attempt::First;
            let op = Op { id, arrival, attempt, key, intended: now, released: now, taken: now };

            let cancel = Cancel { stop: &shift.cancel, slot: self.slot };
            match perform(&*shift.workload, &op, &mut self.session, cancel).await {
                Outcome::Granted => return None,
                Outcome::Error | Outcome::Unknown => failed = true,
                _ => {}
            }
        }

        round.attempts += 1;
        if !failed {
            round.answered += 1;
        }
        Some(round)
    }
}

/// The series of attempts that one request from the controller starts.
struct Round {
    keys: Keys,
    began: Moment,
    attempts: usize,
    /// The attempts without an error.
    answered: usize,
}

impl Round {
    /// Chooses the keys of the next attempt: first those awaited longest, then those acquired most
    /// recently, whose holders have the most work left.
    fn choose(&self, mut interests: Vec<Interest>) -> Vec<u32> {
        let tries_all_keys = self.answered < FULL_ATTEMPTS;
        let tries_awaited_keys = tries_all_keys && self.keys == Keys::Awaited;
        interests.sort_by_key(|interest| interest.since);

        let awaited = interests.iter().filter(|interest| tries_awaited_keys && !interest.held);

        let latest_first = interests.iter().rev().filter(|interest| interest.held);
        let (held_before_round, mut acquired_in_round): (Vec<&Interest>, Vec<&Interest>) =
            latest_first.partition(|interest| interest.since < self.began);
        if !tries_all_keys {
            acquired_in_round.clear();
        }
        let held = held_before_round.into_iter().chain(acquired_in_round);

        let awaited_keys = awaited.map(|interest| interest.key).unique().take(KEYS_MAX);
        let held_keys = held.map(|interest| interest.key).unique().take(KEYS_MAX);
        awaited_keys.chain(held_keys).unique().collect()
    }
}
