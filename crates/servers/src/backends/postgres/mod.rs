//! `postgres`: a PostgreSQL server.
//!
//! `url` translates the connection strings of other clients when a scenario is read. `managed`
//! initializes and starts a server. `preflight` checks that or an external one, and returns the
//! `PostgresServer` that implements `Backend`.

mod connection_limit;
pub(crate) mod managed;
mod ping;
pub(crate) mod preflight;
mod sampler;
pub(crate) mod server;
mod url;

use async_trait::async_trait;
use strategies::clock::Moment;
use strategies::net::protocol::POSTGRES;
use strategies::strategy::{BackendKind, ServerAddress};
use system::failure::Failure;

use crate::backends::backend::Backend;
use crate::backends::capability::Capability::{Processes, Proxy, SessionExpiry, Sessions};
use crate::backends::own_server::OwnServer as _;
use crate::backends::provider::ServiceProvider;
use crate::backends::server_info::millis_since;
use crate::backends::service::{Entry, Order, Service, Started};

pub(crate) const PROVIDER: ServiceProvider = ServiceProvider {
    entry: &ENTRY,
    capabilities: &[Processes, Sessions, SessionExpiry, Proxy],
    protocol: &POSTGRES,
    url_rules: &url::Rules,
    ping: ping::connect,
    sampler: sampler::open,
    samples_its_process: false,
};

const ENTRY: Entry = Entry {
    kind: BackendKind::Postgres,
    key: "backends.postgres",
    meaning: "a PostgreSQL server. `managed` starts one as an unprivileged user, with `fsync` and \
        `synchronous_commit` on. \
        For an external server use `postgres://user:password@host:5432/database`, with \
        `?sslmode=verify-full` for TLS",
    sizes: &[1],
    size: 1,
    example: "postgres://user@127.0.0.1:5432/database",
    program: managed::find,
    rights: |address, _| {
        let database = address.servers().split_once('/').map_or("postgres", |(_, name)| name);
        format!(
            "CREATE ROLE lockbench LOGIN PASSWORD 'PASSWORD';\nGRANT CONNECT ON DATABASE \"{database}\" TO lockbench;"
        )
    },
    service: &Postgres,
};

#[derive(Debug)]
struct Postgres;

#[async_trait(?Send)]
impl Service for Postgres {
    async fn start(&self, order: Order<'_>) -> Result<Started, Failure> {
        let began = Moment::now();
        let server = managed::start(order).await?;
        let ready_ms = millis_since(began);
        let pids = [("postgres".to_owned(), server.pid())].into();
        let mut server = preflight::check_ours(server).await?;
        server.info.ready_ms = ready_ms;
        Ok(Started { pids, backend: Box::new(server) })
    }

    fn table_rights(&self) -> Option<&'static str> {
        Some("GRANT USAGE, CREATE ON SCHEMA public TO lockbench; -- in that database")
    }

    async fn look_at(
        &self,
        address: &ServerAddress,
        probe: &str,
    ) -> Result<Box<dyn Backend>, Failure> {
        Ok(Box::new(preflight::check(address, probe).await?))
    }
}
