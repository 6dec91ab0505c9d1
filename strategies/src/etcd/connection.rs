//! Connects to the members of an etcd cluster, with authentication and TLS if the address has them.

use std::time::Duration;

use etcd_client::{Certificate, Client, ConnectOptions, Error, Identity, TlsOptions};
use tokio::time::{sleep, timeout};

use crate::clock::Moment;
use crate::etcd::errors::never_sent;
use crate::etcd::pacing::Paced;
use crate::net::ceiling::Meter;
use crate::net::protocol::ETCD;
use crate::net::tls;
use crate::strategy::ServerAddress;

/// The initial and maximum delay before retrying a request to an unreachable member. Another member
/// may be up.
const RETRY_DELAYS: [Duration; 2] = [Duration::from_millis(10), Duration::from_millis(100)];

/// The URL of each member in the form that the client expects: `http://host:2379`.
pub fn members(address: &ServerAddress) -> Vec<String> {
    let scheme = if address.is_encrypted() { "https" } else { "http" };
    let with_port = |host: &str| match host.rsplit_once(':') {
        Some((_, port)) if !port.ends_with(']') => format!("{scheme}://{host}"),
        _ => format!("{scheme}://{host}:{}", ETCD.default_port),
    };
    address.hosts().map(with_port).collect()
}

/// Connection options for the cluster at `address`, with `patience` as the connection timeout.
pub fn options(address: &ServerAddress, patience: Duration) -> ConnectOptions {
    let mut options = ConnectOptions::new().with_connect_timeout(patience);
    if address.is_encrypted() {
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

/// Connects to the cluster at `address`, and authenticates if the address has credentials.
///
/// Without credentials no request is sent yet, so only an invalid address fails.
pub async fn connect(address: &ServerAddress, patience: Duration) -> Result<Client, Error> {
    let mut options = options(address, patience);
    if let Some((user, password)) = address.credentials().and_then(|both| both.split_once(':')) {
        options = options.with_user(user, password).with_auto_token_refresh(true);
    }

    let members = members(address);
    let options = Some(options);
    match Meter::of(address)? {
        Some(meter) => Client::connect_with_balanced_channel(members, options, Paced(meter)).await,
        None => Client::connect(members, options).await,
    }
}

/// Runs `request` and returns its result, or `None` after the timeout `patience`. Retries if the
/// request was never sent because the chosen member is unreachable.
pub async fn answer<T>(
    patience: Duration,
    mut request: impl AsyncFnMut() -> Result<T, Error>,
) -> Option<Result<T, Error>> {
    let deadline = Moment::now() + patience;
    let [mut pause, longest] = RETRY_DELAYS;
    loop {
        let left = deadline.since(Moment::now());
        match timeout(left, request()).await {
            Ok(Err(error)) if pause < left && never_sent(&error) => sleep(pause).await,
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
