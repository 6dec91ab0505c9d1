//! One descriptor for each form of server address. Other code reads the descriptor instead of
//! comparing schemes or product names.

/// How the addresses of one product or topology are written, and how its servers are reached.
#[derive(Debug)]
pub struct Protocol {
    /// The name of the product in scenarios. All Redis topologies share one.
    pub product: &'static str,
    /// The unique name of this protocol, as sent to drivers (processes that run a lock library).
    pub topology: &'static str,
    /// Its URL schemes, without `://`. The first is the default, and has no TLS.
    pub schemes: &'static [&'static str],
    /// Other spellings, each with the scheme that it stands for.
    pub aliases: &'static [(&'static str, &'static str)],
    /// The port to use for a host that is written without one.
    pub default_port: u16,
    /// How an address selects TLS.
    pub tls: Tls,
    /// Whether a proxy can add TLS for a client that uses none. It cannot if the client negotiates
    /// TLS inside the protocol, or needs ALPN.
    pub proxy_can_encrypt: bool,
    /// How an address names a Unix socket, if it can.
    pub socket: Option<Socket>,
    /// How the user and the password are written.
    pub login: Login,
    /// Whether an address may list several hosts.
    pub host_list: bool,
    /// Whether `#` starts a fragment. Otherwise it is part of the path.
    pub fragment: bool,
    /// The name prefixes of the URL options that work only if the client library opens the socket
    /// itself. If this list is not empty, the library also opens the sockets for any address with
    /// several hosts.
    pub(crate) dialling_options: &'static [&'static str],
    pub(crate) framing: Framing,
}

/// How an address selects TLS.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tls {
    /// With this scheme.
    Scheme(&'static str),
    /// With the option `sslmode`, set to `require` or stricter.
    SslMode,
}

/// How an address names a Unix socket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Socket {
    /// With this scheme, followed by the path.
    Scheme(&'static str),
    /// With a percent-encoded directory as its host. The socket's file name is this prefix followed
    /// by the port.
    Directory(&'static str),
}

/// How the user and the password are written before the `@` of an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Login {
    /// As `user:password`, without any encoding.
    Literal,
    /// Percent-encoded. Text without a `:` is the user.
    Encoded,
    /// Percent-encoded. Some clients read text without a `:` as the password, so it must be treated
    /// as a secret.
    Ambiguous,
}

/// How requests are delimited on the wire, which the rate limiter needs in order to count them.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Framing {
    Resp,
    ZooKeeper,
    Postgres,
    MySql,
    Grpc,
}

/// Every protocol, whether or not its client is in this build.
pub static PROTOCOLS: &[&Protocol] = &[
    &REDIS,
    &REDIS_REPLICATED,
    &REDIS_SENTINEL,
    &REDIS_CLUSTER,
    &ZOOKEEPER,
    &ETCD,
    &POSTGRES,
    &MYSQL,
];

/// One Redis or Valkey server.
pub const REDIS: Protocol = Protocol {
    product: "redis",
    topology: "redis",
    schemes: &["redis", "rediss", "unix"],
    aliases: &[
        ("valkey", "redis"),
        ("valkeys", "rediss"),
        ("redis+unix", "unix"),
        ("valkey+unix", "unix"),
    ],
    default_port: 6379,
    tls: Tls::Scheme("rediss"),
    proxy_can_encrypt: true,
    socket: Some(Socket::Scheme("unix")),
    login: Login::Ambiguous,
    host_list: false,
    fragment: true,
    dialling_options: &[],
    framing: Framing::Resp,
};

/// A Redis master that is found by querying the role of each listed server.
pub const REDIS_REPLICATED: Protocol = Protocol {
    topology: "redis-replicated",
    schemes: &["redis-replicated"],
    aliases: &[],
    tls: Tls::SslMode,
    socket: None,
    host_list: true,
    ..REDIS
};

/// A Redis master that is found through the listed Sentinels. The path is its name.
pub const REDIS_SENTINEL: Protocol = Protocol {
    topology: "redis-sentinel",
    schemes: &["redis-sentinel"],
    default_port: 26379,
    ..REDIS_REPLICATED
};

/// A Redis Cluster, given by its seed nodes.
pub const REDIS_CLUSTER: Protocol =
    Protocol { topology: "redis-cluster", schemes: &["redis-cluster"], ..REDIS_REPLICATED };

