//! One proxy between clients and a server.

use anyhow::Result;
use proxy::adapter::Adapter;
use proxy::address::{host_and_port, with_hosts};
use proxy::condition::Condition;
use strategies::strategy::ServerAddress;

use crate::supervisor::client::SupervisorLink;
use crate::supervisor::protocol::LinkOrder;

/// A proxied link to one server.
#[derive(Debug)]
pub struct Through {
    pub(super) name: String,
    pub(super) server: ServerAddress,
    pub(super) address: ServerAddress,
    pub(super) usual: Condition,
}

impl Through {
    /// The name that identifies the link to the supervisor, the process that runs the proxies.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The real address of its server.
    pub const fn server(&self) -> &ServerAddress {
        &self.server
    }

    /// The address of the proxy, which clients connect to.
    pub const fn address(&self) -> &ServerAddress {
        &self.address
    }

    /// The simulated network behaviour of the link, such as its delay and jitter, while no fault is
    /// active.
    pub const fn usual(&self) -> &Condition {
        &self.usual
    }

    /// Opens a link that forwards everything without delay.
    pub(super) async fn open(
        supervisor: &mut SupervisorLink,
        name: String,
        server: ServerAddress,
        seed: u64,
        adapter: Adapter,
    ) -> Result<Self> {
        let usual = Condition::default();
        let order = LinkOrder {
            name: name.clone(),
            server: host_and_port(&server)?,
            seed,
            condition: usual.clone(),
        };
        let port = supervisor.open_link(order, adapter).await?;
        Ok(Self { name, address: with_hosts(&server, &format!("127.0.0.1:{port}")), server, usual })
    }
}
