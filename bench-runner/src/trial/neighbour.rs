//! A neighbour of the lock: a plain GET on the same server, at a slow and steady rate, to see what the locks do to others.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use results::check::neighbour::NeighbourFacts;
use strategies::clock::Moment;
use strategies::redis::client::link::{RedisLink, Transport};
use strategies::strategy::ServerAddress;
use tokio::sync::oneshot;

use crate::failure::Failure;
use crate::network::redis_connection::PATIENCE;
use crate::os::signals::Signals;
pub use crate::plan::neighbour::{MOST, Neighbour};

/// What was probed: answers, and probes without one.
#[derive(Debug, Clone, Default)]
pub struct Samples {
    /// How long each answer took, nanoseconds.
    pub nanos: Vec<u64>,
    /// Probes that failed.
    pub failed: u64,
}

/// A probe at work, on a thread and a connection of its own. Dropped, it stops.
#[derive(Debug)]
pub struct Probe {
    stop: mpsc::Sender<()>,
    samples: oneshot::Receiver<Samples>,
}

/// A neighbour with an address to ask.
#[derive(Debug, Clone)]
pub struct Visitor {
    /// How often, and how long before the load.
    pub neighbour: Neighbour,
    /// Whom.
    pub server: ServerAddress,
    /// For what; it needs not exist.
    pub key: String,
}

impl Visitor {
    /// Probes from one moment to another.
    ///
    /// # Errors
    ///
    /// When there is no thread to be had.
    pub fn probe(&self, (from, until): (Moment, Moment)) -> Result<Probe> {
        let ((stop, stopped), (send, samples)) = (mpsc::channel(), oneshot::channel());
        let key = self.key.clone();
        let server = self.server.clone();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let period = Duration::from_secs_f64(1.0 / self.neighbour.rate);
        let work = move || {
            let link = RedisLink::unopened(
                &server,
                Transport { response_timeout: PATIENCE, connect_timeout: PATIENCE, nodelay: true },
            );
            let mut samples = Samples::default();
            let mut answered = from;
            for due in (0..).map(|count| from + period * count).take_while(|due| *due < until) {
                // Told to stop, or dropped.
                if stopped.recv_timeout(due.since(Moment::now())) != Err(RecvTimeoutError::Timeout)
                {
                    break;
                }
                // Late behind an answer, it has been waiting since it was due; late on its own, that is our doing.
                let begun = if answered > due { due } else { Moment::now() };
                let done = link.as_ref().map_err(Clone::clone).and_then(|link| {
                    runtime.block_on(link.query::<()>(redis::cmd("GET").arg(&key)))
                });
                answered = Moment::now();
                match done {
                    Ok(()) => samples.nanos.push(answered.0.saturating_sub(begun.0)),
                    Err(_) => samples.failed += 1,
                }
            }
            // Nobody waits for a probe that was dropped.
            let _ = send.send(samples);
        };
        thread::Builder::new()
            .name("neighbour".into())
            .spawn(work)
            .context("could not start the neighbour probe")?;
        Ok(Probe { stop, samples })
    }
}

impl Probe {
    /// What was probed, when the time is over.
    pub async fn samples(&mut self) -> Samples {
        (&mut self.samples).await.unwrap_or_default()
    }

    /// Ends before its time.
    pub fn stop(&self) {
        // One that is over already need not be told.
        let _ = self.stop.send(());
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        self.stop();
    }
}

/// What `visitor` feels before the load begins.
///
/// # Errors
///
/// When the user wants to stop meanwhile.
pub async fn quiet(
    visitor: Option<&Visitor>,
    signals: &mut Signals,
) -> Result<Option<Samples>, Failure> {
    let Some(visitor) = visitor else { return Ok(None) };
    let from = Moment::now();
    let mut probe = visitor.probe((from, from + visitor.neighbour.quiet))?;
    tokio::select! {
        samples = probe.samples() => Ok(Some(samples)),
        exit = signals.stop() => {
            Err(Failure { exit, error: anyhow!("interrupted before the load began") })
        }
    }
}

/// All that a neighbour felt, before and beside a load that is over; `None` if there was none.
pub async fn facts(quiet: Option<Samples>, probe: Option<Probe>) -> Option<NeighbourFacts> {
    let (quiet, mut probe) = (quiet?, probe?);
    probe.stop();
    let loaded = probe.samples().await;
    Some(NeighbourFacts {
        quiet_ns: quiet.nanos,
        loaded_ns: loaded.nanos,
        failed: quiet.failed + loaded.failed,
    })
}
