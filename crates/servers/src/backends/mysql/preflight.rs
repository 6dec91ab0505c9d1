//! Preflight checks for MySQL: connectivity, permissions and server suitability.

use std::io::ErrorKind;
use std::time::Duration;

use itertools::Itertools as _;
use plan::Plan;
use plan::resolved::ResolvedCell;
use strategies::sql::connection::{self, ConnectionError};
use strategies::sql::dialect::Dialect;
use strategies::sql::names;
use strategies::sql::row_lock::SHORTEST_WAIT;
use strategies::sql::session::SqlSession;
use strategies::strategy::{BackendKind, ServerAddress};
use strategies::units::Period;
use system::failure::Failure;
use text::message::{Message, message, text};
use tokio::time::timeout;

use crate::backends::connection_limit::{Demand, Limit};
use crate::backends::refusal::{Expected, Refusal};
use crate::backends::server_info::ServerInfo;
use crate::backends::sql_settings::SqlSettings;

/// The timeout for connecting, and for each request.
pub(super) const TIMEOUT: Duration = Duration::from_secs(5);

/// The first versions of MySQL and of MariaDB with several named locks in a session, and with time
/// limits for statements.
const OLDEST: [Version; 2] = [[5, 7, 8], [10, 1, 2]];

/// The first versions of each with `NOWAIT`.
const WITH_NOWAIT: [Version; 2] = [[8, 0, 1], [10, 3, 0]];

type Version = [u32; 3];

/// Whether the server is older than the given version of its product.
fn is_older(info: &ServerInfo, [mysql, mariadb]: [Version; 2]) -> bool {
    let numbers = info.version.iter().flat_map(|version| version.split('.'));
    let version: Vec<u32> = numbers.map_while(|number| number.parse().ok()).collect();
    let least = if info.product.as_deref() == Some("mariadb") { mariadb } else { mysql };
    version.len() >= least.len() && version[..] < least[..]
}

/// The warning that `plan` needs `NOWAIT`, if the server lacks it.
pub(super) fn missing_nowait(info: &ServerInfo, plan: &Plan) -> Option<Message> {
    let tries_once = |cell: ResolvedCell| {
        cell.needs.contains(&BackendKind::MySql)
            && cell.strategy.is_transaction()
            && cell.lock.patience.is_zero()
    };
    (is_older(info, WITH_NOWAIT) && plan.resolved().any(tries_once))
        .then(|| message!("mysql-no-nowait", limit = Period(SHORTEST_WAIT)))
}

/// Acquires and releases the lock `probe`.
pub(super) async fn try_lock(session: &SqlSession, probe: &str) -> Result<(), String> {
    tracing::debug!(lock = probe, "preflight: acquiring a lock");
    let name = names::plain(probe);
    let tried = session.query(&format!("DO GET_LOCK('{name}', 0), RELEASE_LOCK('{name}')")).await;
    tried.map(drop).map_err(|it| text!("sql-lock-failed", why = it))
}

/// Connects to `address`, and describes the server if it is suitable.
pub(super) async fn describe(
    address: &ServerAddress,
) -> Result<(ServerInfo, SqlSettings), Failure> {
    tracing::debug!(%address, "preflight: connecting and reading the settings");
    let encrypted = address.is_encrypted();
    let expected = Expected { product: "MySQL", limit: "max_connections", encrypted };

    // The session shows what `init_connect` has set, but hides the values that it replaced itself.
    let replaced = Dialect::MySql.settings().iter().filter(|setting| setting.is_set_by_sessions());
    let statements = format!(
        "SELECT VERSION(), 0; SHOW SESSION VARIABLES WHERE Variable_name IN ({}); \
         SHOW GLOBAL VARIABLES WHERE Variable_name IN ('{}')",
        SqlSettings::names(Dialect::MySql),
        replaced.map(|setting| setting.name).join("', '")
    );

    let asking = async { connection::connect(address).await?.query(&statements).await };
    let reply = timeout(TIMEOUT, asking).await.map_err(|_| refuse(address, expected.silent()))?;
    let reply = reply.map_err(|error| refuse(address, diagnose(expected, &error, address)))?;
    let rows = reply.values::<String, 2>();
    let Some(([version, _], variables)) = rows.as_deref().and_then(<[_]>::split_first) else {
        return Err(refuse(address, expected.foreign()));
    };

    let settings =
        SqlSettings::new(Dialect::MySql, variables.iter().cloned().map(Into::into).collect());
    let info = ServerInfo {
        product: Some(if version.contains("MariaDB") { "mariadb" } else { "mysql" }.to_owned()),
        version: version.split('-').next().map(str::to_owned),
        role: Some("primary".to_owned()),
        persistence: Some("redo log".to_owned()),
        settings: settings.recorded(),
        ..ServerInfo::default()
    };

    if is_older(&info, OLDEST) {
        return Err(refuse(address, text!("mysql-too-old", version)));
    }
    if let Some(setting) = settings.read_only() {
        let why = text!("server-with-reply", what = text!("mysql-read-only"), reply = setting);
        return Err(refuse(address, why));
    }
    Ok((info, settings))
}

