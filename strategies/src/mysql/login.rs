//! Logs in to MySQL, and names the authentication plugin if the client cannot use it.

use std::cell::Cell;
use std::future::poll_fn;
use std::io;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;
use std::task::Poll;

use mysql_async::{Conn, DriverError, Error, Opts};
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;

/// The first byte of a packet that asks for another plugin, and of one that asks for another
/// factor.
const SWITCH: u8 = 0xfe;
const NEXT_FACTOR: u8 = 0x02;

const ER_ACCESS_DENIED_ERROR: u16 = 1045;

/// `mysql_async` drops the last byte of a challenge if it is zero, so MariaDB rejects one in 256
/// logins with `ed25519` or `parsec`. MySQL has neither, and may lock an account after a few
/// failures.
const MARIADB_REPEATS: usize = 2;

thread_local! {
    /// Whether this thread is running the client's login.
    static LOGGING_IN: Cell<bool> = const { Cell::new(false) };
}

/// Connects with `options`. A login that the client cannot perform fails with an I/O error of the
/// kind `Unsupported`.
pub(super) async fn log_in(options: &Opts) -> Result<Conn, Error> {
    for _ in 0..MARIADB_REPEATS {
        match attempt(options).await {
            Err(Error::Server(error))
                if error.code == ER_ACCESS_DENIED_ERROR && is_mariadb(options).await => {}
            other => return other,
        }
    }
    attempt(options).await
}

/// Reads the version in a new greeting, which the client does not return after a failed login.
async fn is_mariadb(options: &Opts) -> bool {
    let address = (options.ip_or_hostname(), options.tcp_port());
    let Ok(mut socket) = TcpStream::connect(address).await else { return false };
    let mut greeting = [0; 256];
    socket.read(&mut greeting).await.is_ok()
        && String::from_utf8_lossy(&greeting).contains("MariaDB")
}

async fn attempt(options: &Opts) -> Result<Conn, Error> {
    let Some(result) = without_panic(Conn::new(options.clone())).await else {
        return Err(unsupported(
            "access denied: the client could not complete the login; parsec needs a password, and \
             caching_sha2_password needs TLS if the password is longer than 213 bytes"
                .to_owned(),
        ));
    };

    result.map_err(|error| match &error {
        Error::Driver(cause) => explain(cause).map_or(error, unsupported),
        _ => error,
    })
}

fn unsupported(reason: String) -> Error {
    io::Error::new(io::ErrorKind::Unsupported, reason).into()
}

/// The cause and the remedy of a login that the client cannot perform; `None` for other errors.
fn explain(error: &DriverError) -> Option<String> {
    let name = match error {
        DriverError::NoClientSslFlagFromServer => {
            let reason =
                "the server does not offer TLS; enable it there, or remove `sslmode` and `tls`";
            return Some(reason.to_owned());
        }
        DriverError::CleartextPluginDisabled => {
            let reason = "access denied: the user logs in with mysql_clear_password, which sends the \
                password as it is; add ?sslmode=verify-full";
            return Some(reason.to_owned());
        }
        DriverError::UnexpectedPacket { payload } => {
            let [SWITCH | NEXT_FACTOR, request @ ..] = payload.as_slice() else { return None };
            let name = String::from_utf8_lossy(request.split(|byte| *byte == 0).next()?);
            return Some(format!(
                "access denied: the server asked for a second login, with {name}; correct the \
                 password, or give the user a single authentication plugin"
            ));
        }
        DriverError::MysqlOldPasswordDisabled => "mysql_old_password",
        DriverError::UnknownAuthPlugin { name } => name,
        _ => return None,
    };
    // MySQL answers for a user that does not exist with a plugin chosen at random.
    Some(format!(
        "access denied: the user does not exist, or logs in with {name}; create it with \
         caching_sha2_password or mysql_native_password"
    ))
}

/// The output of `login`; `None` if it panics, which is how `mysql_async` reports a password that a
/// plugin cannot encode. Such a panic is not printed.
async fn without_panic<T>(mut login: impl Future<Output = T> + Unpin) -> Option<T> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !LOGGING_IN.get() {
                previous(info);
            }
        }));
    });

    poll_fn(|context| {
        LOGGING_IN.set(true);
        let poll = || std::pin::Pin::new(&mut login).poll(context);
        let polled = panic::catch_unwind(AssertUnwindSafe(poll));
        LOGGING_IN.set(false);
        polled.map_or(Poll::Ready(None), |polled| polled.map(Some))
    })
    .await
}
