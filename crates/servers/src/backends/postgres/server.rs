//! Inspection and cleanup of a managed or external PostgreSQL server.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use async_trait::async_trait;
use futures_util::future::join3;
use history::aftermath::Leftover;
use itertools::Itertools as _;
use plan::{Plan, server_name};
use strategies::postgres::connection::connect;
use strategies::postgres::limits::TimeLimits;
use strategies::sql::dialect::Dialect;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use system::failure::Failure;
use system::local_ports;
use system::process::Process;
use text::message::Message;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_postgres::types::ToSql;
use tokio_postgres::{Client, Error, Row};

use crate::backends::backend::{Backend, Counters, OtherClients, Snapshot};
use crate::backends::lock_objects::LockObjects;
use crate::backends::own_server::OwnServer;
use crate::backends::postgres::connection_limit;
use crate::backends::postgres::managed::ManagedServer;
use crate::backends::refusal::Refusal;
use crate::backends::server_info::ServerInfo;
use crate::backends::service;
use crate::backends::sql_settings::SqlSettings;
use crate::backends::tables::{self, Tables};
use crate::network::links::AgentLinks;

/// The request timeout.
pub(crate) const PATIENCE: Duration = Duration::from_secs(5);

/// The advisory lock ids held in the current database, with their holders.
const LOCKED: &str = "SELECT (classid::bigint << 32) | objid::bigint, pid FROM pg_locks
    WHERE locktype = 'advisory' AND objsubid = 1 AND granted
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";

/// Terminates sessions left by a trial so that they do not affect the next one.
const TERMINATE_OTHERS: &str = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()";

/// Terminates the sessions with these client ports and returns those that end within a second. With
/// `AND` instead of `CASE`, the planner may call the function before it compares the port.
const TERMINATE_BY_PORT: &str = "SELECT pid FROM pg_stat_activity
    WHERE CASE WHEN client_port = ANY($1) THEN pg_terminate_backend(pid, 1000) END";

/// Counts the sessions of other clients, which needs no privilege. Idle sessions with lockbench's
/// application name do not count, because a pooler keeps them under the name of their last client.
/// Nor do the spare ones of a pooler, which have never run a statement.
const OTHER_CLIENTS: &str = "SELECT count(*) FROM pg_stat_activity
    WHERE datid IS NOT NULL AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
    AND ((application_name = current_setting('application_name') OR query = '')
        AND state = 'idle') IS NOT TRUE";

/// The number of sessions so far, which versions from 14 count.
const SESSIONS: &str = "SELECT sum(sessions)::bigint FROM pg_stat_database";

/// The number of statements executed, excluding queries of this counter.
const STATEMENTS: &str = "SELECT coalesce(sum(calls), 0)::bigint FROM pg_stat_statements
    WHERE query NOT LIKE '%pg_stat_%'";

/// The WAL sync count and, if timing is enabled, the sync time in microseconds. Some versions do
/// not report these, and all lag by up to a second.
const SYNCS: &str = "SELECT wal_sync, CASE WHEN current_setting('track_wal_io_timing')::boolean
    THEN (wal_sync_time * 1000)::bigint END FROM pg_stat_wal";

/// The equivalent of `SYNCS` for PostgreSQL 18 and later.
const SYNCS_18: &str =
    "SELECT sum(fsyncs)::bigint, CASE WHEN current_setting('track_wal_io_timing')::boolean
    THEN (sum(fsync_time) * 1000)::bigint END FROM pg_stat_io WHERE object = 'wal'";

/// A connection that closes on drop.
#[derive(Debug)]
pub(crate) struct PostgresConnection {
    client: Client,
    limits: TimeLimits,
    _task: JoinSet<()>,
}

impl PostgresConnection {
    /// Connects to the server at `address`, as its user.
    pub(crate) async fn open(address: &ServerAddress) -> Result<Self, Error> {
        let (client, connection) = connect(address, PATIENCE).await?;
        let mut task = JoinSet::new();
        // The next query reports a connection failure.
        task.spawn(async move { drop(connection.await) });
        Ok(Self { limits: TimeLimits::of(&client).await?, client, _task: task })
    }

