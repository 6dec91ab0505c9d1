//! Servers of ours that a fault killed, until they serve again.

use anyhow::{Result, bail};

use crate::os::process::Process;
use crate::testbed::Testbed;

/// Servers that were killed together and come back together.
#[derive(Debug, Default)]
pub struct Outage {
    down: Vec<String>,
    coming: Vec<String>,
}

impl Outage {
    /// Kills the server `name` and waits for its end.
    ///
    /// # Errors
    ///
    /// When it is not ours, or is gone already.
    pub async fn kill(&mut self, testbed: &mut Testbed, name: &str) -> Result<()> {
        let (server, link) = testbed.own(name)?;
        server.save_config().await?;
        self.down.push(name.to_owned());
        link.stop_server(server.pid()).await?;
        testbed.set_down(name, true).await
    }

    /// Those that are down.
    pub fn down(&self) -> &[String] {
        &self.down
    }

    /// Makes sure that they are still gone.
    ///
    /// # Errors
    ///
    /// When one is not.
    pub fn lasts(&self, testbed: &mut Testbed) -> Result<()> {
        for name in &self.down {
            if testbed.pid_of(name).ok().and_then(Process::now).is_some() {
                bail!("{name} was restarted unexpectedly");
            }
        }
        Ok(())
    }

    /// Starts them all again and does not wait for them: of some kinds one serves only when others do.
    ///
    /// # Errors
    ///
    /// When one cannot be started.
    pub async fn end(&mut self, testbed: &mut Testbed) -> Result<()> {
        while let Some(name) = self.down.pop() {
            testbed.launch(&name).await?;
            testbed.set_down(&name, false).await?;
            self.coming.push(name);
        }
        Ok(())
    }

    /// Whether all of them serve again.
    ///
    /// # Errors
    ///
    /// When one has ended instead.
    pub async fn is_over(&mut self, testbed: &mut Testbed) -> Result<bool> {
        while let Some(name) = self.coming.last() {
            let (server, link) = testbed.own(name)?;
            if let Some(how) = link.status(server.pid()).await? {
                bail!("{name} {how} on restart");
            }
            if !server.serves().await {
                return Ok(false);
            }
            self.coming.pop();
        }
        Ok(true)
    }
}
