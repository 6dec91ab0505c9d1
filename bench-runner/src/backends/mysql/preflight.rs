//! Preflight checks for MySQL: connectivity, permissions and server suitability.

use std::io::ErrorKind;
use std::time::Duration;

use results::text::message::text;
use strategies::sql::connection::{self, ConnectionError};
use strategies::sql::names;
use strategies::sql::session::SqlSession;
use strategies::strategy::{BackendKind, ServerAddress};
use tokio::time::timeout;

use crate::backends::connection_limit::{Limit, largest};
use crate::backends::refusal::{Expected, Refusal};
use crate::backends::server_info::ServerInfo;
use crate::failure::Failure;
use crate::plan::Plan;

/// The timeout for connecting, and for each request.
pub(super) const TIMEOUT: Duration = Duration::from_secs(5);

/// The variables that are recorded. Those that a product lacks are left out.
const SETTINGS: [&str; 7] = [
    "innodb_flush_log_at_trx_commit",
    "innodb_snapshot_isolation",
    "log_bin",
    "sync_binlog",
    "transaction_isolation",
    "tx_isolation",
    "innodb_lock_wait_timeout",
];

/// Acquires and releases the lock `probe`.
pub(super) async fn try_lock(session: &SqlSession, probe: &str) -> Result<(), String> {
    tracing::debug!(lock = probe, "preflight: acquiring a lock");
    let name = names::plain(probe);
    let tried = session.query(&format!("DO GET_LOCK('{name}', 0), RELEASE_LOCK('{name}')")).await;
    tried.map(drop).map_err(|it| text!("sql-lock-failed", why = it))
}

/// Connects to `address`, and describes the server if it is suitable.
pub(super) async fn describe(address: &ServerAddress) -> Result<ServerInfo, Failure> {
    tracing::debug!(%address, "preflight: connecting and reading the settings");
    let encrypted = address.is_encrypted();
    let expected = Expected { product: "MySQL", limit: "max_connections", encrypted };
    let statements = format!(
        "SELECT VERSION(), @@read_only; SHOW VARIABLES WHERE Variable_name IN ('{}')",
        SETTINGS.join("', '")
    );
    let asking = async { connection::connect(address).await?.query(&statements).await };
    let reply = timeout(TIMEOUT, asking).await.map_err(|_| refuse(address, expected.silent()))?;
    let rows = reply.map_err(|it| refuse(address, diagnose(expected, &it)))?.values::<String, 2>();
    let Some(([version, read_only], settings)) = rows.as_deref().and_then(<[_]>::split_first)
    else {
        return Err(refuse(address, expected.foreign()));
    };
    if !["0", "OFF"].contains(&read_only.as_str()) {
        let why = text!("mysql-read-only");
        return Err(refuse(address, why));
    }
    Ok(ServerInfo {
        product: Some(if version.contains("MariaDB") { "mariadb" } else { "mysql" }.to_owned()),
        version: version.split('-').next().map(str::to_owned),
        role: Some("primary".to_owned()),
        persistence: Some("redo log".to_owned()),
        settings: settings.iter().map(|it| it.join("=")).collect(),
        ..ServerInfo::default()
    })
}

/// Compares the connections of `plan` with the limits of the server, and returns the warnings.
pub(super) async fn check_connection_limit(
    session: &SqlSession,
    plan: &Plan,
) -> Result<Vec<String>, Refusal> {
    let statements = "SELECT @@max_connections, @@max_user_connections; \
        SELECT count(*), 0 FROM information_schema.processlist WHERE user = SUBSTRING_INDEX(USER(), '@', 1)";
    let limits = session.query(statements).await.ok().and_then(|it| it.values::<u64, 2>());
    let Some(&[[all, own_limit], [own, _]]) = limits.as_deref() else { return Ok(Vec::new()) };
    let status = session.query("SHOW GLOBAL STATUS LIKE 'Threads_connected'").await.ok();
    let used = status.and_then(|it| it.rows.first()?.get(1)?.parse().ok()).unwrap_or(own);
    let needed = largest(plan, BackendKind::MYSQL, |it| it.connections_to(BackendKind::MYSQL));
    let mut warnings = Vec::new();
    for (setting, value, used) in
        [("max_connections", all, used), ("max_user_connections", own_limit, own)]
    {
        // 0 means no limit.
        if value > 0 {
            let warning = Limit { setting, value, used }.admits(needed, needed)?;
            warnings.extend(warning.map(|it| format!("mysql: {it}")));
        }
    }
    Ok(warnings)
}

pub(super) fn refuse(address: &ServerAddress, why: impl Into<Refusal>) -> Failure {
    why.into().at("mysql", address.servers().split('#').next().unwrap_or_default())
}

/// The cause of a connection failure and its remedy.
fn diagnose(expected: Expected, error: &ConnectionError) -> Refusal {
    let code = match error {
        ConnectionError::Server { code, .. } => code.as_str(),
        ConnectionError::Io(io) if io.kind() != ErrorKind::Unsupported => return expected.io(io),
        _ => return error.to_string().into(),
    };
    let with = |remedy: &str| text!("server-with-reply", what = remedy, reply = error);
    match code {
        "1045" | "1698" => Refusal::login(with(if expected.encrypted {
            "access denied; correct the user and the password, or add a client certificate \
             (tls: { cert: FILE, key: FILE }) if one is required"
        } else {
            "access denied; correct the user and the password, or add ?sslmode=verify-full if \
             TLS is required"
        })),
        "3159" => with(&text!("mysql-requires-tls")).into(),
        "1049" => with(&text!("sql-unknown-database")).into(),
        "1044" | "1130" => with(&text!("sql-permissions")).into(),
        "1040" | "1203" | "1226" => with(&text!("mysql-full")).into(),
        _ => text!("sql-server-error", error).into(),
    }
}
