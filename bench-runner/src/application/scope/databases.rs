//! The databases of an external server that a scenario gives to its application.

use itertools::Itertools as _;
use strategies::internal::application::Application;
use strategies::net::address::decode;
use strategies::sql::dialect::Dialect;
use strategies::strategy::{BackendKind, ServerAddress};

/// The databases of MySQL that only describe the server.
const DESCRIPTIVE: [&str; 3] = ["information_schema", "performance_schema", "sys"];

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

    pub(super) fn contains(&self, name: &str) -> bool {
        let has_no_data =
            self.backend == BackendKind::MYSQL && DESCRIPTIVE.contains(&&*name.to_lowercase());
        has_no_data || name == self.own() || self.application.may_write(name)
    }

    /// Whether `isolate` has other databases of this server to protect.
    pub(crate) fn are_isolated(&self) -> bool {
        let has_several = has_databases(self.backend, &self.address) && !self.address.is_cluster();
        let has_all = self.application.other_databases.iter().any(|pattern| pattern == "*");
        self.application.isolate && has_several && !has_all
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

/// The line of a scenario that also gives `application` the database `name`.
pub(super) fn line_with(application: &Application, name: &str) -> String {
    let allowed = application.other_databases.iter().map(String::as_str).chain([name]);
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