/// Compares the connections of `plan` with the limits of the server, and returns the warnings.
pub(super) async fn check_connection_limit(
    session: &SqlSession,
    plan: &Plan,
) -> Result<Vec<Message>, Refusal> {
    let statements = "SELECT @@max_connections, @@max_user_connections; \
        SELECT count(*), 0 FROM information_schema.processlist WHERE user = SUBSTRING_INDEX(USER(), '@', 1)";
    let limits = session.query(statements).await.ok().and_then(|it| it.values::<u64, 2>());
    let Some(&[[server_limit, user_limit], [user_used, _]]) = limits.as_deref() else {
        return Ok(Vec::new());
    };
    let status = session.query("SHOW GLOBAL STATUS LIKE 'Threads_connected'").await.ok();
    let server_used =
        status.and_then(|it| it.rows.first()?.get(1)?.parse().ok()).unwrap_or(user_used);

    let needed = Demand::on(plan, BackendKind::MySql, |it| it.connections_to(BackendKind::MySql));
    let mut warnings = Vec::new();
    for (setting, value, used) in [
        ("max_connections", server_limit, server_used),
        ("max_user_connections", user_limit, user_used),
    ] {
        // 0 means no limit.
        if value > 0 {
            let warning = Limit { setting, value, used }.admits(needed, needed)?;
            warnings.extend(warning.map(|what| message!("labelled", name = "mysql", what)));
        }
    }
    Ok(warnings)
}

pub(super) fn refuse(address: &ServerAddress, why: impl Into<Refusal>) -> Failure {
    why.into().at("mysql", address.servers().split('#').next().unwrap_or_default())
}

/// The cause of a connection failure and its remedy.
fn diagnose(expected: Expected, error: &ConnectionError, address: &ServerAddress) -> Refusal {
    let code = match error {
        ConnectionError::Server { code, .. } => code.as_str(),
        ConnectionError::Io(io) if io.kind() != ErrorKind::Unsupported => return expected.io(io),
        ConnectionError::Io(_) => return Refusal::login(error.to_string()),
    };

    let with = |remedy: &str| text!("server-with-reply", what = remedy, reply = error);
    match code {
        "1698" => Refusal::login(with(&text!("mysql-socket-login"))),
        "1045" => Refusal::login(with(if expected.encrypted {
            "access denied; correct the user and the password, or add a client certificate \
             (tls: { cert: FILE, key: FILE }) if one is required"
        } else {
            "access denied; correct the user and the password, or add ?sslmode=verify-full if \
             TLS is required"
        })),
        "3159" => with(&text!("mysql-requires-tls")).into(),
        "1049" => with(&text!("sql-unknown-database")).into(),
        "1044" if address.path().contains(['_', '%']) => with(&text!("mysql-literal-grant")).into(),
        "1044" | "1130" => with(&text!("sql-permissions")).into(),
        "1040" | "1203" | "1226" => with(&text!("mysql-full")).into(),
        _ => text!("sql-server-error", error).into(),
    }
}