/// A ZooKeeper ensemble.
pub const ZOOKEEPER: Protocol = Protocol {
    product: "zookeeper",
    topology: "zookeeper",
    schemes: &["zookeeper", "zookeepers"],
    aliases: &[("zk", "zookeeper")],
    default_port: 2181,
    tls: Tls::Scheme("zookeepers"),
    proxy_can_encrypt: true,
    socket: None,
    login: Login::Literal,
    host_list: true,
    fragment: false,
    dialling_options: &[],
    framing: Framing::ZooKeeper,
};

/// An etcd cluster.
pub const ETCD: Protocol = Protocol {
    product: "etcd",
    topology: "etcd",
    schemes: &["etcd", "etcds"],
    aliases: &[("http", "etcd"), ("https", "etcds")],
    default_port: 2379,
    tls: Tls::Scheme("etcds"),
    proxy_can_encrypt: false,
    socket: None,
    login: Login::Literal,
    host_list: true,
    fragment: false,
    dialling_options: &[],
    framing: Framing::Grpc,
};

/// A PostgreSQL server.
pub const POSTGRES: Protocol = Protocol {
    product: "postgres",
    topology: "postgres",
    schemes: &["postgres", "postgresql"],
    aliases: &[],
    default_port: 5432,
    tls: Tls::SslMode,
    proxy_can_encrypt: false,
    socket: Some(Socket::Directory(".s.PGSQL.")),
    login: Login::Encoded,
    host_list: true,
    fragment: false,
    dialling_options: &["host", "port", "keepalives", "tcp_", "target_session"],
    framing: Framing::Postgres,
};

/// A MySQL or MariaDB server.
pub const MYSQL: Protocol = Protocol {
    product: "mysql",
    topology: "mysql",
    schemes: &["mysql"],
    aliases: &[("mariadb", "mysql")],
    default_port: 3306,
    tls: Tls::SslMode,
    proxy_can_encrypt: false,
    socket: None,
    login: Login::Encoded,
    host_list: false,
    fragment: true,
    dialling_options: &[],
    framing: Framing::MySql,
};

impl Protocol {
    /// The protocol that has this scheme or alias.
    pub fn of_scheme(scheme: &str) -> Option<&'static Self> {
        PROTOCOLS.iter().copied().find(|it| it.canonical(scheme).is_some())
    }

    /// Its default scheme.
    pub const fn scheme(&self) -> &'static str {
        self.schemes[0]
    }

    /// The scheme that `written` stands for; `None` if it is not one of its schemes or aliases.
    pub fn canonical(&self, written: &str) -> Option<&'static str> {
        if let Some(scheme) = self.schemes.iter().copied().find(|scheme| *scheme == written) {
            return Some(scheme);
        }
        self.aliases.iter().find(|(alias, _)| *alias == written).map(|(_, scheme)| *scheme)
    }

    /// The scheme that selects TLS, if a scheme does.
    pub const fn tls_scheme(&self) -> Option<&'static str> {
        match self.tls {
            Tls::Scheme(scheme) => Some(scheme),
            Tls::SslMode => None,
        }
    }

    /// The scheme that names a Unix socket, if a scheme does.
    pub const fn socket_scheme(&self) -> Option<&'static str> {
        match self.socket {
            Some(Socket::Scheme(scheme)) => Some(scheme),
            Some(Socket::Directory(_)) | None => None,
        }
    }
}

impl PartialEq for Protocol {
    fn eq(&self, other: &Self) -> bool {
        self.topology == other.topology
    }
}

impl Eq for Protocol {}

/// An address whose scheme belongs to no [`Protocol`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{}", Self::MESSAGE)]
pub struct UnknownScheme;

impl UnknownScheme {
    pub(crate) const MESSAGE: &str =
        "the scheme of the address is not that of a backend; correct the part before ://";
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_are_unique_and_refer_to_own_schemes() {
        let mut spellings = BTreeSet::new();
        let mut topologies = BTreeSet::new();
        for protocol in PROTOCOLS {
            let Protocol { topology, schemes, aliases, .. } = protocol;
            assert!(topologies.insert(topology), "two protocols are named {topology}");
            for written in schemes.iter().chain(aliases.iter().map(|it| &it.0)) {
                assert!(spellings.insert(written), "{written}:// has two meanings");
            }
            let special = protocol.tls_scheme().into_iter().chain(protocol.socket_scheme());
            for scheme in aliases.iter().map(|it| it.1).chain(special) {
                assert!(schemes.contains(&scheme), "add {scheme} to the schemes of {topology}");
            }
        }
    }
}
