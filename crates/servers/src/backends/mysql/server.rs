//! Inspection and cleanup of a managed or external MySQL server.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use async_trait::async_trait;
use history::aftermath::Leftover;
use itertools::Itertools as _;
use plan::Plan;
use strategies::clock::Moment;
use strategies::lock::LockError;
use strategies::net::address::split_host;
use strategies::sql::connection::{ConnectionError, Reply, connect};
use strategies::sql::dialect::Dialect;
use strategies::sql::names::{kind_of_table, plain};
use strategies::sql::session::SqlSession;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use system::failure::Failure;
use system::local_ports;
use system::process::{Process, cpu_us};
use text::message::Message;
use tokio::time::{sleep, timeout};

use super::managed::{ManagedServer, SERVER};
use super::preflight::{self, TIMEOUT};
use crate::backends::backend::{Backend, Counters, OtherClients, ReadOverhead, Snapshot};
use crate::backends::lock_objects::LockObjects;
use crate::backends::own_server::OwnServer;
use crate::backends::refusal::Refusal;
use crate::backends::server_info::{Info, ROW_LOCK_WAIT_MS, ServerInfo};
use crate::backends::service;
use crate::backends::sql_settings::SqlSettings;
use crate::backends::tables::{self, Tables};
use crate::network::links::AgentLinks;

const STATUS: &str = "SHOW GLOBAL STATUS WHERE Variable_name IN \
    ('Questions', 'Bytes_received', 'Bytes_sent', 'Innodb_data_fsyncs', 'Innodb_row_lock_time')";

/// The other sessions of a managed server, with their `host:port`.
const SESSIONS: &str = "SELECT id, host FROM information_schema.processlist \
    WHERE user IN ('root', 'lockbench_admin') AND id <> CONNECTION_ID()";

/// The number of all connections, which needs no privilege, and the sessions that the user may see:
/// its own, and with `PROCESS` also those of replicas.
const CLIENTS: &str = "SHOW GLOBAL STATUS LIKE 'Threads_connected'; \
    SELECT host, id = CONNECTION_ID() OR command LIKE 'Binlog Dump%' \
    FROM information_schema.processlist";

/// The number of connections since the server started.
const CONNECTS: &str = "SHOW GLOBAL STATUS LIKE 'Connections'";

/// A server that passed the preflight.
#[derive(Debug)]
pub(super) struct MySqlServer {
    address: ServerAddress,
    /// Its process, if it is managed.
    pub(super) process: Option<ManagedServer>,
    pub(super) info: ServerInfo,
    pub(super) session: SqlSession,
    /// Why named locks do not work, as on some Galera clusters.
    pub(super) no_named_locks: Option<String>,
    settings: SqlSettings,
    overhead: ReadOverhead,
    /// The reply to the last reading of its counters.
    last_status: Vec<[String; 2]>,
}

impl MySqlServer {
    pub(super) async fn connect(address: &ServerAddress) -> Result<Self, Failure> {
        let (info, settings) = preflight::describe(address).await?;
        Ok(Self {
            info,
            settings,
            no_named_locks: None,
            address: address.clone(),
            process: None,
            session: SqlSession::new(address, TIMEOUT).map_err(Failure::environment)?,
            overhead: ReadOverhead::NONE,
            last_status: Vec::new(),
        })
    }

    /// Runs a `statement` that may safely run twice.
    async fn ask(&self, statement: &str) -> Result<Reply> {
        let reply = match self.session.query(statement).await {
            // Only a request shows that a restart or an idle timeout has closed the connection.
            Err(error) if matches!(error.error, LockError::Lost { .. }) => {
                self.session.query(statement).await
            }
            reply => reply,
        };
        reply.with_context(|| format!("{} failed", self.place()))
    }

