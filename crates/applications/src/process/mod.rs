//! The processes of an application, and the routes from them to its servers.
//!
//! `Launch` has the settings that all processes share. Each `Instance` owns its processes and its
//! `Routes`: a tapped proxy for each server. `Routes::spawn` starts a process and points it at
//! those proxies in two ways. Variables such as `{{redis.port}}` are filled into its command and
//! environment, and the library of `redirect` replaces the addresses that are fixed in its source.

pub mod instance;
pub mod launch;
pub(crate) mod redirect;
pub mod routes;
pub(super) mod variables;
