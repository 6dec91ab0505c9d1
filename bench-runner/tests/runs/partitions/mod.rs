//! The same network faults on every backend, and the decision matrix.

mod client_links;
mod decision;
mod isolation;

const SENTINEL: &str = "redis-lua: { backend: redis-replicated }";