    /// The named locks among `objects` that are held, and the sessions that hold them.
    async fn held(&self, objects: LockObjects<'_>) -> Result<Vec<(String, u64)>> {
        let mut held = Vec::new();
        for mut names in objects.batches() {
            names.retain(|it| kind_of_table(it).is_none() && plain(it) == *it);
            if names.is_empty() {
                continue;
            }

            let holders = names.iter().map(|it| format!("IS_USED_LOCK('{it}') AS h")).join(", ");
            let holders = self.ask(&format!("SELECT {holders}")).await?.rows.into_iter().flatten();
            for (name, holder) in names.into_iter().zip(holders) {
                // A free lock has no session id.
                if let Ok(session) = holder.parse() {
                    held.push((name, session));
                }
            }
        }
        Ok(held)
    }

    /// Asks the server to end the session `id`, which may have ended already.
    async fn kill(&self, id: u64) {
        let _ = self.ask(&format!("KILL {id}")).await;
    }

    /// Ends the other sessions whose client port is `selected`, and returns their number once they
    /// are gone.
    async fn end_sessions_from(&self, selected: impl Fn(u16) -> bool) -> Result<usize> {
        let list = async || {
            let rows = self.ask(SESSIONS).await?.values::<String, 2>().unwrap_or_default();
            let chosen = rows.iter().filter(|[_, host]| split_host(host).1.is_some_and(&selected));
            anyhow::Ok(chosen.filter_map(|[id, _]| id.parse().ok()).collect::<BTreeSet<u64>>())
        };

        let ids = list().await?;
        let deadline = Moment::now() + TIMEOUT;
        for id in &ids {
            self.kill(*id).await;
        }

        while !ids.is_empty() && !list().await?.is_disjoint(&ids) {
            ensure!(Moment::now() < deadline, "{}: killed sessions do not end", self.place());
            sleep(Duration::from_millis(2)).await;
        }
        Ok(ids.len())
    }

    /// The number of connections other than those of this process and of replicas.
    async fn other_connections(&self) -> Result<u64> {
        let rows = self.ask(CLIENTS).await?.values::<String, 2>().unwrap_or_default();
        let ([_, connected], sessions) =
            rows.split_first().context("Threads_connected is not reported")?;

        // This process may have several sessions: each variant with its own backends has one.
        let port = self.address.hosts().find_map(|host| split_host(host).1);
        let port = port.unwrap_or_else(|| self.address.default_port());
        let ports = Process::now(std::process::id()).and_then(|me| local_ports::to(port, me).ok());
        let is_own = |host: &str| {
            split_host(host).1.is_some_and(|from| ports.iter().flatten().contains(&from))
        };

        let known = sessions.iter().filter(|[host, known]| known == "1" || is_own(host)).count();
        Ok(connected.parse::<u64>()?.saturating_sub(known as u64))
    }

    async fn read_counters(&mut self) -> Option<Counters> {
        let process = self.process.as_ref()?.pid();
        let rows = self.read_status().await?;
        let value = |name: &str| rows.iter().find(|it| it[0] == name)?[1].parse::<u64>().ok();

        let counters = Counters {
            process,
            commands: value("Questions")?,
            requests: value("Questions"),
            bytes: value("Bytes_received")
                .zip(value("Bytes_sent"))
                .map(|(received, sent)| received + sent),
            cpu_us: cpu_us(process),
            syncs: value("Innodb_data_fsyncs"),
            ..Counters::default()
        };
        self.last_status = rows;
        Some(self.overhead.deduct(counters, 0))
    }

    async fn read_status(&self) -> Option<Vec<[String; 2]>> {
        self.ask(STATUS).await.ok()?.values()
    }
}

#[async_trait(?Send)]
impl Backend for MySqlServer {
    fn kind(&self) -> BackendKind {
        BackendKind::MySql
    }

    fn infos(&self) -> BTreeMap<String, ServerInfo> {
        [(SERVER.to_owned(), self.info.clone())].into()
    }

