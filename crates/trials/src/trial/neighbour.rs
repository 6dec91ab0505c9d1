//! The neighbour probe: a plain GET on the lock server at a low, constant rate, to measure how
//! locking affects other clients.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
pub(crate) use plan::neighbour::Neighbour;
use results::check::neighbour::NeighbourFacts;
use servers::network::redis_connection::PATIENCE;
use strategies::clock::Moment;
use strategies::redis::client::link::{RedisLink, Transport};
use strategies::strategy::ServerAddress;
use system::failure::Failure;
use system::signals::Signals;
use text::message::text;
use tokio::sync::oneshot;

/// Probe results: response latencies and a failure count.
#[derive(Debug, Clone, Default)]
pub(crate) struct Samples {
    /// The latency of each response, in nanoseconds.
    pub nanos: Vec<u64>,
    /// Probes that failed.
    pub failed: u64,
}

/// A running probe with its own thread and connection. It stops when dropped.
#[derive(Debug)]
pub struct Probe {
    stop: mpsc::Sender<()>,
    samples: oneshot::Receiver<Samples>,
}

/// A neighbour probe and its target.
#[derive(Debug, Clone)]
pub(crate) struct Visitor {
    /// The probe rate, and how long to probe before the load.
    pub neighbour: Neighbour,
    /// The server to probe.
    pub server: ServerAddress,
    /// The key to read. It need not exist.
    pub key: String,
}

impl Visitor {
    /// Probes from `from` to `until` on a new thread.
    pub(crate) fn probe(&self, (from, until): (Moment, Moment)) -> Result<Probe> {
        let (stop, stopped) = mpsc::channel();
        let (send, samples) = oneshot::channel();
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
                // Sleep until the next request is due, and end early if the probe is stopped or
                // dropped.
                if stopped.recv_timeout(due.since(Moment::now())) != Err(RecvTimeoutError::Timeout)
                {
                    break;
                }

                // If a slow response delayed this request, measure from its scheduled start. Any
                // other delay is caused by lockbench, and is excluded.
                let begun = if answered > due { due } else { Moment::now() };
                let get = |link| generator::neighbour::get(&runtime, link, &key);
                let done = link.as_ref().map_err(Clone::clone).and_then(get);
                answered = Moment::now();
                match done {
                    Ok(()) => samples.nanos.push(answered.0.saturating_sub(begun.0)),
                    Err(_) => samples.failed += 1,
                }
            }

            // A dropped probe has no receiver.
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
    /// Waits for the probe to finish and returns its samples.
    pub(crate) async fn samples(&mut self) -> Samples {
        (&mut self.samples).await.unwrap_or_default()
    }

    /// Stops the probe early.
    pub(crate) fn stop(&self) {
        // The probe may have finished already.
        let _ = self.stop.send(());
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Measures the baseline latency of `visitor` before the load starts. Fails if the user interrupts.
pub(crate) async fn quiet(
    visitor: Option<&Visitor>,
    signals: &mut Signals,
) -> Result<Option<Samples>, Failure> {
    let Some(visitor) = visitor else { return Ok(None) };
    let from = Moment::now();
    let mut probe = visitor.probe((from, from + visitor.neighbour.quiet))?;
    tokio::select! {
        samples = probe.samples() => Ok(Some(samples)),
        exit = signals.stop() => {
            Err(Failure { exit, error: anyhow!(text!("stopped-before-load")) })
        }
    }
}

/// Combines the samples from before and during a finished load. `None` if there was no probe.
pub(crate) async fn facts(quiet: Option<Samples>, probe: Option<Probe>) -> Option<NeighbourFacts> {
    let quiet = quiet?;
    let mut probe = probe?;
    probe.stop();
    let loaded = probe.samples().await;
    Some(NeighbourFacts {
        quiet_ns: quiet.nanos,
        loaded_ns: loaded.nanos,
        failed: quiet.failed + loaded.failed,
    })
}
