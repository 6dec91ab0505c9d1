//! Networking code shared by all backends.

pub mod address;
pub mod ceiling;
pub mod diagnosis;
pub mod protocol;
pub mod stream;
pub mod tls;
