//! Networking code shared by all backends.
//!
//! A `ServerAddress` is a URL that carries every setting of a connection: credentials, TLS files
//! and the ceiling. Its scheme selects a `Protocol`, which describes how the addresses of one
//! product are written. The runner's provider for that product supplies the ping and any further
//! rules for URLs. An external Sentinel or Cluster is a single address, which lists several hosts.
//!
//! `Stream` opens the socket of an address, adds TLS, limits the size of replies, and delays
//! requests that would exceed the `ceiling`. If a connection fails, `diagnosis` looks for the
//! cause, and `Mask` keeps secrets out of the message. `sql` has what the MySQL and PostgreSQL
//! clients share.

pub mod address;
pub mod ceiling;
pub mod diagnosis;
pub mod mask;
pub mod protocol;
pub mod pseudonyms;
mod spellings;
pub mod sql;
pub mod stream;
pub mod tls;
