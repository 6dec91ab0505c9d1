//! Routes from clients to servers.
//!
//! Clients connect directly unless the plan needs proxies, as it does for added latency and network
//! faults. `Links` then asks the supervisor for a proxy (a `Through`) to each server, either one
//! for each agent or one for all. It calibrates the delay with the backend's `Ping` until a round
//! trip takes the requested time, and `AgentLinks` replaces the server addresses that an agent is
//! given. `PeerLinks` are the proxies between the members of a managed backend. Each link remembers
//! its usual condition, which a network fault restores when it is healed.
//!
//! Except for pings, the controller's own requests bypass the proxies.

mod calibration;
pub mod links;
pub(crate) mod peers;
pub mod ping;
pub mod redis_connection;
mod through;
