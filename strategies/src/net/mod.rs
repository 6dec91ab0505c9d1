//! What the connections to all backends share.

pub mod address;
pub mod ceiling;
pub mod diagnosis;
pub mod stream;
pub mod tls;
