//! The values of the variables that describe a backend to an application, such as `redis.host`.

use itertools::Itertools as _;
use strategies::net::address::{decode, split_host};
use strategies::sql::dialect::Dialect;
use strategies::strategy::ServerAddress;

/// The `part` of the backend at `address`. `host` and `port` are those of its first server.
pub(crate) fn of_backend(address: &ServerAddress, part: &str) -> String {
    let servers = address.hosts().map(split_host);
    let servers = servers.map(|(host, port)| (host, port.unwrap_or(address.default_port())));
    let (host, number) = servers.collect_vec().first().copied().unwrap_or_default();
    let (user, password) = address.login();
    let hosts = address.hosts().join(",");
    let database = address.path();
    match part {
        "host" => host.to_owned(),
        "port" => number.to_string(),
        "address" => hosts,
        "user" => user.unwrap_or_default(),
        "password" => password.unwrap_or_default(),
        "database" => decode(database),
        "jdbc" => jdbc(address, &format!("{hosts}/{database}")),
        // Its options are lockbench's own.
        _ => address.reveal().split(['?', '#']).next().unwrap_or_default().to_owned(),
    }
}

/// Drivers prefer TLS by themselves, which would hide their statements from a trace.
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
