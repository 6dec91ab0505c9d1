//! The usual Unix sockets of servers, which some clients take in place of `localhost`.

use std::path::Path;

use strategies::application::Application;
use strategies::net::protocol::{MYSQL, POSTGRES, REDIS};

use crate::redirect_address::RedirectAddress;

/// The file name of a socket of PostgreSQL, before its port.
const OF_POSTGRES: &str = ".s.PGSQL.";

/// The file names of the sockets of the other products. Their directories differ between
/// distributions.
const USUAL: [(&str, &str); 7] = [
    ("mysql.sock", MYSQL.product),
    ("mysqld.sock", MYSQL.product),
    ("mariadb.sock", MYSQL.product),
    ("redis.sock", REDIS.product),
    ("redis-server.sock", REDIS.product),
    ("valkey.sock", REDIS.product),
    ("valkey-server.sock", REDIS.product),
];

/// MySQL's C client takes the path of its socket from this variable.
const MYSQL_VARIABLE: &str = "MYSQL_UNIX_PORT";

/// The socket of a server on this host.
pub(crate) struct ServerSocket {
    /// The end of the socket's path: either a slash and its file name, or the whole path.
    pub(crate) ending: String,
    pub(crate) product: &'static str,
}

impl ServerSocket {
    fn named(file_name: &str, product: &'static str) -> Self {
        Self { ending: format!("/{file_name}"), product }
    }

    pub(super) fn is_at(&self, path: &Path) -> bool {
        path.as_os_str().as_encoded_bytes().ends_with(self.ending.as_bytes())
    }
}

/// The socket in [`MYSQL_VARIABLE`], as the processes of `application` see it.
fn configured(application: &Application) -> Option<ServerSocket> {
    let in_scenario = application.env.get(MYSQL_VARIABLE).cloned();
    let path = in_scenario.or_else(|| std::env::var(MYSQL_VARIABLE).ok())?;
    (!path.is_empty()).then_some(ServerSocket { ending: path, product: MYSQL.product })
}

/// The usual sockets of all products, with that of PostgreSQL for this `port`.
fn usual(application: &Application, port: u16) -> impl Iterator<Item = ServerSocket> {
    let named = USUAL.map(|(name, product)| ServerSocket::named(name, product));
    let numbered = ServerSocket::named(&format!("{OF_POSTGRES}{port}"), POSTGRES.product);
    named.into_iter().chain([numbered]).chain(configured(application))
}

/// The sockets of the local servers that `redirect` replaces, each with the key of its entry there.
pub(crate) fn redirected(application: &Application) -> Vec<(&str, ServerSocket)> {
    let mut sockets = Vec::new();
    for (address, backend) in &application.redirect {
        let redirected = RedirectAddress::parse(address);
        if redirected.loopback_ip().is_some() {
            let of_backend = usual(application, redirected.port.unwrap_or(0))
                .filter(|socket| socket.product == backend);
            sockets.extend(of_backend.map(|socket| (&**address, socket)));
        }
    }
    sockets
}

/// The product whose usual socket is at `path`, and its port if the path has one.
pub(super) fn server_at(
    application: &Application,
    path: &Path,
) -> Option<(&'static str, Option<u16>)> {
    let name = path.file_name()?.to_str()?;
    let port = name.strip_prefix(OF_POSTGRES).and_then(|port| port.parse().ok());
    let socket = usual(application, port.unwrap_or(0)).find(|socket| socket.is_at(path))?;
    Some((socket.product, port))
}
