//! Preflight checks for PostgreSQL: connectivity, permissions and server suitability.

use strategies::net::diagnosis;
use strategies::strategy::ServerAddress;
use system::failure::Failure;
use text::message::{message, text};
use tokio::time::timeout;
use tokio_postgres::Error;
use tokio_postgres::error::SqlState;

use crate::backends::postgres::managed::ManagedServer;
use crate::backends::postgres::server::{PATIENCE, PostgresConnection, PostgresServer};
use crate::backends::refusal::{Expected, Refusal};
use crate::backends::server_info::ServerInfo;

/// Queries the server's recovery state, version and durability settings.
const SERVER_INFO_QUERY: &str = "SELECT pg_is_in_recovery(), current_setting('server_version'),
    current_setting('fsync'), current_setting('synchronous_commit')";

/// Acquires and releases the test lock named `$1`.
const TEST_LOCK_QUERY: &str =
    "SELECT pg_try_advisory_lock(hashtext($1), 0), pg_advisory_unlock(hashtext($1), 0)";

/// Checks the managed server `started`.
pub(crate) async fn check_ours(started: ManagedServer) -> Result<PostgresServer, Failure> {
    let mut server = connect_and_check(&started.address).await?;
    match server.connection.ask("CREATE EXTENSION pg_stat_statements", &[]).await {
        Ok(_) => server.counts = true,
        Err(error) => server
            .info
            .warnings
            .push(message!("postgres-no-cost-metrics", error = format!("{error:#}"))),
    }

    server.info.managed = true;
    server.info.same_host = true;
    server.info.settings.clone_from(&started.settings);
    server.process = Some(started);
    Ok(server)
}

/// Checks the external server at `address` by acquiring and releasing the lock `probe`.
pub(crate) async fn check(address: &ServerAddress, probe: &str) -> Result<PostgresServer, Failure> {
    let mut server = connect_and_check(address).await?;

    tracing::debug!(lock = probe, "preflight: acquiring a lock");
    let literal = format!("'{}'", probe.replace(['\'', '\\'], ""));
    let tried = server.connection.ask(&TEST_LOCK_QUERY.replace("$1", &literal), &[]).await;
    tried.map_err(|error| refuse(address, text!("sql-lock-failed", why = format!("{error:#}"))))?;

    server.info.address = Some(address.to_string());
    Ok(server)
}

async fn connect_and_check(address: &ServerAddress) -> Result<PostgresServer, Failure> {
    tracing::debug!(%address, "preflight: connecting and reading the settings");
    let encrypted = address.is_encrypted();
    let expected = Expected { product: "PostgreSQL", limit: "max_connections", encrypted };
    let connection = match timeout(PATIENCE, PostgresConnection::open(address)).await {
        Ok(Ok(connection)) => connection,
        Ok(Err(error)) => return Err(refuse(address, diagnose_connect_error(expected, &error))),
        Err(_) => return Err(refuse(address, expected.silent())),
    };

    let rows = connection
        .ask(SERVER_INFO_QUERY, &[])
        .await
        .map_err(|error| refuse(address, format!("{error:#}")))?;
    let [row] = rows.as_slice() else { return Err(refuse(address, expected.foreign())) };
    let is_in_recovery: bool = row.get(0);
    if is_in_recovery {
        return Err(refuse(address, text!("postgres-standby")));
    }

    let setting = |column: usize, name: &str| format!("{name}={}", row.get::<_, &str>(column));
    let info = ServerInfo {
        product: Some("postgresql".to_owned()),
        version: row.get::<_, &str>(1).split(' ').next().map(str::to_owned),
        role: Some("primary".to_owned()),
        settings: vec![setting(2, "fsync"), setting(3, "synchronous_commit")],
        ..ServerInfo::default()
    };
    Ok(PostgresServer { address: address.clone(), process: None, info, counts: false, connection })
}

fn refuse(address: &ServerAddress, why: impl Into<Refusal>) -> Failure {
    why.into().at("postgres", address.servers())
}

/// The cause of a connection failure and its remedy.
fn diagnose_connect_error(expected: Expected, error: &Error) -> Refusal {
    let Some(reply) = error.as_db_error() else { return diagnose_transport_error(expected, error) };
    let with = |remedy: &str| text!("server-with-reply", what = remedy, reply = reply.message());
    match *reply.code() {
        SqlState::INVALID_PASSWORD => Refusal::login(with(&text!("server-wrong-password"))),
        // LDAP and PAM reject passwords with this code too.
        SqlState::INVALID_AUTHORIZATION_SPECIFICATION => {
            Refusal::login(with(if expected.encrypted {
                "access denied; correct the user, add a client certificate (tls: { cert: FILE, \
                 key: FILE }) if one is required, or update pg_hba.conf"
            } else {
                "access denied; correct the user, add ?sslmode=require if TLS is required, or \
                 update pg_hba.conf"
            }))
        }
        // PgBouncer has no other code, whether for a wrong password or for max_client_conn.
        SqlState::PROTOCOL_VIOLATION => Refusal::login(with(&text!("postgres-rejected"))),
        SqlState::INVALID_CATALOG_NAME => with(&text!("sql-unknown-database")).into(),
        SqlState::INSUFFICIENT_PRIVILEGE => with(&text!("sql-permissions")).into(),
        SqlState::TOO_MANY_CONNECTIONS => with(&text!("postgres-full")).into(),
        SqlState::CANNOT_CONNECT_NOW => with(&text!("postgres-not-ready")).into(),
        _ => text!("sql-server-error", error = reply.message()).into(),
    }
}

/// Diagnoses a connection failure without an error reply from the server.
fn diagnose_transport_error(expected: Expected, error: &Error) -> Refusal {
    if let Some(io) = diagnosis::io_cause(error) {
        return expected.io(io);
    }
    // `tokio_postgres` does not expose the kinds of its own errors, so match on their messages.
    match std::error::Error::source(error).map(ToString::to_string).as_deref() {
        _ if error.is_closed() => expected.closed(),
        Some("server does not support TLS") => text!("sql-no-tls").into(),
        Some("password missing") => text!("postgres-password-required").into(),
        Some("unsupported authentication method") => text!("postgres-kerberos-login").into(),
        Some("unsupported SASL mechanism") => text!("postgres-oauth-login").into(),
        Some(cause) => text!("postgres-wrong-address", error, cause).into(),
        None => expected.foreign(),
    }
}
