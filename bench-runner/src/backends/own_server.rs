//! A server of ours as a process: it can be killed and started again at its place, whatever it serves.

use std::fmt::Debug;

use anyhow::Result;
use async_trait::async_trait;

use crate::supervisor::client::SupervisorLink;

/// A server that the supervisor started for us.
#[async_trait(?Send)]
pub trait OwnServer: Debug {
    /// Its process.
    fn pid(&self) -> u32;

    /// Starts it again after its end, at the same address and in the same folder, and does not wait for it.
    ///
    /// # Errors
    ///
    /// When it cannot be started.
    async fn launch(&mut self, link: &mut SupervisorLink) -> Result<()>;

    /// Whether it, and nobody in its place, serves now. Gives up soon.
    async fn serves(&self) -> bool;
}
