//! The connection to MySQL and MariaDB.
//!
//! `mysql_async` opens its own sockets, so the ceiling and the reply limit are applied to each
//! statement here instead of in `net::stream`.
//!
//! `connect` returns the `Connection` on which a `SqlSession` sends its statements. Error numbers
//! are mapped to a `Cause` here, so that callers need not know the product.

mod login;
mod tls;

use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, DriverError, Error, IoError, OptsBuilder, Value};

use crate::clock::Moment;
use crate::net::address::{ServerAddress, decode, split_host};
use crate::net::ceiling::{Meter, statements};
use crate::net::sql::settings::mysql_assignments;
use crate::net::sql::{Cause, Connection, ConnectionError, Reply};
use crate::net::stream::{REPLY_MAX, check_reply_size};

/// Selects whether a lock timeout rolls back the transaction, and whether there is `NOWAIT`.
const BEHAVIOUR: &str = "SELECT @@innodb_rollback_on_timeout, 0 /*!80001 + 1 */ /*M!100300 + 1 */";

struct MySql {
    connection: Conn,
    meter: Option<Arc<Meter>>,
    rolls_back_on_timeout: bool,
    has_nowait: bool,
}

/// Logs in, applies lockbench's session settings, and finds out how the server treats lock waits.
pub(crate) async fn connect(
    address: &ServerAddress,
) -> Result<Box<dyn Connection>, ConnectionError> {
    let options = client_options(address);
    let meter = Meter::of(address)?;
    // The login counts as one statement.
    pace(meter.as_deref(), "").await;
    let connection = login::log_in(&options.into()).await.map_err(convert)?;

    let mut session = MySql { connection, meter, rolls_back_on_timeout: false, has_nowait: true };
    let reply = session.query(&format!("{}; {BEHAVIOUR}", mysql_assignments())).await?;
    if let Some([[rolls_back, has_nowait]]) = reply.values::<String, 2>().as_deref() {
        session.rolls_back_on_timeout = ["1", "ON"].contains(&rolls_back.as_str());
        session.has_nowait = has_nowait != "0";
    }
    Ok(Box::new(session))
}

fn client_options(address: &ServerAddress) -> OptsBuilder {
    let (host, port) = split_host(address.hosts().next().unwrap_or_default());
    let (user, password) = address.login();

    OptsBuilder::default()
        .ip_or_hostname(host)
        .tcp_port(port.unwrap_or_else(|| address.default_port()))
        .user(user)
        .pass(password)
        .db_name(Some(decode(address.path())).filter(|it| !it.is_empty()))
        .ssl_opts(address.is_encrypted().then(|| tls::options(address)))
        // As with JDBC, an update counts the rows that it matches, changed or not.
        .client_found_rows(true)
        // Otherwise the client would move to the server's Unix socket, past any proxy.
        .prefer_socket(false)
        // PAM, LDAP and cloud tokens need the password itself, so only an encrypted link may ask.
        .enable_cleartext_plugin(address.is_encrypted())
        // With these two, the client sends no query of its own.
        .max_allowed_packet(Some(REPLY_MAX))
        .wait_timeout(Some(usize::MAX >> 40))
}

/// Waits until the ceiling allows the statements of one more `request`.
async fn pace(meter: Option<&Meter>, request: &str) {
    let Some(meter) = meter else { return };
    let wait =
        meter.reserve(Moment::now(), !meter.is_own(), statements::of_mysql(request.as_bytes()));
    if !wait.is_zero() {
        tokio::time::sleep(wait).await;
    }
}

#[async_trait]
impl Connection for MySql {
    async fn query(&mut self, statements: &str) -> Result<Reply, ConnectionError> {
        pace(self.meter.as_deref(), statements).await;
        let mut result = self.connection.query_iter(statements).await.map_err(convert)?;

        let mut reply = Reply::default();
        let mut size = 0;
        loop {
            while let Some(row) = result.next().await.map_err(convert)? {
                let row: Vec<String> = row.unwrap().into_iter().map(text).collect();
                size += row.iter().map(|it| it.len() + 1).sum::<usize>();
                check_reply_size(size)?;
                reply.rows.push(row);
            }
            if result.is_empty() {
                // The client holds back the error of a later statement until it is asked again.
                result.next().await.map_err(convert)?;
                reply.matched = result.affected_rows();
                return Ok(reply);
            }
        }
    }

    /// After most errors, MySQL undoes only the statement.
    fn aborts_after(&self, code: &str) -> bool {
        match code.parse() {
            // ER_LOCK_WAIT_TIMEOUT, which is also MariaDB's reply to `NOWAIT`.
            Ok(1205) => self.rolls_back_on_timeout,
            // ER_LOCK_TABLE_FULL.
            Ok(1206) => true,
            Ok(number) => matches!(cause(number), Cause::Deadlock | Cause::Conflict),
            Err(_) => false,
        }
    }

    fn has_nowait(&self) -> bool {
        self.has_nowait
    }
}

/// In the text protocol, every value is bytes or NULL.
fn text(value: Value) -> String {
    match value {
        Value::Bytes(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        _ => String::new(),
    }
}

fn convert(error: Error) -> ConnectionError {
    let io = match error {
        Error::Server(error) => {
            let cause = cause(error.code);
            let code = error.code.to_string();
            // A server that cannot find its file of messages sends none.
            let message =
                if error.message.is_empty() { format!("error {code}") } else { error.message };
            return ConnectionError::Server { cause, code, message };
        }
        Error::Io(IoError::Io(error)) => error,
        Error::Driver(DriverError::ConnectionClosed) => io::ErrorKind::UnexpectedEof.into(),
        other => io::Error::new(io::ErrorKind::InvalidData, other.to_string()),
    };
    io.into()
}

const fn cause(number: u16) -> Cause {
    match number {
        // ER_LOCK_WAIT_TIMEOUT, MariaDB's ER_STATEMENT_TIMEOUT, ER_QUERY_TIMEOUT, ER_LOCK_NOWAIT.
        1205 | 1969 | 3024 | 3572 => Cause::Timeout,
        // ER_LOCK_DEADLOCK, ER_USER_LOCK_DEADLOCK.
        1213 | 3058 => Cause::Deadlock,
        // ER_CHECKREAD, under MariaDB's innodb_snapshot_isolation, and
        // ER_TRANSACTION_ROLLBACK_DURING_COMMIT, under group replication.
        1020 | 3101 => Cause::Conflict,
        // ER_TABLE_EXISTS_ERROR, ER_DUP_ENTRY.
        1050 | 1062 => Cause::Duplicate,
        // ER_NO_SUCH_TABLE.
        1146 => Cause::NoTable,
        // ER_SERVER_SHUTDOWN, ER_ERROR_DURING_COMMIT, ER_QUERY_INTERRUPTED, ER_CONNECTION_KILLED,
        // ER_CLIENT_INTERACTION_TIMEOUT.
        1053 | 1180 | 1317 | 1927 | 4031 => Cause::Closing,
        _ => Cause::Other,
    }
}
