//! A tap on a proxy. It records the commands and replies that pass, and can interfere with the nth
//! request.
//!
//! A *request* is what a client sends at once, such as one command or a pipeline. Commands that
//! only maintain a connection are neither counted nor recorded, which also keeps logins out of the
//! record. Traffic that the tap does not decode is recorded by size.
//!
//! A [`Tap`] is shared by the connections of its proxy, and each connection has a `Conversation`.
//! That splits RESP into frames itself, and passes other protocols to a `Decoder` for MySQL,
//! PostgreSQL or ZooKeeper. An optional `Observer` chooses which requests are recorded. Each of
//! those goes to the [`Sink`] as a step of a timeline, with its meaning and with secrets masked, and
//! counts towards the *trap*: an [`Effect`] that is armed for the nth request. The tap of an
//! application has a `Redactor`, and a `View` then leaves out the values of its data.

#[cfg(test)]
mod contract;
pub(super) mod conversation;
pub mod decoding;
mod effect;
mod framing;
mod mysql;
pub mod observer;
mod postgres;
mod reader;
mod rejection;
mod resp;
pub mod screen;
mod sql;
pub mod statement;
mod view;
mod zookeeper;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use decoding::Decoding;
pub use effect::Effect;
use history::timeline::meaning::Meaning;
use history::timeline::{Kind, Step};
use observer::{Attention, Observed, Observer};
use screen::Screen;
use screen::permission::Permission;
use strategies::application::redaction::Redactor;
use strategies::clock::Moment;
use strategies::net::mask::Mask;
use tokio::sync::watch;
use view::View;

/// The most characters that are recorded of one argument, and of a whole command or reply.
const WORD_MAX: usize = 100;
const LINE_MAX: usize = 400;

/// Receives the steps that a tap records, with times of `CLOCK_MONOTONIC`.
pub type Sink = Arc<dyn Fn(Step) + Send + Sync>;

/// Records the requests and replies between a client and a server, and can interfere with one.
pub struct Tap {
    decoding: Decoding,
    client: String,
    server: String,
    sink: Sink,
    mask: Arc<Mask>,
    /// If set, this decides what is shown of the traffic, in place of `mask`.
    redactor: OnceLock<Arc<Redactor>>,
    /// Chooses the requests to record. Without an observer, every request is recorded.
    observer: OnceLock<Observer>,
    /// If set, this may change each Redis command before it is recorded and forwarded.
    editor: OnceLock<Editor>,
    /// If set, this decides which databases the clients may reach.
    permission: OnceLock<Arc<dyn Permission>>,
    /// Whether the offer of TLS is removed from the greeting of a MySQL server.
    hides_tls: AtomicBool,
    /// If set, this receives all traffic instead of `sink`, including what the observer ignores.
    diversion: Mutex<Option<Diversion>>,
    /// Whether the tap accepts any password on behalf of a Redis server that has none.
    accepts_passwords: AtomicBool,
    /// Whether a client has sent a password that the server would have rejected.
    has_accepted_password: AtomicBool,
    round_trips: AtomicU64,
    /// Locked from before the observer sees a request until that has triggered its trap. The
    /// observer reports a catch at once, and a `disarm` in between would leave the request held.
    admission: Mutex<()>,
    trap: Mutex<Option<ArmedTrap>>,
    /// The trap that is armed when `trap` triggers.
    next_trap: Mutex<Option<ArmedTrap>>,
    /// The effect of the trap, once it has triggered.
    triggered: watch::Sender<Option<Effect>>,
}

/// A trap that has not triggered yet.
struct ArmedTrap {
    effect: Effect,
    /// The number of requests up to and including the one that triggers it.
    requests_left: usize,
}

/// Takes the words of a Redis command, and returns others to send instead, if any.
pub(crate) type Editor = Box<dyn Fn(&[&[u8]]) -> Option<Vec<Vec<u8>>> + Send + Sync>;

/// Takes each step with the number of its connection.
type Diversion = Box<dyn Fn(u64, Step) + Send>;

impl std::fmt::Debug for Tap {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the tap between {} and {}", self.client, self.server)
    }
}

impl Tap {
    /// A tap for traffic with this `decoding`, whose steps name `client` and `server`.
    pub fn new(
        decoding: Decoding,
        client: &str,
        server: &str,
        sink: Sink,
        mask: Arc<Mask>,
    ) -> Arc<Self> {
        Arc::new(Self {
            decoding,
            client: client.to_owned(),
            server: server.to_owned(),
            sink,
            mask,
            redactor: OnceLock::new(),
            observer: OnceLock::new(),
            editor: OnceLock::new(),
            permission: OnceLock::new(),
            hides_tls: AtomicBool::new(false),
            diversion: Mutex::default(),
            accepts_passwords: AtomicBool::new(false),
            has_accepted_password: AtomicBool::new(false),
            round_trips: AtomicU64::new(0),
            admission: Mutex::default(),
            trap: Mutex::default(),
            next_trap: Mutex::default(),
            triggered: watch::Sender::new(None),
        })
    }

    /// Lets `redactor` decide what the tap shows of commands and replies.
    pub fn redact(&self, redactor: Arc<Redactor>) {
        self.redactor.get_or_init(|| redactor);
    }

    /// How often a client has sent bytes after a reply or on a new connection, whether or not they were
    /// recorded.
    pub fn round_trips(&self) -> u64 {
        self.round_trips.load(Ordering::Relaxed)
    }

    /// Lets `observer` choose what the tap records and traps. Does nothing if the tap has an observer.
    pub fn observe(&self, observer: Observer) {
        self.observer.get_or_init(|| observer);
    }

