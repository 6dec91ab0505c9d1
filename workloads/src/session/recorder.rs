//! Records the event history of one instance (a simulated application process: one thread with
//! several workers), and keeps its running totals.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use history::event::{Event, EventKind, OpId, Outcome, StepOutcome};
use history::instruments::responses::Responses;
use history::request_errors::RequestErrors;
use history::sleeps::Sleeps;
use history::wake_ups::WakeUps;
use history::writer::HistoryWriter;
use strategies::clock::Moment;

use crate::session::responses::{InFlight, ResponseCounts, count};
use crate::session::served::ServedCount;

/// A destination for events: the history file in a run, or a vector in a test.
pub trait Sink {
    /// Appends one event. A sink that fails stops recording, and reports that in [`Sink::finish`].
    fn push(&mut self, event: Event);

    /// Flushes and closes the sink. Returns why recording stopped early, if it did.
    fn finish(self: Box<Self>) -> Option<String>;
}

impl Sink for Vec<Event> {
    fn push(&mut self, event: Event) {
        Self::push(self, event);
    }

    fn finish(self: Box<Self>) -> Option<String> {
        None
    }
}

impl Sink for HistoryWriter {
    fn push(&mut self, event: Event) {
        Self::push(self, event);
    }

    fn finish(self: Box<Self>) -> Option<String> {
        (*self).finish().err().map(|error| error.to_string())
    }
}

/// Totals that another thread can read while the instance runs.
#[derive(Debug, Default)]
pub struct Gauge {
    granted: AtomicU64,
    finished: AtomicU64,
    /// The operations that the instance has served.
    pub served: ServedCount,
    /// Empty unless another thread has asked for the responses.
    pub(crate) responses: OnceLock<ResponseCounts>,
}

impl Gauge {
    /// Successful acquisitions so far.
    pub fn granted(&self) -> u64 {
        self.granted.load(Ordering::Relaxed)
    }

    /// Operations that ended so far, whatever their outcome.
    pub fn finished(&self) -> u64 {
        self.finished.load(Ordering::Relaxed)
    }

    /// Makes the instance, which has this many `workers`, count its responses from now on.
    pub fn count_responses(&self, workers: u32) {
        self.responses.get_or_init(|| ResponseCounts::new(workers));
    }

    /// The responses of the instance up to `now`; `None` unless it counts them.
    pub fn responses(&self, now: Moment) -> Option<Responses> {
        Some(self.responses.get()?.read(now))
    }
}

/// The totals of one instance over the whole trial.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tally {
    /// Operations recorded as started.
    pub started: u64,
    /// Operations recorded as ended, by the code of their [`Outcome`].
    pub outcomes: [u64; Outcome::ALL.len()],
    /// Error counts by a short name for the kind of error. Names that begin with `register-`, such
    /// as `register-unreachable`, are errors of the Redis server that stores the protected data.
    pub errors: BTreeMap<&'static str, u64>,
    /// Failed requests with their reasons, including background and per-node requests.
    pub request_errors: RequestErrors,
    /// How often a Lua script of the lock or the resource store had to be reloaded.
    pub scripts_reloaded: u64,
    /// The number of requests that the lock sent to Redis or PostgreSQL.
    pub requests: u64,
    /// How often waiters were woken before acquiring a lock, by cause.
    pub wake_ups: WakeUps,
}

impl Tally {
    /// Operations recorded as ended.
    pub fn finished(&self) -> u64 {
        self.outcomes.iter().sum()
    }
}

/// The recorder of one instance; lives on its thread, shared by its workers.
pub struct Recorder {
    sink: RefCell<Box<dyn Sink>>,
    tally: RefCell<Tally>,
    gauge: Arc<Gauge>,
    /// The operation whose code is running on this thread, and its key.
    current: Cell<Option<(OpId, u32)>>,
    /// The cached current time, if the clock was read since the running task last awaited.
    latest: Cell<Option<Moment>>,
    /// Whether the server replied to the last release that the lock is still held, as it does for a
    /// reentrant lock whose hold count stays above zero. The lock client sets this just before its
    /// release returns, and the calling worker reads and resets it right after.
    pub(crate) still_held: Cell<bool>,
    /// The sleeps of the running operation between its acquire attempts. The operation keeps them
    /// itself while it awaits.
    pub(crate) sleeps: Cell<Sleeps>,
}

