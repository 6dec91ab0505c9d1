//! One proxy between clients and a server.

use anyhow::Result;
use strategies::strategy::ServerAddress;

use crate::network::address::{host_and_port, with_hosts};
use crate::proxy::adapter::Adapter;
use crate::proxy::condition::Condition;
use crate::supervisor::client::SupervisorLink;
use crate::supervisor::protocol::LinkOrder;

/// One link.
#[derive(Debug)]
pub struct Through {
    pub(super) name: String,
    pub(super) server: ServerAddress,
    pub(super) address: ServerAddress,
    pub(super) usual: Condition,
}

impl Through {
    /// What the supervisor calls it.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Where its server really is.
    pub const fn server(&self) -> &ServerAddress {
        &self.server
    }

    /// Where callers find the server through it.
    pub const fn address(&self) -> &ServerAddress {
        &self.address
    }

    /// What it does as long as no fault befalls it.
    pub const fn usual(&self) -> &Condition {
        &self.usual
    }

    /// One that forwards everything at once.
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
        let port = supervisor.open_adapted(order, adapter).await?;
        Ok(Self { name, address: with_hosts(&server, &format!("127.0.0.1:{port}")), server, usual })
    }
}
