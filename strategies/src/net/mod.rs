//! Networking code shared by all backends.

pub mod address;
pub mod ceiling;
pub mod diagnosis;
pub(crate) mod mask;
pub mod protocol;
pub(crate) mod sql;
pub mod stream;
pub mod tls;
