//! A tap on a proxy. It records the commands and replies that pass, and can interfere with the nth
//! request.
//!
//! A *request* is what a client sends at once, such as one command or a pipeline. Commands that
//! only maintain a connection are neither counted nor recorded, which also keeps logins out of the
//! record. Traffic that the tap does not decode is recorded by size.

pub(super) mod conversation;
pub(crate) mod decoding;
mod effect;
mod framing;
mod mysql;
pub(crate) mod observer;
mod postgres;
mod reader;
mod resp;
mod sql;
mod zookeeper;

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use results::audit::timeline::{Kind, Step};
use strategies::clock::Moment;
use strategies::driver::secrets::Mask;
use tokio::sync::watch;

use decoding::Decoding;
pub use effect::Effect;
use observer::{Attention, Observed, Observer};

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
    /// Without one, every request is recorded.
    pub(crate) observer: OnceLock<Observer>,
    pub(crate) hides_tls: AtomicBool,
    /// While there is one, it gets all traffic in the place of `sink`, whatever the observer says.
    diversion: Mutex<Option<Diversion>>,
    /// Whether it accepts any Redis password in the place of its server, and whether it has had to.
    pub(crate) accepts_passwords: AtomicBool,
    pub(crate) has_accepted_password: AtomicBool,
    /// The effect, and how many requests are left up to the one that triggers it.
    trap: Mutex<Option<(Effect, usize)>>,
    /// The trap that is set when that one triggers.
    pub(crate) next_trap: Mutex<Option<(Effect, usize)>>,
    /// The effect of the trap, once it has triggered.
    triggered: watch::Sender<Option<Effect>>,
}

/// Takes each step with the number of its connection.
type Diversion = Box<dyn Fn(u64, Step) + Send>;

impl std::fmt::Debug for Tap {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the tap between {} and {}", self.client, self.server)
    }
}

impl Tap {
    /// A tap for Redis, whose steps name `client` and `server`.
    pub fn new(client: &str, server: &str, sink: Sink, mask: Arc<Mask>) -> Arc<Self> {
        Self::decoding(Decoding::Resp, client, server, sink, mask)
    }

    pub(crate) fn decoding(
        decoding: Decoding,
        client: &str,
        server: &str,
        sink: Sink,
        mask: Arc<Mask>,
    ) -> Arc<Self> {
        let client = client.to_owned();
        let server = server.to_owned();
        let trap = Mutex::default();
        let triggered = watch::Sender::new(None);
        let (observer, hides_tls, accepts_passwords, has_accepted_password) = Default::default();
        Arc::new(Self {
            decoding,
            client,
            server,
            sink,
            mask,
            observer,
            hides_tls,
            accepts_passwords,
            has_accepted_password,
            trap,
            next_trap: Mutex::default(),
            diversion: Mutex::default(),
            triggered,
        })
    }

    /// Applies `effect` to the `nth` request from now, counted from 1.
    pub fn arm(&self, effect: Effect, nth: usize) {
        *self.trap.lock().unwrap_or_else(PoisonError::into_inner) = Some((effect, nth));
    }

    /// The effect of the trap, if it has triggered.
    pub fn triggered(&self) -> Option<Effect> {
        *self.triggered.borrow()
    }

    /// Removes the trap, and delivers whatever it holds back. Returns its effect if it triggered.
    pub fn disarm(&self) -> Option<Effect> {
        let mut trap = self.trap.lock().unwrap_or_else(PoisonError::into_inner);
        *trap = None;
        self.take_next_trap();
        self.triggered.send_replace(None)
    }

    /// Changes whenever the trap triggers or is removed.
    pub(super) fn changes(&self) -> watch::Receiver<Option<Effect>> {
        self.triggered.subscribe()
    }

    /// Whether `request` is to be recorded. Sets the trap if the observer asks for it.
    fn attends(&self, request: Observed<'_>) -> bool {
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
        let (effect, left) = trap.take()?;
        if left > 1 {
            *trap = Some((effect, left - 1));
            return None;
        }
        *trap = self.take_next_trap();
        self.triggered.send_replace(Some(effect));
        Some(effect)
    }

    fn take_next_trap(&self) -> Option<(Effect, usize)> {
        self.next_trap.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    /// One argument without secrets, on one line and shortened.
    fn safe(&self, word: &str) -> String {
        shortened(&self.safe_line(word), WORD_MAX)
    }

    /// Like `safe`, for text that fills a line.
    fn safe_line(&self, text: &str) -> String {
        self.mask.apply(text).split_whitespace().collect::<Vec<_>>().join(" ")
    }

    fn record(&self, connection: u64, kind: Kind, text: &str) {
        let mut step = Step::new(now_us(), kind, &self.client, shortened(text, LINE_MAX));
        match &*self.diversion() {
            Some(divert) => {
                step.server.clone_from(&self.server);
                divert(connection, step);
            }
            None => self.send(step),
        }
    }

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
    let head = most - most / 5 - 1;
    let tail = characters.len() - most / 5;
    characters[..head].iter().chain(&['…']).chain(&characters[tail..]).collect()
}
