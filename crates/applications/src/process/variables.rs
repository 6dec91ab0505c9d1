//! The values of the variables that describe a backend to an application, such as `redis.host`.

use itertools::Itertools as _;
use strategies::net::address::{decode, split_host};
use strategies::sql::dialect::Dialect;
use strategies::strategy::ServerAddress;

/// The `part` of the backend at `address`. `host` and `port` are those of its first server.
pub(crate) fn of_backend(address: &ServerAddress, part: &str) -> String {
    let (host, port_number) = match address.hosts().next().map(split_host) {
        Some((host, stated)) => (host, stated.unwrap_or(address.default_port())),
        None => ("", 0),
    };
    let (user, password) = address.login();
    let hosts = address.hosts().join(",");
    let database = address.path();

    match part {
        "host" => host.to_owned(),
        "port" => port_number.to_string(),
        "address" => hosts,
        "user" => user.unwrap_or_default(),
        "password" => password.unwrap_or_default(),
        "database" => decode(database),
        "jdbc" => jdbc(address, &format!("{hosts}/{database}")),
        // The URL, without its options, which only lockbench understands.
        _ => address.reveal().split(['?', '#']).next().unwrap_or_default().to_owned(),
    }
}

/// The JDBC URL of `database`. It turns TLS off unless `address` asks for it, because drivers
/// prefer TLS, which would hide their statements from a trace.
fn jdbc(address: &ServerAddress, database: &str) -> String {
    match (Dialect::of(address), address.is_encrypted()) {
        (Some(Dialect::MySql), true) => format!("jdbc:mysql://{database}?useSSL=true"),
        (Some(Dialect::MySql), false) => {
            format!("jdbc:mysql://{database}?useSSL=false&allowPublicKeyRetrieval=true")
        }
        (_, true) => format!("jdbc:postgresql://{database}?sslmode=require"),
        (_, false) => format!("jdbc:postgresql://{database}?sslmode=disable"),
    }
}
