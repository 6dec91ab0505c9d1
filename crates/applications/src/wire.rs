//! Records the commands that an application's instances send to their servers, and sets traps for
//! them.
//!
//! The taps of all instances report to one `Wire`, so it sees their commands in one order. A *trap*
//! waits for one command, and has the tap apply an effect to it, such as holding it back.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use history::http::rebuilds::{CacheLog, Rebuild};
use history::timeline::{Kind, Step};
use proxy::tap::observer::{Attention, Content, Observed, Observer};
use proxy::tap::{Effect, Sink, now_us};
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use text::audit::Code;

use crate::commands::{Key, Shape, Verb, is_sql};
use crate::data::Data;

/// The most steps in one recording, which only a client without pauses reaches.
const STEPS_MAX: usize = 20_000;

/// SQL statements are counted in this many slices of each second.
const SLICES: u64 = 10;

/// One recorded command.
#[derive(Debug, Clone)]
pub struct Sent {
    pub instance: usize,
    pub at_us: u64,
    pub connection: u64,
    /// Whether the connection had a transaction open before the command.
    pub in_transaction: bool,
    pub shape: Shape,
    pub key: Key,
    /// The keys of a script after its first.
    pub further_keys: Vec<Key>,
    /// The table or the name that the command locks in a database.
    pub sql_lock: Option<Key>,
    /// Whether the command names the item that was created last.
    pub names_item: bool,
}

#[derive(Debug, Clone, Default)]
pub struct Recording {
    pub sent: Vec<Sent>,
    pub steps: Vec<Step>,
}

impl Recording {
    /// Whether it has an event with one of these `codes`.
    pub fn has_event(&self, codes: &[Code]) -> bool {
        let mut messages = self.steps.iter().flat_map(|step| &step.message);
        messages.any(|message| codes.contains(&message.code))
    }

    /// Removes the steps for commands and their replies, which cannot be told apart among many
    /// requests.
    #[must_use]
    pub fn without_traffic(mut self) -> Self {
        self.steps.retain(|step| !is_traffic(step));
        self
    }
}

const fn is_traffic(step: &Step) -> bool {
    matches!(step.kind, Kind::Request | Kind::Reply)
}

/// The command that a trap waits for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    /// The next command that a lock must protect. See [`Shape::is_critical`].
    Critical,
    /// A command of this shape, after this many others of the shape have passed.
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
    /// The commands of background jobs with the stems of their keys, which are not recorded.
    background: HashSet<(Shape, Vec<u8>)>,
    /// The connections with a recorded statement since the end of their last transaction.
    shown: HashSet<u64>,
    has_seen_sql: bool,
    traps: Vec<Trap>,
    /// The instance of each command that has triggered a trap, in order.
    caught: Vec<usize>,
    /// How many of the caught commands are held back.
    held: usize,
    /// The numbers in the command that was caught last.
    caught_numbers: Vec<u64>,
    /// The connections whose open transaction has written stock or orders.
    writers: HashSet<u64>,
    /// Where rebuilds and statements are counted, during the load of a cache.
    cache: Option<CacheLog>,
    /// The index of the current slice of time.
    slice: u64,
    /// The number of SQL statements in that slice.
    statements_in_slice: u64,
}

/// The recording and the traps that all taps of one application share.
#[derive(Clone, Default)]
pub struct Wire(Arc<Mutex<State>>);

impl Wire {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts over for a workload with this `data`.
    pub fn reset(&self, data: Data) {
        let mut state = self.state();
        *state = State { data, has_seen_sql: state.has_seen_sql, ..State::default() };
    }

    /// Whether an instance has got past the login of a database.
    pub(super) fn has_seen_sql(&self) -> bool {
        self.state().has_seen_sql
    }

