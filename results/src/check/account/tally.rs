//! Divides the time of each operation into its parts, while the operations are assembled.

use history::event::{Nanos, Outcome, StepOutcome, flags};
use history::operation::Operation;
use history::trial::TrialFacts;

use crate::analysis::open_operation::spent::Spent;
use crate::analysis::window::Window;
use crate::check::account::sample::{Request, Sample};
use crate::metrics::account::request::RequestTime;

/// Accumulates what the account of a trial needs, one operation at a time.
pub(crate) struct AccountTally<'a> {
    facts: &'a TrialFacts,
    window: Window<'a>,
    /// Whether the lock itself is the rate limiter, so that a denied acquire is no timeout.
    pub(super) lapse: bool,
    /// The requests that belong to the window.
    pub(super) offered: Sample,
    /// The requests that workers ran within the window. Under a backlog, these are earlier ones.
    pub(super) running: Sample,
    pub(super) fastest: Fastest,
}

/// The shortest steps of the whole trial. Its first and last operations meet no queue.
#[derive(Default)]
pub(super) struct Fastest {
    pub(super) acquire: Shortest,
    pub(super) release: Shortest,
    /// The round trips within a hold.
    pub(super) accesses: Shortest,
    /// The time that a worker spent on a request, by the request's outcome.
    pub(super) reply: [Shortest; Outcome::ALL.len()],
}

/// The shortest of some durations.
#[derive(Default, Clone, Copy)]
pub(super) struct Shortest(Option<Nanos>);

impl Shortest {
    #[inline]
    fn note(&mut self, length: Nanos) {
        self.0 = Some(self.0.map_or(length, |shortest| shortest.min(length)));
    }

    pub(super) fn micros(self) -> Option<f64> {
        self.0.map(micros)
    }
}

/// The lengths of the steps of one operation. A step that was cut short lasts until `end`.
struct Steps {
    /// When a worker took the operation; `end` if none did.
    taken: Nanos,
    end: Nanos,
    wait: Nanos,
    hold: Nanos,
    /// The part of the hold in which it waited to acquire its own lock again.
    own_lock: Nanos,
    release: Nanos,
}

impl Steps {
    #[inline]
    fn of(operation: &Operation, workers: u32) -> Self {
        let Operation { acquire_call, acquire_return, release_call, release_return, .. } =
            *operation;
        let end = operation.last_seen();
        let between = |from: Nanos, to: Nanos| match (from, to) {
            (0, _) => 0,
            (_, 0) => end.saturating_sub(from),
            _ => to.saturating_sub(from),
        };

        // An out-of-range worker number marks an operation that never reached a worker.
        let has_worker = operation.op.worker() < workers;
        let acquired = operation.acquired == StepOutcome::Ok;
        let blocked = operation.again.filter(|again| !again.entered(operation.valid_until));
        let hold = if acquired { between(acquire_return, release_call) } else { 0 };
        Self {
            taken: if has_worker { operation.taken } else { end },
            end,
            wait: between(acquire_call, acquire_return),
            hold,
            own_lock: blocked.map_or(0, |again| between(again.called, again.returned).min(hold)),
            release: between(release_call, release_return),
        }
    }

    /// The wait for the first lock.
    fn first_wait(&self, spent: Spent) -> Nanos {
        spent.first_lock.map_or(self.wait, |first| first.wait.min(self.wait))
    }

    /// The part of the hold that is neither work nor a wait for a lock.
    const fn round_trips(&self, spent: Spent) -> Nanos {
        self.hold.saturating_sub(self.own_lock + spent.inner_locks).saturating_sub(spent.work)
    }

    const fn service(&self) -> Nanos {
        self.end - self.taken
    }
}

impl<'a> AccountTally<'a> {
    pub(crate) fn new(facts: &'a TrialFacts, window: Window<'a>, lapse: bool) -> Self {
        Self {
            facts,
            window,
            lapse,
            offered: Sample::default(),
            running: Sample::default(),
            fastest: Fastest::default(),
        }
    }

    #[inline]
    pub(crate) fn count(&mut self, operation: &Operation, spent: Spent) {
        let steps = Steps::of(operation, self.facts.workers);
        self.fastest.note(operation, &steps, spent);

        let total = steps.end.saturating_sub(operation.intended);
        let timed_out = operation.timed_out(self.lapse);
        let missed = timed_out || self.facts.slo_response_ns.is_some_and(|slo| total > slo);
        let request = || Request {
            time: parts(operation, &steps, spent),
            key: spent.first_lock.map_or(operation.key, |first| first.key),
            worker: operation.op.worker(),
            intended: operation.intended,
            taken: steps.taken,
            end: steps.end,
            wait_from: operation.acquire_call,
            wait_to: operation.acquire_call + steps.first_wait(spent),
            release_call: operation.release_call,
            found_free: false,
            shared: operation.flags & flags::SHARED != 0,
            acquired: operation.acquired == StepOutcome::Ok,
            skipped_lock: operation.continued_without_lock(),
            outcome: operation.outcome,
            missed,
            disturbed: None,
        };

        if self.window.counts(operation.intended, steps.end, self.facts.open_load) {
            self.offered.offer(operation.op, total, request);
        }
        if self.window.share(steps.taken, steps.end) > 0 {
            self.running.offer(operation.op, steps.service(), request);
        }
    }
}

impl Fastest {
    #[inline]
    fn note(&mut self, operation: &Operation, steps: &Steps, spent: Spent) {
        self.reply[operation.outcome as usize].note(steps.service());
        if operation.acquired != StepOutcome::Ok {
            return;
        }

        self.acquire.note(steps.wait);
        if operation.release.is_some() {
            self.release.note(steps.release);
        }
        if spent.work > 0 && operation.outcome == Outcome::Granted {
            self.accesses.note(steps.round_trips(spent));
        }
    }
}

/// The parts of `operation`. Its wait for its first lock counts as free until the holds of its key are known.
fn parts(operation: &Operation, steps: &Steps, spent: Spent) -> RequestTime {
    let worker = steps.taken.saturating_sub(operation.intended);
    let late_start = operation.released.saturating_sub(operation.intended).min(worker);
    let round_trips = (spent.work > 0).then(|| steps.round_trips(spent));
    let inner_locks = spent.inner_locks.min(steps.hold - steps.own_lock);
    let second_lock = steps.wait - steps.first_wait(spent) + inner_locks;

    RequestTime {
        count: 1.0,
        worker_us: micros(worker),
        key_held_us: micros(second_lock + steps.own_lock),
        key_free_us: micros(steps.first_wait(spent)),
        work_us: micros(steps.hold - steps.own_lock - inner_locks - round_trips.unwrap_or(0)),
        round_trips_us: round_trips.map(micros),
        release_us: micros(steps.release),
        other_us: micros(steps.service().saturating_sub(steps.wait + steps.hold + steps.release)),
        late_start_us: micros(late_start),
        sleeps: spent.sleeps.count.into(),
        asleep_us: spent.sleeps.total_us as f64,
        pool_us: micros(spent.pool),
        pool_before_lock_us: micros(spent.pool_before_lock),
        outside_work_us: micros(spent.outside_work),
        second_lock_us: micros(second_lock),
        own_lock_us: micros(steps.own_lock),
        ..RequestTime::default()
    }
}

pub(super) fn micros(nanos: Nanos) -> f64 {
    nanos as f64 / 1e3
}
