//! Cuts replication by routing it through proxies.
//!
//! The proxies are used only during a fault. Otherwise replicas connect directly to their master,
//! as sentinels expect. Cluster nodes discover each other and cannot be proxied, so there the
//! master rejects its replicas instead.

use std::time::Duration;

use anyhow::Result;
use proxy::adapter::Adapter;
use proxy::condition::{Condition, Door, Flow};
use servers::supervisor::protocol::LinkOrder;

use crate::faults::fault::{FaultOption, Scene, Takes};
use crate::testbed::Testbed;

/// The timeout for replicas to reconnect to their master through a new route.
pub(crate) const LED_WITHIN: Duration = Duration::from_secs(5);

/// Connections stay open but deliver nothing.
pub const SILENT: &str = "silent";

/// Existing and new connections are reset.
pub const RESET: &str = "reset";

/// The option that selects how replication is cut.
pub(crate) const HOW: FaultOption = FaultOption {
    name: "how",
    takes: Takes::Word(&[SILENT, RESET]),
    default: SILENT,
    goes_with: None,
    meaning: "silent: the master still considers its replicas connected; \
        reset: it sees them disconnect",
};

/// The proxied links between a master and its replicas.
#[derive(Debug, Default)]
pub struct ReplicationLinks {
    names: Vec<String>,
    cut: bool,
}

impl ReplicationLinks {
    /// Whether replicas are cut off now.
    pub(crate) const fn are_cut(&self) -> bool {
        self.cut
    }

    /// Routes all replicas through proxies, and cuts the links as `how` specifies once all have
    /// reconnected. Returns whether the links are cut.
    ///
    /// Meant to be polled: it does not wait for the replicas. Fails if a server does not respond.
    pub(crate) async fn cut(&mut self, scene: &mut Scene<'_>, how: &str) -> Result<bool> {
        if self.cut {
            return Ok(true);
        }
        if scene.is_cluster() {
            self.cut = true;
            scene.replicated()?.0.master().turn_away().await?;
            return Ok(true);
        }
        self.cut_in_proxies(scene.testbed, how).await
    }

    /// `Self::cut` for a master that is not in a Cluster, until it returns `true`.
    pub async fn cut_in_proxies(&mut self, testbed: &mut Testbed, how: &str) -> Result<bool> {
        if self.names.is_empty() {
            self.route_through_proxies(testbed).await?;
        }

        let (replicated, supervisor) = testbed.replicated()?;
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

    /// Makes each replica connect to its master through a proxy.
    async fn route_through_proxies(&mut self, testbed: &mut Testbed) -> Result<()> {
        let (replicated, supervisor) = testbed.replicated()?;
        let server = format!("127.0.0.1:{}", replicated.master().port()?);
        for replica in replicated.replicas() {
            let name = format!("replication-{}", replica.server.name);
            let order = LinkOrder {
                name: name.clone(),
                server: server.clone(),
                seed: 0,
                condition: Condition::default(),
            };
            let port = supervisor.open_link(order, Adapter::default()).await?;
            self.names.push(name);
            replica.follow(Some(port)).await?;
        }
        Ok(())
    }

    /// Reconnects all replicas directly to the master. Harmless if they already are.
    pub(crate) async fn mend(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        if std::mem::take(&mut self.cut) && scene.is_cluster() {
            for member in scene.replicated()?.0.members() {
                member.admit().await?;
            }
        }
        self.leave_proxies(scene.testbed).await
    }

    /// Undoes [`Self::cut_in_proxies`].
    pub async fn leave_proxies(&mut self, testbed: &mut Testbed) -> Result<()> {
        if self.names.is_empty() {
            return Ok(());
        }
        let (replicated, supervisor) = testbed.replicated()?;
        let port = replicated.master().port()?;
        // Reroute before unblocking, so that data buffered in a proxy is never delivered.
        for replica in replicated.replicas() {
            replica.follow(Some(port)).await?;
        }
        for name in std::mem::take(&mut self.names) {
            supervisor.set_link(&name, Condition::default()).await?;
        }
        Ok(())
    }
}