    /// Makes `item` the one that commands are compared with.
    pub(super) fn focus(&self, item: u64) {
        self.state().data.item = item;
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
    pub fn add(&self, step: Step) {
        if let Some(recording) = &mut self.state().recording
            && (recording.steps.len() < STEPS_MAX || !is_traffic(&step))
        {
            recording.steps.push(step);
        }
    }

    pub fn start_recording(&self) {
        self.state().recording = Some(Recording::default());
    }

    /// The commands that were recorded so far.
    pub fn sent(&self) -> Vec<Sent> {
        self.sent_after(0)
    }

    /// The recorded commands after the first `count`.
    pub fn sent_after(&self, count: usize) -> Vec<Sent> {
        self.state()
            .recording
            .as_ref()
            .and_then(|recording| recording.sent.get(count..))
            .unwrap_or_default()
            .to_vec()
    }

    /// Leaves what happens during `work` out of the recording.
    pub(super) async fn unrecorded<T>(&self, work: impl Future<Output = T>) -> T {
        let recording = self.state().recording.take();
        let result = work.await;
        self.state().recording = recording;
        result
    }

    pub fn end_recording(&self) -> Recording {
        self.state().recording.take().unwrap_or_default()
    }

    /// Leaves the commands of an `idle` application out of later recordings, unless they name the
    /// item.
    pub fn ignore(&self, idle: &Recording) {
        let jobs = idle.sent.iter().filter(|sent| {
            sent.shape.is_understood() && !matches!(sent.shape.verb, Verb::Commit | Verb::End)
        });
        self.state().background = jobs.map(|sent| (sent.shape.clone(), sent.key.stem())).collect();
    }

    pub fn set_trap(&self, instance: Option<usize>, target: Target, effect: Effect) {
        self.state().traps.push(Trap { instance, target, effect });
    }

    /// The instances that were caught, in order.
    pub fn caught(&self) -> Vec<usize> {
        self.state().caught.clone()
    }

    /// When the recording first had the event `code` for `instance`, in microseconds.
    pub fn time_of(&self, code: Code, instance: &str) -> Option<u64> {
        let state = self.state();
        let mut steps = state.recording.iter().flat_map(|recording| &recording.steps);
        let event = steps.find(|step| step.client == instance && step.message == Some(code.into()));
        event.map(|step| step.at_us)
    }

    /// Whether the recording has an event with one of these `codes`.
    pub fn has_event(&self, codes: &[Code]) -> bool {
        self.state().recording.as_ref().is_some_and(|recording| recording.has_event(codes))
    }

    /// Whether a server has sent the reply that a trap holds back.
    pub fn has_held_reply(&self) -> bool {
        let state = self.state();
        let mut steps = state.recording.iter().flat_map(|recording| &recording.steps);
        let is_trap = |step: &&Step| step.message == Some(Code::ReplyHeld.into());
        let Some(trap) = steps.find(is_trap) else { return false };
        steps.any(|step| {
            step.kind == Kind::Reply && (&step.client, &step.server) == (&trap.client, &trap.server)
        })
    }

    pub fn held(&self) -> usize {
        self.state().held
    }

    /// The instance that is held back, and the one of `items` that its command names.
    pub(crate) fn caught_item(&self, items: &Range<u64>) -> Option<(usize, u64)> {
        let state = self.state();
        Some((
            *state.caught.last()?,
            *state.caught_numbers.iter().find(|number| items.contains(number))?,
        ))
    }

    pub(super) fn remove_traps(&self) {
        let mut state = self.state();
        state.traps.clear();
        state.caught.clear();
        state.held = 0;
    }
}

/// All unsigned integers in a command, among which the item is looked for.
fn numbers(content: Content<'_>) -> Vec<u64> {
    let words = match content {
        Content::Command(words) => words.to_vec(),
        Content::Sql(executed) => executed
            .iter()
            .flat_map(|execution| execution.values.iter().chain([&execution.text]))
            .map(String::as_bytes)
            .collect(),
        Content::Other | Content::Unreadable(_) => Vec::new(),
    };
    let digits = words.iter().flat_map(|word| word.split(|byte| !byte.is_ascii_digit()));
    digits.filter_map(|number| str::from_utf8(number).ok()?.parse().ok()).collect()
}

impl State {
    /// Classifies and records the request `seen`, and tells its tap what to do with it.
    fn observe(&mut self, instance: usize, backend: BackendKind, seen: Observed<'_>) -> Attention {
        let Observed { connection, in_transaction, content, .. } = seen;
        self.has_seen_sql |= matches!(content, Content::Sql(_));

        // Under plain load, most requests need not be classified.
        let is_watched = self.recording.is_some() || !self.traps.is_empty();
        let is_counted = self.cache.is_some() && is_sql(backend);
        if !(is_watched || is_counted) || matches!(content, Content::Sql([])) {
            return Attention::Ignore;
        }

        let (mut shape, key) = Shape::of(backend, seen, &self.data);
        let numbers = numbers(content);
        self.count_statement(instance, &shape);
        if !is_watched {
            return Attention::Ignore;
        }

        let names_item = numbers.contains(&self.data.item);
        if !names_item && self.background.contains(&(shape.clone(), key.stem())) {
            return Attention::Ignore;
        }

        let is_shown = if shape.is_sql() {
            self.follow_transaction(&mut shape, seen)
        } else {
            shape.verb != Verb::Poll
        };
        let attention = match self.trigger_trap(instance, &shape) {
            Some(effect) => {
                self.caught_numbers = numbers;
                Attention::Trap(effect)
            }
            None if is_shown => Attention::Record,
            None => Attention::Ignore,
        };

        if let Some(recording) = &mut self.recording
            && recording.sent.len() < STEPS_MAX
        {
            recording.sent.push(Sent {
                instance,
                at_us: now_us(),
                connection,
                in_transaction,
                further_keys: shape.further_keys(seen),
                sql_lock: shape.sql_lock(seen),
                shape,
                key,
                names_item,
            });
        }
        attention
    }