    /// Runs `query` and returns its rows.
    pub(crate) async fn ask(
        &self,
        query: &str,
        values: &[&(dyn ToSql + Sync)],
    ) -> Result<Vec<Row>> {
        // A query with parameters uses a prepared statement, which fails behind a transaction-mode
        // pooler. Such queries are therefore only sent to managed servers.
        let asking = async {
            if values.is_empty() {
                self.client.query_typed(query, &[]).await
            } else {
                self.client.query(query, values).await
            }
        };

        let lift = self.limits.lift_locally();
        let asking = async {
            if lift.is_empty() {
                return asking.await;
            }
            // The three requests are sent together, so a timeout cannot leave the transaction open.
            let begin = format!("BEGIN; {lift}");
            let begin = self.client.batch_execute(&begin);
            let end = self.client.batch_execute("COMMIT");
            let (lifted, rows, _) = join3(begin, asking, end).await;
            lifted.and(rows)
        };

        match timeout(PATIENCE, Box::pin(asking)).await {
            Ok(answer) => answer.map_err(Into::into),
            Err(_) => Err(anyhow!("no answer within {} s", PATIENCE.as_secs())),
        }
    }
}

/// A server that passed the preflight.
#[derive(Debug)]
pub(crate) struct PostgresServer {
    /// Its address.
    pub address: ServerAddress,
    /// Its process, if managed.
    pub process: Option<ManagedServer>,
    /// The information it reported.
    pub info: ServerInfo,
    /// Whether statement counting is available.
    pub counts: bool,
    /// The connection for inspection and cleanup.
    pub connection: PostgresConnection,
}

impl PostgresServer {
    async fn ask(&mut self, query: &str, values: &[&(dyn ToSql + Sync)]) -> Result<Vec<Row>> {
        if self.connection.client.is_closed() {
            let opened = PostgresConnection::open(&self.address).await;
            self.connection = opened.with_context(|| self.place())?;
        }
        let answer = self.connection.ask(query, values).await;
        answer.with_context(|| format!("{} failed", self.place()))
    }

    /// The settings that a session of this user starts with.
    async fn settings(&mut self) -> Result<SqlSettings> {
        let names = SqlSettings::names(Dialect::Postgres);
        let query = format!("SELECT name, reset_val FROM pg_settings WHERE name IN ({names})");
        let rows = self.ask(&query, &[]).await?;
        let values = rows.iter().filter_map(|row| row.try_get(0).ok().zip(row.try_get(1).ok()));
        Ok(SqlSettings::new(Dialect::Postgres, values.collect()))
    }

    /// The WAL sync count and time in microseconds, if reported.
    async fn syncs(&mut self) -> (Option<u64>, Option<u64>) {
        let major =
            self.info.version.as_ref().and_then(|it| {
                it.split(|it: char| !it.is_ascii_digit()).next()?.parse::<u32>().ok()
            });
        let query = if major >= Some(18) { SYNCS_18 } else { SYNCS };

        let rows = self.ask(query, &[]).await.unwrap_or_default();
        let column_value =
            |place| rows.first()?.get::<_, Option<i64>>(place).map(i64::unsigned_abs);
        (column_value(0), column_value(1))
    }

    /// The locks of a trial that are held, and the sessions that hold them.
    async fn held(&mut self, objects: LockObjects<'_>) -> Result<BTreeMap<String, i32>> {
        let rows = self.ask(LOCKED, &[]).await?;
        let holders: BTreeMap<String, i32> =
            rows.iter().map(|row| (row.get::<_, i64>(0).to_string(), row.get(1))).collect();
        if holders.is_empty() {
            return Ok(holders);
        }

        let held = objects.batches().flatten().filter_map(|name| holders.get_key_value(&name));
        Ok(held.map(|(name, session)| (name.clone(), *session)).collect())
    }

    /// The result of a `query` for one number.
    async fn number(&mut self, query: &str) -> Result<u64> {
        let rows = self.ask(query, &[]).await?;
        Ok(rows.first().context("no count")?.try_get::<_, i64>(0)?.unsigned_abs())
    }
}

#[async_trait(?Send)]
impl Backend for PostgresServer {
    fn kind(&self) -> BackendKind {
        BackendKind::Postgres
    }

    fn infos(&self) -> BTreeMap<String, ServerInfo> {
        [("postgres".to_owned(), self.info.clone())].into()
    }

