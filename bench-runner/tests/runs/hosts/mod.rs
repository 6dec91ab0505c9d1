//! Runs on several hosts, through a real NATS server.

mod brokers;
mod failures;
mod faults;
mod guards;
mod inputs;
mod kubernetes;
mod load;
mod opportunities;
mod replay;
mod rig;