    /// Lets `editor` replace the words of each Redis command. Does nothing if the tap has an editor.
    pub fn edit(&self, editor: impl Fn(&[&[u8]]) -> Option<Vec<Vec<u8>>> + Send + Sync + 'static) {
        self.editor.get_or_init(|| Box::new(editor));
    }

    /// Lets the clients of the tap log in, or reach a database, only with `permission`.
    pub fn confine(&self, permission: Arc<dyn Permission>) {
        self.permission.get_or_init(|| permission);
    }

    /// Sets whether the tap removes the offer of TLS from the greeting of a MySQL server, so that the
    /// traffic of its clients stays readable.
    pub fn hide_tls(&self, hides: bool) {
        self.hides_tls.store(hides, Ordering::Relaxed);
    }

    /// Makes the tap accept any password for a Redis server that has none.
    pub fn accept_passwords(&self) {
        self.accepts_passwords.store(true, Ordering::Relaxed);
    }

    /// Whether a client of the tap has sent a password that its server would have rejected.
    pub fn has_accepted_password(&self) -> bool {
        self.has_accepted_password.load(Ordering::Relaxed)
    }

    /// Ends [`Recording::divert`](super::recording::Recording::divert).
    pub fn stop_recording(&self) {
        *self.diversion() = None;
    }

    /// Applies `effect` to the `nth` request from now, counted from 1.
    pub fn arm(&self, effect: Effect, nth: usize) {
        *self.trap.lock().unwrap_or_else(PoisonError::into_inner) =
            Some(ArmedTrap { effect, requests_left: nth });
    }

    /// Applies `effect` to the `nth` request after the one that triggers the current trap.
    pub fn arm_next(&self, effect: Effect, nth: usize) {
        *self.next_trap.lock().unwrap_or_else(PoisonError::into_inner) =
            Some(ArmedTrap { effect, requests_left: nth });
    }

    /// The effect of the trap, if it has triggered.
    pub fn triggered(&self) -> Option<Effect> {
        *self.triggered.borrow()
    }

    /// Removes the trap, and delivers whatever it holds back. Returns its effect if it triggered.
    pub fn disarm(&self) -> Option<Effect> {
        let _admission = self.admission();
        let mut trap = self.trap.lock().unwrap_or_else(PoisonError::into_inner);
        *trap = None;
        self.take_next_trap();
        self.triggered.send_replace(None)
    }

    fn admission(&self) -> MutexGuard<'_, ()> {
        self.admission.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The screen for a new connection, if its databases need permission.
    pub(super) fn screen(&self) -> Option<Screen> {
        Screen::new(self.decoding, Arc::clone(self.permission.get()?))
    }

    /// Changes whenever the trap triggers or is removed.
    pub(super) fn changes(&self) -> watch::Receiver<Option<Effect>> {
        self.triggered.subscribe()
    }

    /// Whether `request` is to be recorded. Sets the trap if the observer asks for it.
    fn is_recorded(&self, request: Observed<'_>) -> bool {
        let attention = self.observer.get().map_or(Attention::Record, |observe| observe(request));
        if let Attention::Trap(effect) = attention {
            self.arm(effect, 1);
        }
        attention != Attention::Ignore || self.diversion().is_some()
    }

    pub(crate) fn diversion(&self) -> MutexGuard<'_, Option<Diversion>> {
        self.diversion.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts a request, and returns the effect if it triggers the trap.
    fn count(&self) -> Option<Effect> {
        let mut trap = self.trap.lock().unwrap_or_else(PoisonError::into_inner);
        let ArmedTrap { effect, requests_left } = trap.take()?;
        if requests_left > 1 {
            *trap = Some(ArmedTrap { effect, requests_left: requests_left - 1 });
            return None;
        }

        *trap = self.take_next_trap();
        self.triggered.send_replace(Some(effect));
        Some(effect)
    }

    fn take_next_trap(&self) -> Option<ArmedTrap> {
        self.next_trap.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    fn view(&self) -> View {
        View::new(self.redactor.get().cloned())
    }

    /// One argument without secrets, on one line and shortened.
    fn safe(&self, word: &str) -> String {
        shortened(&self.safe_line(word), WORD_MAX)
    }

    /// Like `safe`, for text that fills a line.
    fn safe_line(&self, text: &str) -> String {
        // A redactor has masked the text, and its labels must stay as they are.
        let is_masked = self.redactor.get().is_some();
        let masked = if is_masked { text.to_owned() } else { self.mask.apply(text) };
        masked.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// Passes a request or a reply to the diversion if there is one, and otherwise to the sink.
    fn record(&self, connection: u64, kind: Kind, text: &str, mut meaning: Meaning) {
        meaning.command = meaning.command.map(|name| self.safe(&name));
        let step = Step::new(now_us(), kind, &self.client, shortened(text, LINE_MAX));
        let mut step = step.with_meaning(meaning);
        match &*self.diversion() {
            Some(divert) => {
                step.server.clone_from(&self.server);
                divert(connection, step);
            }
            None => self.send(step),
        }
    }

    /// Records that the trap has applied `effect`.
    fn remark(&self, effect: Effect) {
        self.send(Step::event(now_us(), &self.client, effect.remark().into()));
    }

    fn send(&self, mut step: Step) {
        step.server.clone_from(&self.server);
        (self.sink)(step);
    }
}

/// The time of a step that happens now.
pub fn now_us() -> u64 {
    Moment::now().0 / 1_000
}

/// `text` with at most `most` characters. The end is kept too, because names differ there.
pub fn shortened(text: &str, most: usize) -> String {
    let characters: Vec<char> = text.chars().collect();
    if characters.len() <= most {
        return text.to_owned();
    }

    // The last fifth is kept, and the ellipsis takes one character.
    let head = most - most / 5 - 1;
    let tail = characters.len() - most / 5;
    characters[..head].iter().chain(&['…']).chain(&characters[tail..]).collect()
}