    fn enter(&self, endpoints: &mut Endpoints, links: Option<AgentLinks<'_>>) {
        endpoints.services.insert(self.kind(), AgentLinks::route(links, &self.address));
    }

    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        service::nodes(self.kind(), &self.address)
    }

    async fn check_connection_limit(&mut self, plan: &Plan) -> Result<(), Failure> {
        let settings = self.settings().await.map_err(Failure::environment)?;
        self.info.settings = settings.recorded();
        self.info.warnings.extend(settings.warnings(plan));

        let limits = self.connection.ask(connection_limit::QUERY, &[]).await.unwrap_or_default();
        let refuse = |it: Refusal| it.at("postgres", self.address.servers());
        self.info.warnings.extend(connection_limit::check(&limits, plan).map_err(refuse)?);

        tables::check_writes(&self.address, Dialect::Postgres, plan, &settings)
            .await
            .map_err(refuse)
    }

    async fn company(&mut self) -> Vec<Message> {
        if self.info.managed {
            return Vec::new();
        }
        service::company(BackendKind::Postgres, async || self.number(OTHER_CLIENTS).await).await
    }

    async fn other_clients(&mut self) -> Option<OtherClients> {
        let connected = self.number(OTHER_CLIENTS).await.ok()?;
        let activity = self.number(SESSIONS).await.ok();
        Some(OtherClients { connected, activity, may_come_and_go: true })
    }

    async fn refresh(&mut self) -> Result<()> {
        if self.info.managed {
            self.ask(TERMINATE_OTHERS, &[]).await?;
        }
        Ok(())
    }

    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        let rows = Tables::of(&self.address, objects)?.count().await?;
        Ok(self.held(objects).await?.len() as u64 + rows)
    }

    /// A lock cannot be revoked, so this terminates its session. Only this run's sessions hold
    /// these locks.
    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        let held = self.held(objects).await?;
        if !held.is_empty() {
            let sessions = held.values().unique().join(",");
            let end =
                format!("SELECT pg_terminate_backend(pid) FROM unnest(ARRAY[{sessions}]) pid");
            self.ask(&end, &[]).await?;
        }
        Ok(held.len() as u64 + Tables::of(&self.address, objects)?.drop().await?)
    }

    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>> {
        let tables = Tables::of(&self.address, objects)?;
        tables
            .leftovers(patience, async || Ok(self.held(objects).await?.into_keys().collect()))
            .await
    }

    async fn counters(&mut self) -> Snapshot {
        let mut snapshot = self.prompt_counters().await;
        for counters in snapshot.values_mut().flatten() {
            (counters.syncs, counters.sync_us) = self.syncs().await;
        }
        snapshot
    }

    /// Omits the syncs, which a session may publish only seconds later.
    async fn prompt_counters(&mut self) -> Snapshot {
        let mut counters = None;
        if self.counts
            && let Ok(rows) = self.ask(STATEMENTS, &[]).await
        {
            let commands = rows.first().map_or(0, |row| row.get::<_, i64>(0)).unsigned_abs();
            let process = self.process.as_ref().map_or(0, OwnServer::pid);
            let cpu_us = self.process.as_mut().and_then(|it| it.processes.cpu_us());
            counters = Some(Counters { process, commands, cpu_us, ..Counters::default() });
        }
        [("postgres".to_owned(), counters)].into()
    }

    async fn silent(&mut self) -> Vec<String> {
        let answer = timeout(PATIENCE, PostgresConnection::open(&self.address)).await;
        // An error reply counts as a response.
        let answered = answer.is_ok_and(|opened| match opened {
            Ok(_) => true,
            Err(error) => error.as_db_error().is_some(),
        });
        if answered { Vec::new() } else { vec!["postgres".to_owned()] }
    }

    fn place(&self) -> String {
        format!("postgres at {}", self.address.servers())
    }

    fn own_server(&mut self, name: &str) -> Option<&mut dyn OwnServer> {
        if name != server_name(self.kind(), 1) {
            return None;
        }
        Some(self.process.as_mut()?)
    }

    async fn expire_sessions(
        &self,
        _: Process,
        connections: &BTreeSet<(u16, u16)>,
    ) -> Result<usize> {
        if self.process.is_none() {
            return Ok(0);
        }

        let port = self.address.hosts().find_map(|host| host.rsplit_once(':')?.1.parse().ok());
        let port = port.with_context(|| format!("{} has no port", self.place()))?;
        let client_ports: Vec<i32> =
            local_ports::select(port, connections).into_iter().map(i32::from).collect();
        Ok(self.connection.ask(TERMINATE_BY_PORT, &[&client_ports]).await?.len())
    }
}
