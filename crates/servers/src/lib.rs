//! The servers under test.
//!
//! [`backends`] has a provider for each product, which starts managed servers or checks external
//! ones. The [`supervisor`] is the process that owns managed servers and proxies, and [`network`]
//! calibrates the routes from clients to servers.

pub mod backends;
pub mod network;
pub mod supervisor;
