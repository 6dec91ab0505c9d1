//! Every service. To add one: a variant of `BackendKind`, a file here, and one pair of lines below.

use strategies::strategy::BackendKind;

use crate::backends::service::Entry;

/// The catalogue.
pub static SERVICES: &[&Entry] = &[
    &crate::backends::zookeeper::ENTRY,
    #[cfg(feature = "etcd")]
    &crate::backends::etcd::ENTRY,
    #[cfg(feature = "postgres")]
    &crate::backends::postgres::ENTRY,
];

/// Services that only a build has with the feature of cargo of the same name.
pub const OPTIONAL: [&str; 2] = ["etcd", "postgres"];

/// The entry of that kind.
pub fn find(kind: BackendKind) -> Option<&'static Entry> {
    SERVICES.iter().copied().find(|entry| entry.kind == kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_named_after_their_kind() {
        for entry in SERVICES {
            assert_eq!(entry.key, format!("backends.{}", entry.kind.name()));
            assert!(entry.sizes.contains(&entry.size), "{}", entry.key);
        }
    }
}