impl std::fmt::Debug for Recorder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Recorder").field("tally", &self.tally).finish_non_exhaustive()
    }
}

impl Recorder {
    /// A recorder into `sink`.
    pub fn new(sink: Box<dyn Sink>) -> Self {
        Self {
            sink: RefCell::new(sink),
            tally: RefCell::default(),
            gauge: Arc::default(),
            current: Cell::new(None),
            latest: Cell::new(None),
            still_held: Cell::new(false),
            sleeps: Cell::default(),
        }
    }

    /// Appends `event` and updates the totals.
    pub fn record(&self, event: Event) {
        match event.kind {
            EventKind::Start => self.tally.borrow_mut().started += 1,
            EventKind::AcquireReturn if event.outcome == StepOutcome::Ok => {
                count(&self.gauge.granted);
            }
            EventKind::Finish => self.count_end(event.arg),
            _ => {}
        }
        self.latest.set(Some(Moment(event.at)));
        self.sink.borrow_mut().push(event);
    }

    /// Counts the success of a request to an application, whose acquisitions are not recorded.
    pub(crate) fn count_success(&self) {
        count(&self.gauge.granted);
    }

    /// Counts a served operation of the load, whose scheduled start was `intended`.
    pub(crate) fn count_served(&self, intended: u64) {
        self.gauge.served.note(intended);
    }

    /// Notes that the worker in `slot` has taken an operation, if its responses are counted.
    pub(crate) fn begin_response(&self, slot: u32, intended: u64) -> Option<InFlight<'_>> {
        self.gauge.responses.get()?.begin(slot, intended)
    }

    fn count_end(&self, code: u64) {
        let code = usize::try_from(code).unwrap_or(usize::MAX);
        if let Some(sum) = self.tally.borrow_mut().outcomes.get_mut(code) {
            *sum += 1;
        }
        count(&self.gauge.finished);
    }

    /// Counts an error by its class.
    pub fn error(&self, class: &'static str) {
        *self.tally.borrow_mut().errors.entry(class).or_default() += 1;
    }

    /// Counts a failed request with its reason.
    pub fn request_failed(&self, request: &str, reason: &dyn std::fmt::Display) {
        self.tally.borrow_mut().request_errors.add(request, &reason.to_string(), 1);
    }

    /// Counts a script that had to be loaded again.
    pub fn script_reloaded(&self) {
        self.tally.borrow_mut().scripts_reloaded += 1;
    }

    /// Counts what woke waiters before they acquired a lock.
    pub fn woken(&self, more: WakeUps) {
        let mut tally = self.tally.borrow_mut();
        tally.wake_ups = tally.wake_ups.plus(more);
    }

    /// The operation whose code is running right now on this thread, and its key.
    pub fn current(&self) -> Option<(OpId, u32)> {
        self.current.get()
    }

    /// Sets the operation that is running on this thread.
    pub(crate) fn set_current(&self, op: Option<(OpId, u32)>) {
        self.current.set(op);
    }

    /// The time of the running task's last event if it has not awaited since, otherwise the current
    /// time.
    pub(crate) fn latest(&self) -> Moment {
        self.latest.get().unwrap_or_else(Moment::now)
    }

    /// Sets the cached current time. `None` forces the next use to read the clock.
    pub(crate) fn set_latest(&self, now: Option<Moment>) {
        self.latest.set(now);
    }

    /// Attributes the running operation's further events to the lock `key`.
    pub(crate) fn set_current_key(&self, key: u32) {
        self.current.set(self.current.get().map(|(op, _)| (op, key)));
    }

    /// The totals that other threads can read.
    pub fn gauge(&self) -> Arc<Gauge> {
        Arc::clone(&self.gauge)
    }

    /// The totals so far.
    pub fn tally(&self) -> Tally {
        self.tally.borrow().clone()
    }

    /// Flushes and closes the sink. Returns why recording stopped early, if it did. Later events
    /// are discarded.
    pub fn finish(&self) -> Option<String> {
        self.sink.replace(Box::new(NullSink)).finish()
    }
}

/// Replaces the sink of a finished recorder.
struct NullSink;

impl Sink for NullSink {
    fn push(&mut self, _: Event) {}

    fn finish(self: Box<Self>) -> Option<String> {
        None
    }
}
