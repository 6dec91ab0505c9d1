//! The proxies between the members of managed backends.

use std::time::Duration;

use anyhow::Result;
use proxy::adapter::Adapter;
use proxy::condition::Condition;

use crate::supervisor::client::SupervisorLink;
use crate::supervisor::protocol::LinkOrder;

/// All peer links of a run.
#[derive(Debug, Default)]
pub struct PeerLinks {
    pub all: Vec<PeerLink>,
    /// The simulated network behaviour of these links, such as their delay, while no fault is
    /// active.
    pub usual: Condition,
}

#[derive(Debug)]
pub struct PeerLink {
    pub name: String,
    /// The server that opens connections through this link; `None` if all servers share it.
    pub from: Option<String>,
    pub to: String,
    /// The real port of `to`.
    pub upstream: u16,
    pub port: u16,
}

impl PeerLinks {
    pub(crate) async fn open(
        &mut self,
        supervisor: &mut SupervisorLink,
        from: Option<String>,
        to: String,
        upstream: u16,
        adapter: Adapter,
    ) -> Result<u16> {
        let name = format!("{} to {to}:{upstream}", from.as_deref().unwrap_or("peers"));
        let order = LinkOrder {
            name: name.clone(),
            server: format!("127.0.0.1:{upstream}"),
            seed: 0,
            condition: self.usual.clone(),
        };
        let port = supervisor.open_link(order, adapter).await?;
        self.all.push(PeerLink { name, from, to, upstream, port });
        Ok(port)
    }

    /// Adds `rtt` to every round trip.
    pub(crate) async fn set(
        &mut self,
        supervisor: &mut SupervisorLink,
        rtt: Duration,
    ) -> Result<()> {
        self.usual = Condition::of_round_trip(rtt, Duration::ZERO);
        for link in &self.all {
            supervisor.set_link(&link.name, self.usual.clone()).await?;
        }
        Ok(())
    }
}