    fn enter(&self, endpoints: &mut Endpoints, links: Option<AgentLinks<'_>>) {
        endpoints.services.insert(self.kind(), AgentLinks::route(links, &self.address));
    }

    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        service::nodes(self.kind(), &self.address)
    }

    async fn check_connection_limit(&mut self, plan: &Plan) -> Result<(), Failure> {
        let refuse = |why: Refusal| preflight::refuse(&self.address, why);
        let warnings = preflight::check_connection_limit(&self.session, plan).await;
        self.info.warnings.extend(warnings.map_err(refuse)?);
        self.info.warnings.extend(self.settings.warnings(plan));
        self.info.warnings.extend(preflight::missing_nowait(&self.info, plan));

        let is_named = |name: &String| kind_of_table(name).is_none();
        let mut locks = plan.resolved().filter(|cell| cell.needs.contains(&BackendKind::MySql));
        if let Some(why) = &self.no_named_locks
            && locks.any(|cell| cell.strategy.objects("").iter().any(is_named))
        {
            return Err(refuse(why.into()));
        }

        let written = tables::check_writes(&self.address, Dialect::MySql, plan, &self.settings);
        written.await.map_err(refuse)
    }

    async fn company(&mut self) -> Vec<Message> {
        if self.info.managed {
            return Vec::new();
        }
        service::company(self.kind(), async || self.other_connections().await).await
    }

    async fn other_clients(&mut self) -> Option<OtherClients> {
        let connected = self.other_connections().await.ok()?;
        let rows = self.ask(CONNECTS).await.ok()?.values::<String, 2>().unwrap_or_default();
        let activity = rows.first().and_then(|[_, count]| count.parse().ok());
        Some(OtherClients { connected, activity, may_come_and_go: true })
    }

    async fn refresh(&mut self) -> Result<()> {
        if self.info.managed {
            self.end_sessions_from(|_| true).await?;
        }
        Ok(())
    }

    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        let rows = Tables::of(&self.address, objects)?.count().await?;
        Ok(self.held(objects).await?.len() as u64 + rows)
    }

    /// A named lock cannot be revoked, so this ends its session. Only this run's sessions hold
    /// these locks.
    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        let held = self.held(objects).await?;
        for id in held.iter().map(|(_, session)| *session).unique() {
            self.kill(id).await;
        }
        Ok(held.len() as u64 + Tables::of(&self.address, objects)?.drop().await?)
    }

    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>> {
        let tables = Tables::of(&self.address, objects)?;
        let prefix = format!("{}:", objects.prefix);
        let named = async || {
            let held = self.held(objects).await?;
            Ok(held.iter().map(|(name, _)| name.replace(&prefix, "")).collect())
        };
        tables.leftovers(patience, named).await
    }

    async fn counters(&mut self) -> Snapshot {
        [(SERVER.to_owned(), self.read_counters().await)].into()
    }

    async fn statistics(&mut self) -> BTreeMap<String, Info> {
        let status = if self.info.managed {
            std::mem::take(&mut self.last_status)
        } else {
            self.read_status().await.unwrap_or_default()
        };
        let waits = status.iter().filter(|[name, _]| name == "Innodb_row_lock_time");
        let infos = waits.map(|[_, millis]| Info::parse(&format!("{ROW_LOCK_WAIT_MS}:{millis}")));
        infos.map(|info| (SERVER.to_owned(), info)).collect()
    }

    async fn silent(&mut self) -> Vec<String> {
        // An error reply counts as a response.
        match timeout(TIMEOUT, connect(&self.address)).await {
            Ok(Ok(_) | Err(ConnectionError::Server { .. })) => Vec::new(),
            _ => vec![SERVER.to_owned()],
        }
    }

    fn place(&self) -> String {
        format!("mysql at {}", self.address.hosts().join(","))
    }

    fn own_server(&mut self, name: &str) -> Option<&mut dyn OwnServer> {
        if name != SERVER {
            return None;
        }
        Some(self.process.as_mut()?)
    }

    async fn expire_sessions(
        &self,
        _: Process,
        connections: &BTreeSet<(u16, u16)>,
    ) -> Result<usize> {
        if !self.info.managed {
            return Ok(0);
        }

        let Some(port) = self.address.hosts().find_map(|it| split_host(it).1) else { return Ok(0) };
        let ports = local_ports::select(port, connections);
        self.end_sessions_from(|it| ports.contains(&it)).await
    }
}
