//! Handles Ctrl-C, SIGTERM and SIGHUP: the first signal stops and saves the run, the second aborts
//! it.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context, Result};
use nix::sys::signal::{SIGXFSZ, SigSet};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::exit::Exit;

/// The timeout of each final request to a server after a stop has been requested.
const SHUTDOWN_GRACE: Duration = Duration::from_millis(300);

/// The shutdown state requested by the user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wish {
    /// Keep running.
    GoOn,
    /// Stop, save and check the results, then exit with this status.
    Stop(Exit),
    /// Exit immediately with this status.
    Abort(Exit),
}

/// A signal listener; all clones observe the same signals.
#[derive(Debug, Clone)]
pub struct Signals {
    wish: watch::Receiver<Wish>,
    sender: watch::Sender<Wish>,
    cause: Arc<OnceLock<String>>,
}

impl Signals {
    /// Starts listening in a task spawned on `tasks`.
    pub fn listen(tasks: &mut JoinSet<()>) -> Result<Self> {
        let interrupt = signal(SignalKind::interrupt()).context("cannot listen to SIGINT")?;
        let terminate = signal(SignalKind::terminate()).context("cannot listen to SIGTERM")?;
        let hangup = if hangup_is_ignored() {
            None
        } else {
            Some(signal(SignalKind::hangup()).context("cannot listen to SIGHUP")?)
        };

        let (sender, signals) = Self::channel();
        tasks.spawn(forward(interrupt, terminate, hangup, sender));
        Ok(signals)
    }

    /// Creates a listener that is driven by the returned sender instead of the operating system.
    pub fn channel() -> (watch::Sender<Wish>, Self) {
        let (sender, wish) = watch::channel(Wish::GoOn);
        (sender.clone(), Self { wish, sender, cause: Arc::default() })
    }

    /// Stops the run as a first signal does, unless it is already stopping.
    pub fn request_stop(&self, exit: Exit, cause: String) {
        self.cause.get_or_init(|| cause);
        self.sender.send_modify(|wish| {
            if *wish == Wish::GoOn {
                *wish = Wish::Stop(exit);
            }
        });
    }

    /// Why lockbench itself has stopped the run, if it has.
    pub fn cause(&self) -> Option<&String> {
        self.cause.get()
    }

    /// The exit status, if a stop has been requested.
    pub fn exit(&self) -> Option<Exit> {
        match *self.wish.borrow() {
            Wish::GoOn => None,
            Wish::Stop(exit) | Wish::Abort(exit) => Some(exit),
        }
    }

    /// Waits for a stop request.
    pub async fn stop(&mut self) -> Exit {
        loop {
            if let Some(exit) = self.exit() {
                return exit;
            }
            self.next().await;
        }
    }

    /// Waits for a second stop request.
    pub async fn abort(&mut self) -> Exit {
        loop {
            if let Wish::Abort(exit) = *self.wish.borrow() {
                return exit;
            }
            self.next().await;
        }
    }

    /// Returns the result of `work`, or `None` if it is still running shortly after a stop request.
    /// This keeps an unresponsive server from delaying shutdown.
    pub async fn spare<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        self.spare_for(SHUTDOWN_GRACE, work).await
    }

    /// Like `spare`, but `work` may continue for `limit` after the stop request.
    pub async fn spare_for<T>(&self, limit: Duration, work: impl Future<Output = T>) -> Option<T> {
        let mut signals = self.clone();
        let deadline = async {
            signals.stop().await;
            sleep(limit).await;
        };
        tokio::select! {
            done = work => Some(done),
            () = deadline => None,
        }
    }

    async fn next(&mut self) {
        // This fails only without a sender, and `self` has one.
        let _ = self.wish.changed().await;
    }
}

/// Makes a write beyond the file size limit (`ulimit -f`) fail like one to a full disk, instead of
/// killing the process. Threads that start later inherit this.
pub fn survive_file_size_limit() {
    // Blocking a valid signal cannot fail.
    let _ = SigSet::from(SIGXFSZ).thread_block();
}

/// Whether the parent process set SIGHUP to be ignored, as `nohup` does. If so, it stays ignored.
fn hangup_is_ignored() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let ignored = ignored.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    // The lowest bit is SIGHUP.
    ignored.is_some_and(|mask| mask & 1 != 0)
}

/// Waits for `signal`, or forever if it is `None`.
async fn receive(signal: Option<&mut Signal>) -> Option<()> {
    match signal {
        Some(signal) => signal.recv().await,
        None => std::future::pending().await,
    }
}

/// Turns the first signal into a stop and any further one into an abort, with the exit status of
/// the first.
async fn forward(
    mut interrupt: Signal,
    mut terminate: Signal,
    mut hangup: Option<Signal>,
    wish: watch::Sender<Wish>,
) {
    loop {
        let exit = tokio::select! {
            Some(()) = interrupt.recv() => Exit::Interrupted,
            Some(()) = terminate.recv() => Exit::Terminated,
            Some(()) = receive(hangup.as_mut()) => Exit::Terminated,
            else => return,
        };

        tracing::info!(?exit, "received a signal");
        wish.send_modify(|wish| {
            *wish = match *wish {
                Wish::GoOn => Wish::Stop(exit),
                Wish::Stop(first) | Wish::Abort(first) => Wish::Abort(first),
            };
        });
    }
}
