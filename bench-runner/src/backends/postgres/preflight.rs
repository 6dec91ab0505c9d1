//! Looks at a PostgreSQL server before anything is measured on it: can we reach it, may we use it, is it the right one?

use anyhow::anyhow;
use strategies::strategy::ServerAddress;
use tokio::time::timeout;
use tokio_postgres::Error;
use tokio_postgres::error::SqlState;

use crate::backends::postgres::managed::ManagedServer;
use crate::backends::postgres::server::{PATIENCE, PostgresConnection, PostgresServer};
use crate::backends::server_info::ServerInfo;
use crate::failure::Failure;
use crate::os::process::Family;

/// What is asked of every server: is it a copy, which version is it, and does it sync what it writes?
const ABOUT: &str = "SELECT pg_is_in_recovery(), current_setting('server_version'),
    current_setting('fsync'), current_setting('synchronous_commit')";

/// Takes and frees a lock of ours.
const TRY_OUT: &str =
    "SELECT pg_try_advisory_lock(hashtext($1), 0), pg_advisory_unlock(hashtext($1), 0)";

/// Looks at the server of ours that `started` is.
pub async fn check_ours(started: ManagedServer) -> Result<PostgresServer, Failure> {
    let ManagedServer { pid, address, settings } = started;
    let mut server = look_at(&address).await?;
    match server.connection.ask("CREATE EXTENSION pg_stat_statements", &[]).await {
        Ok(_) => server.counts = true,
        Err(error) => server
            .info
            .warnings
            .push(format!("postgres: no cost metrics without pg_stat_statements: {error:#}")),
    }
    server.processes = Some(Family::of(pid));
    server.info.managed = true;
    server.info.same_host = true;
    server.info.settings = settings;
    Ok(server)
}

/// Looks at somebody's server at `address`; a lock called `probe` is taken there and freed again.
pub async fn check(address: &ServerAddress, probe: &str) -> Result<PostgresServer, Failure> {
    let mut server = look_at(address).await?;
    let tried = server
        .connection
        .ask(&TRY_OUT.replace("$1", &format!("'{}'", probe.replace(['\'', '\\'], ""))), &[])
        .await;
    tried.map_err(|error| {
        refuse(address, &format!("could not acquire and release a lock: {error:#}"))
    })?;
    server.info.address = Some(address.to_string());
    Ok(server)
}

async fn look_at(address: &ServerAddress) -> Result<PostgresServer, Failure> {
    let connection = match timeout(PATIENCE, PostgresConnection::open(address)).await {
        Ok(Ok(connection)) => connection,
        Ok(Err(error)) => return Err(refuse(address, &no_connection(&error))),
        Err(_) => return Err(refuse(address, SILENT)),
    };
    let about =
        connection.ask(ABOUT, &[]).await.map_err(|error| refuse(address, &format!("{error:#}")))?;
    let [row] = about.as_slice() else { return Err(refuse(address, NO_POSTGRES)) };
    if row.get(0) {
        return Err(refuse(
            address,
            "the server is a standby and does not share locks with its primary; use the address of the primary",
        ));
    }
    let setting = |place: usize, name: &str| format!("{name}={}", row.get::<_, &str>(place));
    let info = ServerInfo {
        product: Some("postgresql".to_owned()),
        version: row.get::<_, &str>(1).split(' ').next().map(str::to_owned),
        role: Some("primary".to_owned()),
        settings: vec![setting(2, "fsync"), setting(3, "synchronous_commit")],
        ..ServerInfo::default()
    };
    Ok(PostgresServer {
        address: address.clone(),
        processes: None,
        info,
        counts: false,
        connection,
    })
}

const SILENT: &str =
    "no answer within 5 s; check that PostgreSQL is listening and no firewall blocks it";

const NO_POSTGRES: &str = "the server does not speak the PostgreSQL protocol; correct the address";

fn refuse(address: &ServerAddress, what: &str) -> Failure {
    Failure::environment(anyhow!("postgres at {}: {what}", address.servers()))
}

/// Why there is no connection: cause and remedy.
fn no_connection(error: &Error) -> String {
    let Some(said) = error.as_db_error() else { return no_answer(error) };
    let (code, words) = (said.code(), said.message());
    if words.contains("client certificate") {
        return format!("{words}; set tls: {{ cert: FILE, key: FILE }}");
    }
    let known = [
        (SqlState::INVALID_PASSWORD, "wrong user or password; correct them in the address"),
        (
            SqlState::INVALID_AUTHORIZATION_SPECIFICATION,
            "access denied; correct the user, add ?sslmode=require if TLS is required, or update pg_hba.conf",
        ),
        (SqlState::INVALID_CATALOG_NAME, "end the address with the name of an existing database"),
        (
            SqlState::INSUFFICIENT_PRIVILEGE,
            "`lockbench plan --acl SCENARIO` prints the required permissions",
        ),
        (SqlState::TOO_MANY_CONNECTIONS, "raise its max_connections, or lower clients"),
        (SqlState::CANNOT_CONNECT_NOW, "retry when the server is ready"),
    ];
    let remedy = known.iter().find(|(known, _)| known == code);
    remedy.map_or_else(
        || format!("server error: {words}"),
        |(_, remedy)| format!("{remedy} ({words})"),
    )
}

/// Why there is not even a refusal.
fn no_answer(error: &Error) -> String {
    let cause = std::error::Error::source(error);
    let words = cause.map(ToString::to_string).unwrap_or_default();
    let io = cause.and_then(|cause| cause.downcast_ref::<std::io::Error>());
    if let Some(cause) = io.and_then(strategies::net::diagnosis::explain) {
        return cause;
    }
    match io.map(std::io::Error::kind) {
        Some(std::io::ErrorKind::ConnectionRefused) => {
            "connection refused; start the server, or correct its address".to_owned()
        }
        Some(std::io::ErrorKind::TimedOut) => SILENT.to_owned(),
        _ if words.contains("does not support TLS") => "the server does not offer TLS; enable it there, or remove `sslmode` and `tls`".to_owned(), _ if words.contains("exceeds the limit") => format!("{words}; check that this is a PostgreSQL server"), _ if words == "password missing" => {
            "password required; add it to the address: postgres://user:${PASSWORD}@host:5432/database".to_owned()
        }
        _ if error.to_string().contains("error connecting") => {
            format!("cannot connect: {words}; correct its address")
        }
        _ => NO_POSTGRES.to_owned(),
    }
}
