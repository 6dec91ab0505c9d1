//! Links between a master and its replicas that can be cut. They are there only while a fault wants them: else replicas
//! follow their master directly, as sentinels expect. The nodes of a Cluster find each other by themselves and accept no
//! link in between: there the master turns its replicas away.

use std::time::Duration;

use anyhow::Result;

use crate::faults::fault::{FaultOption, Scene, Takes};
use crate::proxy::condition::{Condition, Door, Flow};
use crate::supervisor::protocol::LinkOrder;

/// How long replicas may take to follow their master on another way.
pub const LED_WITHIN: Duration = Duration::from_secs(5);

/// In silence: connections stay and nothing arrives.
pub const SILENT: &str = "silent";

/// With an error: connections break, and so does each new one.
pub const RESET: &str = "reset";

/// The option that says how replicas are cut off.
pub const HOW: FaultOption = FaultOption {
    name: "how",
    takes: Takes::Word(&[SILENT, RESET]),
    default: SILENT,
    goes_with: None,
    meaning: "silent: the master still considers its replicas connected; reset: it sees them disconnect",
};

/// The links that are there to be cut.
#[derive(Debug, Default)]
pub struct ReplicationLinks {
    names: Vec<String>,
    cut: bool,
}

impl ReplicationLinks {
    /// Whether replicas are cut off now.
    pub const fn are_cut(&self) -> bool {
        self.cut
    }

    /// Leads all replicas to their master through links, and cuts these as soon as all follow it that way; whether they are
    /// cut. `how` says in which way. Asked again and again, and waits for nothing.
    ///
    /// # Errors
    ///
    /// When one does not answer.
    pub async fn cut(&mut self, scene: &mut Scene<'_>, how: &str) -> Result<bool> {
        if self.cut {
            return Ok(true);
        }
        if scene.is_cluster() {
            self.cut = true;
            scene.replicated()?.0.master().turn_away().await?;
            return Ok(true);
        }
        if self.names.is_empty() {
            self.lead(scene).await?;
        }
        let (replicated, supervisor) = scene.replicated()?;
        for replica in replicated.replicas() {
            if !replica.replication().await?.connected {
                return Ok(false);
            }
        }
        let mut condition = Condition::default();
        if how == RESET {
            condition.door = Door::Reset;
        } else {
            condition.to_server.flow = Flow::BlackHole;
            condition.to_client.flow = Flow::BlackHole;
        }
        for name in &self.names {
            supervisor.set_link(name, condition.clone()).await?;
        }
        self.cut = true;
        Ok(true)
    }

    /// Leads all replicas to their master through links from now on.
    async fn lead(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        let (replicated, supervisor) = scene.replicated()?;
        let server = format!("127.0.0.1:{}", replicated.master().port()?);
        for replica in replicated.replicas() {
            let name = format!("replication-{}", replica.server.name);
            let order = LinkOrder {
                name: name.clone(),
                server: server.clone(),
                seed: 0,
                condition: Condition::default(),
            };
            let port = supervisor.open_link(order).await?;
            self.names.push(name);
            replica.follow(Some(port)).await?;
        }
        Ok(())
    }

    /// Has all replicas follow the master directly again; harmless when they do.
    ///
    /// # Errors
    ///
    /// When one does not answer.
    pub async fn mend(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        if std::mem::take(&mut self.cut) && scene.is_cluster() {
            for member in scene.replicated()?.0.members() {
                member.admit().await?;
            }
        }
        if self.names.is_empty() {
            return Ok(());
        }
        let (replicated, supervisor) = scene.replicated()?;
        let port = replicated.master().port()?;
        // First another way: what waits in a link must not arrive any more.
        for replica in replicated.replicas() {
            replica.follow(Some(port)).await?;
        }
        for name in std::mem::take(&mut self.names) {
            supervisor.set_link(&name, Condition::default()).await?;
        }
        Ok(())
    }
}
