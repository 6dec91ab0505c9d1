//! How a cluster of etcd is reached: every member that its address names, as a user and over TLS if it says so.

use std::time::Duration;

use etcd_client::{Certificate, Client, ConnectOptions, Error, Identity, TlsOptions};
use tokio::time::{sleep, timeout};

use crate::clock::Moment;
use crate::etcd::errors::never_left;
use crate::etcd::pacing::Paced;
use crate::net::ceiling::Meter;
use crate::net::tls;
use crate::strategy::ServerAddress;

/// What the address of a cluster begins with that speaks TLS.
const ENCRYPTED: &str = "etcds";

/// Where a member listens whose port nobody names.
const PORT: u16 = 2379;

/// The first and the longest pause before a request is made again that a dead member was to have: others may live.
const PAUSES: [Duration; 2] = [Duration::from_millis(10), Duration::from_millis(100)];

/// Each member as the client wants it: `http://host:2379`.
pub fn members(address: &ServerAddress) -> Vec<String> {
    let scheme = if address.scheme() == ENCRYPTED { "https" } else { "http" };
    let with_port = |host: &str| match host.rsplit_once(':') {
        Some((_, port)) if !port.ends_with(']') => format!("{scheme}://{host}"),
        _ => format!("{scheme}://{host}:{PORT}"),
    };
    address.hosts().map(with_port).collect()
}

/// How the cluster at `address` is connected to.
///
/// `patience`: how long a connection may take.
pub fn options(address: &ServerAddress, patience: Duration) -> ConnectOptions {
    let mut options = ConnectOptions::new().with_connect_timeout(patience);
    if address.scheme() == ENCRYPTED {
        crate::cryptography::choose();
        let mut settings = match tls::pem(address, tls::CA) {
            Some(ca) => TlsOptions::new().ca_certificate(Certificate::from_pem(ca)),
            None => TlsOptions::new().with_native_roots(),
        };
        if let Some((cert, key)) = tls::pem(address, tls::CERT).zip(tls::pem(address, tls::KEY)) {
            settings = settings.identity(Identity::from_pem(cert, key));
        }
        if let Some(name) = address.option(tls::NAME) {
            settings = settings.domain_name(name);
        }
        options = options.with_tls(settings);
    }
    options
}

/// Connects to the cluster at `address`, as its user if it names one.
///
/// # Errors
///
/// What the client or the server said. Without a user nothing is sent yet, and nothing can fail but the address.
pub async fn connect(address: &ServerAddress, patience: Duration) -> Result<Client, Error> {
    let mut options = options(address, patience);
    if let Some((user, password)) = address.credentials().and_then(|both| both.split_once(':')) {
        options = options.with_user(user, password).with_auto_token_refresh(true);
    }
    let (members, options) = (members(address), Some(options));
    match Meter::of(address)? {
        Some(meter) => Client::connect_with_balanced_channel(members, options, Paced(meter)).await,
        None => Client::connect(members, options).await,
    }
}

/// The answer to a request, `None` if there is none within `patience`. It is made again while it never leaves this machine,
/// because the member that was to have it is dead.
pub async fn answer<T>(
    patience: Duration,
    mut request: impl AsyncFnMut() -> Result<T, Error>,
) -> Option<Result<T, Error>> {
    let give_up = Moment::now() + patience;
    let [mut pause, longest] = PAUSES;
    loop {
        let left = give_up.since(Moment::now());
        match timeout(left, request()).await {
            Ok(Err(error)) if pause < left && never_left(&error) => sleep(pause).await,
            answered => return answered.ok(),
        }
        pause = longest.min(pause * 2);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_have_a_port_and_no_credentials() {
        let address = ServerAddress::new("etcd://me:a:b@c@one.example,[::1],[::1]:7,two:8/x?y");
        let members = members(&address);
        assert_eq!(members[..2], ["http://one.example:2379", "http://[::1]:2379"]);
        assert_eq!(members[2..], ["http://[::1]:7", "http://two:8"]);
        assert_eq!(address.credentials(), Some("me:a:b@c"));
        assert_eq!(super::members(&ServerAddress::new("etcds://h:1")), ["https://h:1"]);
    }
}
