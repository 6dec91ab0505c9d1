//! The list of all backends. To add one, add a variant of `BackendKind`, a folder beside this file,
//! and a line in `PROVIDERS`.

use strategies::strategy::BackendKind;

use crate::backends::capability::Capability;
use crate::backends::provider::Provider;
use crate::backends::redis::provider::Redis;
use crate::backends::service::Entry;

static PROVIDERS: &[&dyn Provider] = &[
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
];

/// Backends that need the cargo feature of the same name.
pub const OPTIONAL: [&str; 2] = ["etcd", "postgres"];

pub(crate) fn provider(kind: BackendKind) -> Option<&'static dyn Provider> {
    PROVIDERS.iter().copied().find(|provider| provider.kind() == kind)
}

/// Whether backends of this `kind` have `capability`.
pub(crate) fn supports(kind: BackendKind, capability: Capability) -> bool {
    provider(kind).is_some_and(|provider| provider.capabilities().contains(&capability))
}

pub(crate) fn under_test() -> impl Iterator<Item = BackendKind> {
    PROVIDERS.iter().map(|provider| provider.kind()).filter(|kind| kind.under_test())
}

/// The backends other than Redis, which share one scenario syntax: `managed: { nodes }` or
/// `address`.
pub(crate) fn services() -> impl Iterator<Item = &'static Entry> {
    PROVIDERS.iter().filter_map(|provider| provider.service())
}

/// The catalogue entry for `kind`.
pub fn find(kind: BackendKind) -> Option<&'static Entry> {
    provider(kind)?.service()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_named_after_their_kind() {
        for entry in services() {
            assert_eq!(entry.key, format!("backends.{}", entry.kind.name()));
            assert!(entry.sizes.contains(&entry.size), "{}", entry.key);
        }
    }
}
