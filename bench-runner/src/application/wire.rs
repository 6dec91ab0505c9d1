//! What the taps behind an application's instances record, and the traps that they wait with.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use results::audit::timeline::Step;
use results::internal::http::{CacheLog, Rebuild};
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use traffic::internal::tap::{Attention, Content, Observed, Observer};
use traffic::proxy::tap::{Effect, Sink, now_us};

use crate::application::commands::{Data, Shape, Verb, is_sql};

/// The most steps in one recording, which only a client without pauses reaches.
const STEPS_MAX: usize = 20_000;

/// SQL statements are counted in this many slices of each second.
const SLICES: u64 = 10;

/// One recorded command.
#[derive(Debug, Clone)]
pub(crate) struct Sent {
    pub(crate) instance: usize,
    pub(crate) at_us: u64,
    pub(crate) connection: u64,
    /// Whether its connection had a transaction open before it.
    pub(crate) in_transaction: bool,
    pub(crate) shape: Shape,
    /// Its Redis key, which may have a secret.
    pub(crate) key: Vec<u8>,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Recording {
    pub(crate) sent: Vec<Sent>,
    pub(crate) steps: Vec<Step>,
}

/// The command that a trap waits for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Target {
    /// The next write of stock or orders.
    Write,
    /// One of this shape, after so many others of it.
    Like(Shape, usize),
}

struct Trap {
    /// `None` for whichever instance comes first.
    instance: Option<usize>,
    target: Target,
    effect: Effect,
}

#[derive(Default)]
struct State {
    data: Data,
    recording: Option<Recording>,
    /// The commands of background jobs, which are not recorded.
    background: HashSet<Shape>,
    traps: Vec<Trap>,
    caught: Vec<usize>,
    /// The numbers in the command that was caught last.
    numbers: Vec<u64>,
    /// The connections whose open transaction has written stock or orders.
    writers: HashSet<u64>,
    /// During the load of a cache.
    cache: Option<CacheLog>,
    /// The current slice of time, and its statements.
    slice: (u64, u64),
}

/// Shared by all taps of one application.
#[derive(Clone, Default)]
pub(crate) struct Wire(Arc<Mutex<State>>);

impl Wire {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts over for a workload with this `data`.
    pub(crate) fn reset(&self, data: Data) {
        *self.state() = State { data, ..State::default() };
    }

    /// Lets only statements for `item` count as rebuilds.
    pub(super) fn focus(&self, item: u64) {
        self.state().data.item = item.to_string();
    }

    /// Adds rebuilds and other statements to `log` from now on. Returns the previous one.
    pub(crate) fn count_into(&self, log: Option<CacheLog>) -> Option<CacheLog> {
        std::mem::replace(&mut self.state().cache, log)
    }

    pub(super) fn sink(&self) -> Sink {
        let wire = self.clone();
        Arc::new(move |step| wire.add(step))
    }

    pub(super) fn observer(&self, instance: usize, backend: BackendKind) -> Observer {
        let wire = self.clone();
        Box::new(move |request| wire.state().observe(instance, backend, request))
    }

    /// Adds `step` to the recording, if there is one.
    pub(crate) fn add(&self, step: Step) {
        if let Some(recording) = &mut self.state().recording
            && recording.steps.len() < STEPS_MAX
        {
            recording.steps.push(step);
        }
    }

    pub(crate) fn start_recording(&self) {
        self.state().recording = Some(Recording::default());
    }

    /// The commands that were recorded so far.
    pub(crate) fn sent(&self) -> Vec<Sent> {
        self.state().recording.as_ref().map(|it| it.sent.clone()).unwrap_or_default()
    }

    pub(crate) fn end_recording(&self) -> Recording {
        self.state().recording.take().unwrap_or_default()
    }

    /// Leaves the commands of an `idle` application out of later recordings. A request may send the
    /// same for its stock, its orders and its transaction, so those stay.
    pub(crate) fn ignore(&self, idle: Recording) {
        let shapes = idle.sent.into_iter().map(|it| it.shape);
        let is_shared = |it: &Shape| it.is_data() || it.is_sql() && it.verb != Verb::Read;
        self.state().background =
            shapes.filter(|it| !is_shared(it) && it.verb != Verb::Unknown).collect();
    }

