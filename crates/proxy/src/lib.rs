//! A TCP proxy between clients and one server, whose traffic can be delayed, blocked or reset at
//! run time.
//!
//! Each proxy has its own thread and runtime. It modifies no data except advertised addresses,
//! offers of encryption, and a request that its tap rejects.
//!
//! A [`Proxy`] is the handle to that thread: it sends a new `Condition` through a watch channel,
//! and reads the `Meters`. On the thread, `doorway` accepts connections, and `connection` pairs
//! each with one to the server. A `Pump` then runs for each direction. It reads bytes, applies the
//! drop rules, passes the bytes through the `Screen`, the `Tap` and the `Rewriter` if there are any,
//! and keeps them in a `Queue` until their delay is over.

pub mod adapter;
pub mod address;
pub mod condition;
pub mod counting;
pub mod counts;
pub mod recording;
mod resp;
mod rewrite;
pub mod tap;

mod connection;
mod delays;
mod doorway;
mod link;
mod meters;
mod pump;
mod queue;

use std::io;
use std::sync::atomic::Ordering;
use std::sync::{Arc, mpsc};
use std::thread::{self, JoinHandle};

use condition::{Condition, Door};
use counts::Counts;
use doorway::ReservedAddress;
use link::Link;
use meters::Meters;
use tokio::runtime::Builder;
use tokio::sync::watch;
use tokio::task::LocalSet;

use crate::adapter::Adapter;
use crate::recording::Track;
use crate::tap::Tap;

/// The settings for starting a proxy.
#[derive(Debug, Clone)]
pub struct Order {
    /// Host and port of the server, as in `127.0.0.1:6379` or `[::1]:6379`.
    pub server: String,
    /// Seed of the jitter.
    pub seed: u64,
    /// The delays and faults that apply from the start.
    pub condition: Condition,
}

/// A running proxy. Dropping it stops it and closes all its connections.
#[derive(Debug)]
pub struct Proxy {
    port: u16,
    /// Dropping this sender stops the thread.
    condition: Option<watch::Sender<Condition>>,
    meters: Arc<Meters>,
    thread: Option<JoinHandle<()>>,
}

impl Proxy {
    /// Starts listening where `adapter` says. The traffic passes through `tap`, if there is one.
    pub fn start(order: Order, adapter: Adapter, tap: Option<Arc<Tap>>) -> io::Result<Self> {
        let doorway = ReservedAddress::reserve(&adapter.listen)?;
        let port = doorway.port();
        let meters = Arc::new(Meters::default());
        let (condition, conditions) = watch::channel(order.condition);

        let inputs = ThreadInputs {
            server: order.server,
            adapter,
            tap,
            seed: order.seed,
            meters: Arc::clone(&meters),
            conditions,
        };
        let (started, start_result) = mpsc::channel();
        let thread = thread::Builder::new()
            .name(format!("proxy-{port}"))
            .spawn(move || serve(doorway, inputs, &started))?;
        start_result.recv().map_err(io::Error::other)??;

        Ok(Self { port, condition: Some(condition), meters, thread: Some(thread) })
    }

    /// The port on 127.0.0.1 that clients connect to.
    pub const fn port(&self) -> u16 {
        self.port
    }

    /// Changes the injected delays and faults, for both existing and new connections.
    pub fn set(&self, condition: Condition) {
        if condition.door == Door::Reset {
            self.meters.ordered_resets.fetch_add(1, Ordering::Relaxed);
        }
        if let Some(sender) = &self.condition {
            sender.send_replace(condition);
        }
    }

    /// Refuses new connections, or accepts them again, without changing the condition.
    pub fn refuse(&self, refuse: bool) {
        self.meters.refusing.store(refuse, Ordering::Relaxed);
        if let Some(sender) = &self.condition {
            // The accept loop reads `refusing` only when the condition changes, so wake it.
            sender.send_modify(|_| {});
        }
    }

    /// Records the connections that are opened from now on in `track`.
    pub fn record(&self, track: Option<Track>) {
        *self.meters.track() = track;
    }

    /// The source port of each client, with the source port that the server sees for it.
    pub fn source_ports(&self) -> Vec<(u16, u16)> {
        self.meters.source_ports().clone().into_iter().collect()
    }

    /// The traffic counts since the start.
    pub fn counts(&self) -> Counts {
        self.meters.counts()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.condition = None;
        if let Some(thread) = self.thread.take() {
            // A thread that panicked has ended as well.
            let _ = thread.join();
        }
    }
}

/// What the thread of a proxy needs to build its `Link` and to follow its condition.
struct ThreadInputs {
    server: String,
    adapter: Adapter,
    tap: Option<Arc<Tap>>,
    seed: u64,
    meters: Arc<Meters>,
    conditions: watch::Receiver<Condition>,
}

/// The body of a proxy's thread. Reports on `started` whether it could start listening.
fn serve(doorway: ReservedAddress, inputs: ThreadInputs, started: &mpsc::Sender<io::Result<()>>) {
    let ThreadInputs { server, adapter, tap, seed, meters, conditions } = inputs;
    let runtime = match Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        // The send fails only if the starting thread is no longer waiting.
        Err(error) => return drop(started.send(Err(error))),
    };

    LocalSet::new().block_on(&runtime, async move {
        let link = match Link::new(server, adapter, tap, seed, meters) {
            Ok(link) => link,
            Err(error) => return drop(started.send(Err(error))),
        };
        doorway.serve(link, conditions, started).await;
    });
}

#[cfg(test)]
mod tests;
