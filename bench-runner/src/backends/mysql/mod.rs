//! `mysql`: a MySQL or MariaDB server.

mod managed;
mod ping;
mod preflight;
mod server;
mod url;

use async_trait::async_trait;
use strategies::net::address::decode;
use strategies::net::protocol::MYSQL;
use strategies::strategy::{BackendKind, ServerAddress};

use self::server::MySqlServer;
use crate::backends::backend::Backend;
use crate::backends::capability::Capability::{Processes, Proxy, SessionExpiry, Sessions};
use crate::backends::provider::ServiceProvider;
use crate::backends::service::{self, Entry, Order, Service, Started};
use crate::failure::Failure;

pub(crate) const PROVIDER: ServiceProvider = ServiceProvider {
    entry: &ENTRY,
    capabilities: &[Processes, Proxy, Sessions, SessionExpiry],
    protocol: &MYSQL,
    url_rules: &url::Rules,
    ping: ping::connect,
};

const ENTRY: Entry = Entry {
    kind: BackendKind::MYSQL,
    key: "backends.mysql",
    meaning: "a MySQL or MariaDB server. `managed` starts whichever is installed, as an \
        unprivileged user, with a log sync on every commit and without a binary log. \
        For an external server use `mysql://user:password@host:3306/database`, with \
        `?sslmode=verify-full` for TLS",
    sizes: &[1],
    size: 1,
    schemes: MYSQL.schemes,
    example: "mysql://user@127.0.0.1:3306/database",
    program: || server_setup::mysql::find().map_err(Failure::environment),
    rights: |address, _| {
        let database = decode(address.path()).replace('`', "``");
        // In a grant, `_` and `%` are wildcards.
        let pattern = database.replace('_', "\\_").replace('%', "\\%");
        format!(
            "CREATE DATABASE IF NOT EXISTS `{database}`;\n\
             CREATE USER lockbench IDENTIFIED BY 'PASSWORD';\n\
             GRANT SELECT, INSERT, UPDATE, CREATE, DROP ON `{pattern}`.* TO lockbench;\n\
             # a grant cannot be limited to a table prefix, so give lockbench a database of its own"
        )
    },
    service: &MySql,
};

#[derive(Debug)]
struct MySql;

#[async_trait(?Send)]
impl Service for MySql {
    async fn start(&self, order: Order<'_>) -> Result<Started, Failure> {
        let launch = async { Ok(vec![managed::launch(order).await?]) };
        service::start(launch, async |mut started, ready_ms| {
            let own = started.remove(0);
            let mut server = MySqlServer::connect(&own.address).await?;
            service::mark_managed(&mut server.info, own.settings.clone(), None, ready_ms);
            server.own = Some(own);
            Ok(server)
        })
        .await
    }

    async fn look_at(
        &self,
        address: &ServerAddress,
        probe: &str,
    ) -> Result<Box<dyn Backend>, Failure> {
        let mut server = MySqlServer::connect(address).await?;
        let tried = preflight::try_lock(&server.session, probe).await;
        tried.map_err(|why| preflight::refuse(address, why))?;
        server.info.address = Some(address.to_string());
        Ok(Box::new(server))
    }
}
