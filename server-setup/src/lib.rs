//! Finds and configures the servers that lockbench and its tests start.
//!
//! Servers listen on loopback and keep their data in their working directory. An error says what to
//! install.

pub mod etcd;
pub mod port;
pub mod postgres;
pub mod program;
pub mod redis;
pub mod tether;
pub mod zookeeper;
