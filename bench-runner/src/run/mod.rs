//! A whole run, from its first trial to run.json.

pub(crate) mod capacity;
pub mod cleanup;
pub mod disk;
pub(crate) mod distribute;
mod drivers;
pub mod environment;
pub mod execute;
mod explore;
pub(crate) mod filesystem;
pub mod gates;

pub(crate) mod jit;
pub mod judging;
pub mod limits;
pub mod metrics_server;
pub(crate) mod output;
pub mod rejudging;
mod source;
mod testbeds;
pub mod transport;
mod trials;
pub(crate) mod warmup;
