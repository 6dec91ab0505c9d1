//! Process control for the servers that lockbench starts itself (managed servers), so that a fault
//! can kill one and restart it in place.

use std::fmt::Debug;
use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use text::message::text;
use tokio::time::{Instant, sleep};

use crate::supervisor::client::SupervisorLink;

/// A managed server, which the supervisor process started for this run.
#[async_trait(?Send)]
pub trait OwnServer: Debug {
    /// Its process.
    fn pid(&self) -> u32;

    /// Saves the run-time configuration that must survive a restart.
    async fn save_config(&mut self) -> Result<()> {
        Ok(())
    }

    /// Restarts the stopped server with the same address and directory. Does not wait for
    /// readiness.
    async fn launch(&mut self, link: &mut SupervisorLink) -> Result<()>;

    /// Whether this server, rather than another process at its address, is serving. Uses a short
    /// timeout.
    async fn serves(&self) -> bool;
}

/// The time that a newly started backend has to serve.
pub(crate) const STARTUP: Duration = Duration::from_secs(30);

/// Waits until all `servers` of a newly started `backend` serve.
pub(crate) async fn wait_until_ready(
    link: &mut SupervisorLink,
    backend: &str,
    servers: &[impl OwnServer],
) -> Result<()> {
    let deadline = Instant::now() + STARTUP;

    for (number, server) in (1..).zip(servers) {
        while !server.serves().await {
            if let Some(how) = link.status(server.pid()).await? {
                bail!(text!("server-ended-at-startup", backend, count = number, what = how));
            }
            if Instant::now() > deadline {
                let count_seconds = STARTUP.as_secs();
                bail!(text!("server-not-ready", backend, count = number, count_seconds));
            }
            sleep(Duration::from_millis(20)).await;
        }
    }
    Ok(())
}

/// Runs a `command` that initializes a data directory, and waits until it has succeeded.
#[cfg(any(feature = "mysql", feature = "postgres"))]
pub(crate) async fn run_to_end(
    link: &mut SupervisorLink,
    command: crate::supervisor::protocol::ServerCommand,
    manners: crate::supervisor::protocol::Manners,
    timeout: Duration,
) -> Result<()> {
    use crate::supervisor::client::ProcessOutcome::{Failed, Running, Succeeded};

    let program = command.program.clone();
    let log = command.log.clone();
    let name = program.file_name().unwrap_or_default().display();
    let log = log.display();

    let pid = link.start_server(command, manners).await?;
    let deadline = Instant::now() + timeout;
    loop {
        match link.outcome(pid).await? {
            Succeeded => return Ok(()),
            Failed(how) => bail!("{name} {how}; see {log}"),
            Running if Instant::now() > deadline => bail!("{name} timed out; see {log}"),
            Running => sleep(Duration::from_millis(10)).await,
        }
    }
}
