//! Real runs of the whole program against real servers, a file for each capability: one test program, so that long
//! tests wait beside each other.

#![allow(missing_docs, clippy::unwrap_used, reason = "a test program")]

mod agent;
mod business;
mod ci;
mod clock_faults;
mod cluster;
mod compare;
mod crowd;
mod endpoints;
mod etcd;
mod failover;
mod faults;
mod fencing;
mod killed_in_any_fault;
mod link_faults;
mod measurement;
mod metrics;
mod network;
mod postgres;
mod quorum;
mod quorum_faults;
mod reliability;
mod request_errors;
mod saved_runs;
mod services;
mod staging;
mod supervisor;
mod support;
mod transport;
mod verdicts;
mod versus;
mod violations;
mod whole_path;
mod zookeeper;
mod zookeeper_faults;