    pub(crate) fn set_trap(&self, instance: Option<usize>, target: Target, effect: Effect) {
        self.state().traps.push(Trap { instance, target, effect });
    }

    /// The instances that were caught, in order.
    pub(crate) fn caught(&self) -> Vec<usize> {
        self.state().caught.clone()
    }

    /// The instance that is held back, and the one of `items` that its command names.
    pub(crate) fn caught_item(&self, items: &Range<u64>) -> Option<(usize, u64)> {
        let state = self.state();
        Some((*state.caught.last()?, *state.numbers.iter().find(|it| items.contains(it))?))
    }

    pub(super) fn remove_traps(&self) {
        let mut state = self.state();
        state.traps.clear();
        state.caught.clear();
    }
}

fn numbers(content: Content<'_>) -> Vec<u64> {
    let words = match content {
        Content::Command(words) => words,
        Content::Line(line) => &[line.as_bytes()],
    };
    let digits = words.iter().flat_map(|word| word.split(|it| !it.is_ascii_digit()));
    digits.filter_map(|it| str::from_utf8(it).ok()?.parse().ok()).collect()
}

impl State {
    fn observe(&mut self, instance: usize, backend: BackendKind, seen: Observed<'_>) -> Attention {
        let is_watched = self.recording.is_some() || !self.traps.is_empty();
        if !is_watched && (self.cache.is_none() || !is_sql(backend)) {
            return Attention::Ignore;
        }
        let Observed { connection, in_transaction, content } = seen;
        let (mut shape, key) = self.data.classify(backend, content);
        if matches!(shape.verb, Verb::Commit | Verb::End) && !self.writers.remove(&connection) {
            shape.verb = Verb::End;
        } else if shape.is_write() && shape.is_sql() {
            self.writers.insert(connection);
        }
        self.count(instance, &shape);
        if !is_watched || self.background.contains(&shape) {
            return Attention::Ignore;
        }
        let attention = match (self.spring(instance, &shape), content) {
            (Some(effect), _) => {
                self.numbers = numbers(content);
                Attention::Trap(effect)
            }
            // A login is not worth showing, nor is the preparation of a statement that follows.
            (None, Content::Line(line)) if shape.is_sql() => {
                let is_routine =
                    shape.verb == Verb::Unknown || line == "PING" || line.starts_with("PREPARE ");
                if is_routine { Attention::Ignore } else { Attention::Record }
            }
            (None, _) => Attention::Record,
        };
        if let Some(recording) = self.recording.as_mut().filter(|it| it.sent.len() < STEPS_MAX) {
            let at_us = now_us();
            recording.sent.push(Sent { instance, at_us, connection, in_transaction, shape, key });
        }
        attention
    }

    fn count(&mut self, instance: usize, shape: &Shape) {
        let is_statement =
            shape.is_sql() && matches!(shape.verb, Verb::Read | Verb::Guard | Verb::Write);
        let Some(log) = self.cache.as_mut().filter(|_| is_statement) else { return };
        let (at, instance) = (Moment::now().0, instance.try_into().unwrap_or(u8::MAX));
        log.rebuilds.extend(shape.is_write().then_some(Rebuild { at, instance }));
        let slice = at / (1_000_000_000 / SLICES);
        self.slice = (slice, if self.slice.0 == slice { self.slice.1 + 1 } else { 1 });
        log.peak_statements = log.peak_statements.max(self.slice.1 * SLICES);
    }

    /// The effect of the trap that a command of this `shape` triggers, if any.
    fn spring(&mut self, instance: usize, shape: &Shape) -> Option<Effect> {
        let index = self.traps.iter_mut().position(|trap| {
            trap.instance.is_none_or(|it| it == instance)
                && match &mut trap.target {
                    Target::Write => shape.is_write(),
                    Target::Like(wanted, before) => {
                        wanted == shape && std::mem::replace(before, before.saturating_sub(1)) == 0
                    }
                }
        })?;
        self.caught.push(instance);
        Some(self.traps.remove(index).effect)
    }
}