    /// Tracks the transaction of the request's connection, and changes `shape` to [`Verb::End`] for
    /// a commit without a critical write. Returns whether the request is worth showing, which a
    /// login, a setting and the end of a background job are not.
    fn follow_transaction(
        &mut self,
        shape: &mut Shape,
        Observed { connection, in_transaction, .. }: Observed<'_>,
    ) -> bool {
        if !in_transaction {
            self.writers.remove(&connection);
        }

        if matches!(shape.verb, Verb::Commit | Verb::End) {
            if !self.writers.remove(&connection) {
                shape.verb = Verb::End;
            }
            return self.shown.remove(&connection);
        }

        if shape.is_critical() {
            self.writers.insert(connection);
        }
        if shape.is_statement() {
            self.shown.insert(connection);
        }
        shape.is_statement() || in_transaction
    }

    /// Adds a SQL statement to the log of a cache, if there is one.
    fn count_statement(&mut self, instance: usize, shape: &Shape) {
        let Some(log) = &mut self.cache else { return };
        if !shape.is_statement() {
            return;
        }

        let at = Moment::now().0;
        if shape.topics.rebuild {
            log.rebuilds.push(Rebuild { at, instance: instance.try_into().unwrap_or(u8::MAX) });
        }

        let slice = at / (1_000_000_000 / SLICES);
        if slice != self.slice {
            self.slice = slice;
            self.statements_in_slice = 0;
        }
        self.statements_in_slice += 1;
        log.peak_statements = log.peak_statements.max(self.statements_in_slice * SLICES);
    }

    /// Removes the first trap that a command of this `shape` triggers, and returns its effect.
    fn trigger_trap(&mut self, instance: usize, shape: &Shape) -> Option<Effect> {
        let index = self.traps.iter_mut().position(|trap| trap.offer(instance, shape))?;
        let effect = self.traps.remove(index).effect;

        self.caught.push(instance);
        if effect == Effect::HoldRequest {
            self.held += 1;
        }
        Some(effect)
    }
}

impl Trap {
    /// Returns whether a command of this `shape` from `instance` triggers the trap. A command that
    /// the trap must first let pass is counted.
    fn offer(&mut self, instance: usize, shape: &Shape) -> bool {
        if self.instance.is_some_and(|wanted| wanted != instance) {
            return false;
        }
        match &mut self.target {
            Target::Critical => shape.is_critical(),
            Target::Like(wanted, _) if wanted != shape => false,
            Target::Like(_, 0) => true,
            Target::Like(_, to_skip) => {
                *to_skip -= 1;
                false
            }
        }
    }
}
