//! The databases of an external server that a scenario gives to its application.

use itertools::Itertools as _;
use strategies::application::Application;
use strategies::net::address::decode;
use strategies::sql::dialect::Dialect;
use strategies::strategy::{BackendKind, ServerAddress};

/// The entry of `other-databases` for all databases.
pub(super) const ANY: &str = "*";

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct GivenDatabases {
    pub(crate) application: Application,
    pub(crate) backend: BackendKind,
    pub(crate) address: ServerAddress,
}

impl GivenDatabases {
    pub(super) fn own(&self) -> String {
        own_database(&self.address)
    }

    /// The user of the address.
    pub(super) fn user(&self) -> String {
        self.address.login().0.unwrap_or_default()
    }

    /// Whether the database `name` is given. [`ANY`] is only if all are.
    pub(super) fn contains(&self, name: &str) -> bool {
        self.are_all() || name != ANY && (name == self.own() || self.application.may_write(name))
    }

    /// The entries of `other-databases` that can be on this server. Those of Redis are numbers.
    pub(super) fn others(&self) -> impl Iterator<Item = &String> {
        self.application.other_databases.iter().filter(|entry| {
            self.backend != BackendKind::Redis
                || entry.chars().all(|sign| sign.is_ascii_digit() || "*?".contains(sign))
        })
    }

    pub(super) fn are_all(&self) -> bool {
        self.application.other_databases.iter().any(|entry| entry == ANY)
    }

    /// Whether `isolate` has other databases of this server to protect.
    pub(crate) fn are_isolated(&self) -> bool {
        let has_several = has_databases(self.backend, &self.address) && !self.address.is_cluster();
        self.application.is_isolated() && has_several && !self.are_all()
    }

    /// Whether a proxy can read what the application sends to this server.
    pub(crate) fn are_visible(&self) -> bool {
        let address = &self.address;
        !address.is_encrypted() && !address.is_sentinel() && address.socket().is_none()
    }
}

pub(super) fn has_databases(backend: BackendKind, address: &ServerAddress) -> bool {
    backend == BackendKind::Redis || Dialect::of(address).is_some()
}

/// The line of a scenario that also gives `application` the databases with these `names`.
pub(super) fn line_with<'a>(
    application: &'a Application,
    names: impl IntoIterator<Item = &'a str>,
) -> String {
    let mut allowed =
        application.other_databases.iter().map(String::as_str).chain(names).collect_vec();
    if allowed.contains(&ANY) {
        allowed = vec![ANY];
    }
    let allowed = allowed.iter().unique();
    format!("other-databases: [{}]", allowed.map(|name| format!("{name:?}")).join(", "))
}

/// The database in `address`, or else the default of its product.
pub(super) fn own_database(address: &ServerAddress) -> String {
    let named = if address.socket().is_some() && Dialect::of(address).is_none() {
        address.option("db").unwrap_or_default()
    } else {
        decode(address.path())
    };
    match Dialect::of(address) {
        None if named.is_empty() => "0".to_owned(),
        Some(Dialect::Postgres) if named.is_empty() => address.login().0.unwrap_or_default(),
        _ => named,
    }
}
