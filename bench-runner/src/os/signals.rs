//! Ctrl-C, SIGTERM and the end of the terminal: once to stop and save, twice to stop at once.

use std::time::Duration;

use anyhow::{Context, Result};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::exit::Exit;

/// How long each server that is asked something at the end may take to answer once somebody wants to stop.
const LAST_WORD: Duration = Duration::from_millis(300);

/// What the user has asked for so far.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wish {
    /// Go on.
    GoOn,
    /// Stop, save, judge, and end like this.
    Stop(Exit),
    /// End like this at once.
    Abort(Exit),
}

/// Listens to signals; clones hear the same.
#[derive(Debug, Clone)]
pub struct Signals {
    wish: watch::Receiver<Wish>,
}

impl Signals {
    /// Begins to listen, in a task of `tasks`.
    pub fn listen(tasks: &mut JoinSet<()>) -> Result<Self> {
        let interrupt = signal(SignalKind::interrupt()).context("cannot listen to SIGINT")?;
        let terminate = signal(SignalKind::terminate()).context("cannot listen to SIGTERM")?;
        let hangup = if outlives_terminal() {
            None
        } else {
            Some(signal(SignalKind::hangup()).context("cannot listen to SIGHUP")?)
        };
        let (sender, wish) = watch::channel(Wish::GoOn);
        tasks.spawn(forward(interrupt, (terminate, hangup), sender));
        Ok(Self { wish })
    }

    /// Signals that the returned sender raises, instead of the operating system.
    pub(crate) fn channel() -> (watch::Sender<Wish>, Self) {
        let (sender, wish) = watch::channel(Wish::GoOn);
        (sender, Self { wish })
    }

    /// How to end, if somebody asked for it.
    pub fn exit(&self) -> Option<Exit> {
        match *self.wish.borrow() {
            Wish::GoOn => None,
            Wish::Stop(exit) | Wish::Abort(exit) => Some(exit),
        }
    }

    /// Returns when somebody has asked to stop.
    pub async fn stop(&mut self) -> Exit {
        loop {
            if let Some(exit) = self.exit() {
                return exit;
            }
            self.next().await;
        }
    }

    /// Returns when somebody has asked twice.
    pub async fn abort(&mut self) -> Exit {
        loop {
            if let Wish::Abort(exit) = *self.wish.borrow() {
                return exit;
            }
            self.next().await;
        }
    }

    /// What `work` comes to; nothing if it lasts on after somebody has asked to stop. A server that is silent would keep him
    /// waiting.
    pub async fn spare<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        self.spare_for(LAST_WORD, work).await
    }

    /// The same, where `work` may go on for `limit` after the request to stop.
    pub(crate) async fn spare_for<T>(
        &self,
        limit: Duration,
        work: impl Future<Output = T>,
    ) -> Option<T> {
        let mut signals = self.clone();
        let impatience = async {
            signals.stop().await;
            sleep(limit).await;
        };
        tokio::select! {
            done = work => Some(done),
            () = impatience => None,
        }
    }

    async fn next(&mut self) {
        if self.wish.changed().await.is_err() {
            // Nobody listens to signals any more: no wish will ever come.
            std::future::pending::<()>().await;
        }
    }
}

/// Whether whoever started us had SIGHUP ignored, as `nohup` does: then it stays so.
fn outlives_terminal() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let ignored = ignored.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    // The first signal is SIGHUP.
    ignored.is_some_and(|mask| mask & 1 != 0)
}

async fn heard(signal: Option<&mut Signal>) -> Option<()> {
    match signal {
        Some(signal) => signal.recv().await,
        None => std::future::pending().await,
    }
}

async fn forward(
    mut interrupt: Signal,
    (mut terminate, mut hangup): (Signal, Option<Signal>),
    wish: watch::Sender<Wish>,
) {
    loop {
        let exit = tokio::select! {
            Some(()) = interrupt.recv() => Exit::Interrupted,
            Some(()) = terminate.recv() => Exit::Terminated,
            Some(()) = heard(hangup.as_mut()) => Exit::Terminated,
            else => return,
        };
        wish.send_modify(|wish| {
            *wish = match *wish {
                Wish::GoOn => Wish::Stop(exit),
                Wish::Stop(first) | Wish::Abort(first) => Wish::Abort(first),
            };
        });
    }
}
