//! Pauses or kills agents (load-generating processes) while a trial runs. Only children of this
//! process are affected.

use std::convert::Infallible;
use std::fs;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rand::seq::IndexedRandom;
use tokio::time::sleep;

use crate::selftest::case::Trouble;

/// How often to poll until the agents have started.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// How long the agents run before the first disturbance.
const INITIAL_DELAY: Duration = Duration::from_millis(500);

/// The length of each pause, and of the interval between pauses.
const PAUSE: Duration = Duration::from_millis(120);

/// Disturbs the agents of the current trial. Never completes: drop it when the trial ends.
pub(crate) async fn disturb(trouble: Trouble) -> Infallible {
    match trouble {
        Trouble::None => std::future::pending().await,
        Trouble::Stops => stops().await,
        Trouble::Kill => one_kill().await,
    }
}

async fn stops() -> Infallible {
    sleep(after_start().await).await;
    loop {
        if let Some(stopped) = some_agent().and_then(Stopped::new) {
            sleep(PAUSE).await;
            drop(stopped);
        }
        sleep(PAUSE).await;
    }
}

async fn one_kill() -> Infallible {
    sleep(after_start().await).await;
    if let Some(agent) = some_agent() {
        // The agent may already have exited.
        let _ = kill(agent, Signal::SIGKILL);
    }
    std::future::pending().await
}

/// Waits until an agent exists, and returns the delay before the first disturbance.
async fn after_start() -> Duration {
    while some_agent().is_none() {
        sleep(POLL_INTERVAL).await;
    }
    INITIAL_DELAY
}

/// A paused process, which is resumed on drop.
struct Stopped(Pid);

impl Stopped {
    fn new(agent: Pid) -> Option<Self> {
        kill(agent, Signal::SIGSTOP).is_ok().then_some(Self(agent))
    }
}

impl Drop for Stopped {
    fn drop(&mut self) {
        // It may have been killed meanwhile.
        let _ = kill(self.0, Signal::SIGCONT);
    }
}

/// A random agent among the children of this process.
fn some_agent() -> Option<Pid> {
    let threads = fs::read_dir("/proc/self/task").ok()?;
    let children = threads
        .flatten()
        .filter_map(|thread| fs::read_to_string(thread.path().join("children")).ok());
    let agents: Vec<i32> = children
        .flat_map(|children| {
            children.split_whitespace().filter_map(|pid| pid.parse().ok()).collect::<Vec<i32>>()
        })
        .filter(|pid| is_agent(*pid))
        .collect();
    agents.choose(&mut rand::rng()).map(|pid| Pid::from_raw(*pid))
}

fn is_agent(pid: i32) -> bool {
    let line = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    line.split(|byte| *byte == 0).nth(1) == Some(b"agent")
}
