//! A server of ours as a process: it can be killed and started again at its place, whatever it serves.

use std::fmt::Debug;
use std::time::Duration;

use anyhow::Result;
use anyhow::bail;
use async_trait::async_trait;
use tokio::time::{Instant, sleep};

use crate::supervisor::client::SupervisorLink;

/// A server that the supervisor started for us.
#[async_trait(?Send)]
pub trait OwnServer: Debug {
    /// Its process.
    fn pid(&self) -> u32;

    /// Saves the run-time configuration that must survive a restart.
    async fn save_config(&mut self) -> Result<()> {
        Ok(())
    }

    /// Starts it again after its end, at the same address and in the same folder, and does not wait for it.
    ///
    /// # Errors
    ///
    /// When it cannot be started.
    async fn launch(&mut self, link: &mut SupervisorLink) -> Result<()>;

    /// Whether it, and nobody in its place, serves now. Gives up soon.
    async fn serves(&self) -> bool;
}

/// Waits until all `servers` of a newly started `backend` serve.
pub(crate) async fn wait_until_ready(
    link: &mut SupervisorLink,
    backend: &str,
    servers: &[impl OwnServer],
) -> Result<()> {
    const SECONDS: u64 = 30;
    let deadline = Instant::now() + Duration::from_secs(SECONDS);
    for (number, server) in (1..).zip(servers) {
        while !server.serves().await {
            if let Some(how) = link.status(server.pid()).await? {
                bail!("{backend}-{number} {how} during startup; see its log in the run directory");
            }
            if Instant::now() > deadline {
                bail!(
                    "{backend}-{number} is not ready after {SECONDS} s; see its log in the run directory"
                );
            }
            sleep(Duration::from_millis(20)).await;
        }
    }
    Ok(())
}
