//! The connection settings that strategies do not control. They are recorded with every result.

use serde::Serialize;
use servers::backends::backend::Backend;
use strategies::redis::client::link::Transport as Connection;
use strategies::strategy::{Endpoints, ServerAddress};
use text::message::text;
use trials::testbed::Testbed;
use workloads::register::Register;

use crate::scenario::syntax::values::show;

/// Options of all connections to servers that the strategies do not set themselves.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Transport {
    /// `tcp` or `tls`. If only some backends use TLS, a description such as
    /// `tls to redis, tcp to the others`.
    pub protocol: String,
    /// A fixed note that options such as `nodelay` and `connections` are recorded with the strategy
    /// options of each cell.
    pub options: &'static str,
}

impl Transport {
    /// The transport to servers without TLS.
    pub(crate) fn plain() -> Self {
        let options = "with each cell's strategy options";
        Self { protocol: "tcp".to_owned(), options }
    }

    /// The transport to the servers of `testbed`.
    pub(crate) fn of(testbed: &Testbed) -> Self {
        let (encrypted, unencrypted): (Vec<_>, Vec<_>) =
            testbed.backends().partition(|backend| is_behind_tls(*backend));
        let protocol = match (encrypted.as_slice(), unencrypted.as_slice()) {
            ([], _) => return Self::plain(),
            (_, []) => "tls".to_owned(),
            (encrypted, _) => {
                let names: Vec<&str> =
                    encrypted.iter().map(|backend| backend.kind().name()).collect();
                text!("run-transport-mixed", names = names.join(", "))
            }
        };
        Self { protocol, ..Self::plain() }
    }
}

/// The settings of an instance's connection to the protected resource. Scenarios cannot change
/// them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct RegisterLink {
    /// `TCP_NODELAY`.
    pub nodelay: bool,
    /// How long a client waits for a response before it treats the outcome as unknown.
    pub response_timeout: String,
    /// The connect timeout.
    pub connect_timeout: String,
}

impl RegisterLink {
    /// The settings that every instance uses.
    pub(crate) fn usual() -> Self {
        let Connection { nodelay, response_timeout, connect_timeout } = Register::transport();
        let response_timeout = show(response_timeout);
        let connect_timeout = show(connect_timeout);
        Self { nodelay, response_timeout, connect_timeout }
    }
}

fn is_behind_tls(backend: &dyn Backend) -> bool {
    let mut endpoints = Endpoints::default();
    backend.enter(&mut endpoints, None);
    let redis = endpoints.redis.iter().chain(&endpoints.redis_quorum).chain(&endpoints.witness);
    redis.chain(endpoints.services.values()).any(uses_tls)
}

/// Whether connections to `address` use TLS. A Unix socket never does, whatever its options.
fn uses_tls(address: &ServerAddress) -> bool {
    address.is_encrypted() && address.socket().is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tls_is_detected_from_the_url() {
        for (url, behind) in [
            ("redis://h:1", false),
            ("rediss://:pw@h:1/#insecure", true),
            ("etcds://h:1", true),
            ("zookeepers://h:1/lab", true),
            ("postgres://u:rediss://@h/db", false),
            ("postgres://u@h/db?application_name=x&sslmode=require", true),
            ("postgres://u@h/db?sslmode=verify-ca", true),
            ("postgres://u@h/db?sslmode=verify-full", true),
            ("postgres://u@%2Frun/db?sslmode=require", false),
            ("redis-cluster://h:1?sslmode=verify-full", true),
        ] {
            assert_eq!(uses_tls(&ServerAddress::new(url)), behind, "{url}");
        }
    }
}
