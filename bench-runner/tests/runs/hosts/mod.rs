//! Runs on several hosts, through a real NATS server.

mod failures;
mod faults;
mod guards;
mod kubernetes;
mod load;
mod opportunities;
mod rig;
