//! Tracks the managed servers that a fault killed, until they serve requests again.

use anyhow::{Result, bail};
use system::process::Process;
use text::message::text;

use crate::testbed::Testbed;

/// Servers that are killed together and restarted together.
#[derive(Debug, Default)]
pub struct Outage {
    down: Vec<String>,
    restarting: Vec<String>,
}

impl Outage {
    /// Kills the server `name` and waits for it to exit. Fails if it is external or has already
    /// exited.
    pub async fn kill(&mut self, testbed: &mut Testbed, name: &str) -> Result<()> {
        let (server, link) = testbed.own(name)?;
        server.save_config().await?;
        self.down.push(name.to_owned());
        link.stop_server(server.pid()).await?;
        testbed.set_down(name, true).await
    }

    /// The names of the servers that are down.
    pub(crate) fn down(&self) -> &[String] {
        &self.down
    }

    /// Fails if a killed server is running again.
    pub(crate) fn lasts(&self, testbed: &mut Testbed) -> Result<()> {
        for name in &self.down {
            if testbed.pid_of(name).ok().and_then(Process::now).is_some() {
                bail!(text!("fault-restarted-unexpectedly", name));
            }
        }
        Ok(())
    }

    /// Restarts all killed servers without waiting for them, because a member of an ensemble serves
    /// only once others are up.
    pub async fn end(&mut self, testbed: &mut Testbed) -> Result<()> {
        while let Some(name) = self.down.pop() {
            testbed.launch(&name).await?;
            testbed.set_down(&name, false).await?;
            self.restarting.push(name);
        }
        Ok(())
    }

    /// Whether all restarted servers serve requests again. Fails if one has exited.
    pub async fn is_over(&mut self, testbed: &mut Testbed) -> Result<bool> {
        while let Some(name) = self.restarting.last() {
            let (server, link) = testbed.own(name)?;
            if let Some(how) = link.status(server.pid()).await? {
                bail!(text!("fault-ended-on-restart", name, what = how));
            }
            if !server.serves().await {
                return Ok(false);
            }
            self.restarting.pop();
        }
        Ok(true)
    }
}
