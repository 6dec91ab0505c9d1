//! The list of all backends. `docs/extending.md` says how to add one.

use anyhow::Context as _;
use strategies::net::protocol::PROTOCOLS;
use strategies::strategy::{BackendKind, ServerAddress, Strategy};

use crate::backends::capability::Capability;
use crate::backends::provider::Provider;
use crate::backends::redis::provider::Redis;
use crate::backends::service::Entry;
use crate::network::ping::Connecting;

pub static PROVIDERS: &[&dyn Provider] = &[
    &Redis::Standalone,
    &Redis::Quorum,
    &Redis::Replicated,
    &Redis::Cluster,
    &Redis::Witness,
    &super::zookeeper::PROVIDER,
    #[cfg(feature = "etcd")]
    &super::etcd::PROVIDER,
    #[cfg(feature = "postgres")]
    &super::postgres::PROVIDER,
    #[cfg(feature = "mysql")]
    &super::mysql::PROVIDER,
];

pub fn provider(kind: BackendKind) -> Option<&'static dyn Provider> {
    PROVIDERS.iter().copied().find(|provider| provider.kind() == kind)
}

/// Whether backends of this `kind` have `capability`.
pub fn supports(kind: BackendKind, capability: Capability) -> bool {
    provider(kind).is_some_and(|provider| provider.capabilities().contains(&capability))
}

/// Like [`supports`], for a lock of `strategy` on one of `kinds`. A lease in a table belongs to no
/// session, and unlike the session locks of its server it is durable.
pub fn lock_supports(
    strategy: &dyn Strategy,
    kinds: &[BackendKind],
    capability: Capability,
) -> bool {
    let has = |capability| kinds.iter().any(|kind| supports(*kind, capability));
    let is_row = strategy.outlives_session() && has(Capability::Sessions);
    match capability {
        Capability::Sessions | Capability::SessionExpiry if is_row => false,
        Capability::Durable if is_row => true,
        _ => has(capability),
    }
}

/// Whether a backend of this `product` has `capability`.
pub fn product_supports(product: &str, capability: Capability) -> bool {
    let mut providers = PROVIDERS.iter().filter(|it| it.protocol().product == product);
    providers.any(|it| it.capabilities().contains(&capability))
}

/// The products that this build lacks. Each needs the cargo feature of the same name.
pub fn left_out() -> impl Iterator<Item = &'static str> {
    let products = PROTOCOLS.iter().map(|protocol| protocol.product);
    products.filter(|product| PROVIDERS.iter().all(|it| it.protocol().product != *product))
}

/// Opens a connection for pings to the single server at `address`, in the protocol of its scheme.
pub fn ping(address: &ServerAddress) -> Connecting<'_> {
    Box::pin(async move {
        let protocol = address.protocol()?;
        let provider = PROVIDERS.iter().find(|it| it.protocol() == protocol);
        let provider = provider.with_context(|| format!("this build cannot ping {address}"))?;
        provider.ping(address).await
    })
}

pub fn under_test() -> impl Iterator<Item = BackendKind> {
    PROVIDERS.iter().map(|provider| provider.kind()).filter(|kind| kind.is_lock_server())
}

/// The backends other than Redis, which share one scenario syntax: `managed: { nodes }` or
/// `address`.
pub fn services() -> impl Iterator<Item = &'static Entry> {
    PROVIDERS.iter().filter_map(|provider| provider.service())
}

/// The catalogue entry for `kind`; `None` for Redis, and for a backend that this build lacks.
pub fn find(kind: BackendKind) -> Option<&'static Entry> {
    provider(kind)?.service()
}

#[cfg(test)]
mod tests;
