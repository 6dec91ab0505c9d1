//! The servers under test, one folder for each product. A managed server is one that lockbench
//! starts itself; an external server is one that the user provides.
//!
//! `catalog` lists a `Provider` for each kind of backend. A provider opens a `BackendSpec`, managed
//! or external, as a `Backend`: it starts the servers if they are managed, and runs the preflight,
//! the checks before any load. A `Refusal` explains why a server cannot be used. Through the
//! `Backend`, trials then read counters and count and delete their `LockObjects`, and faults reach
//! the process of a managed server as an `OwnServer`.
//!
//! A provider also declares its list of `Capability`. The target and the options of a fault
//! determine the capabilities that it needs, and the planner compares the two. A `Protocol`, from
//! `strategies`, describes the addresses of a product; its provider supplies the ping and any
//! further rules for URLs.
//!
//! The products other than Redis are *services*, which share one scenario syntax and the
//! `ServiceProvider`. The Redis topologies have their own syntax, and `plan::Backends`,
//! `WantedBackends`, `Endpoints` and `Assignment` have separate fields for Redis because plans and
//! the agent protocol do. An external Sentinel or Cluster is one address, which is kept with the
//! `services`.

pub mod backend;
pub mod capability;
pub mod catalog;
mod connection_limit;
#[cfg(any(feature = "mysql", feature = "postgres"))]
mod connection_string;
#[cfg(feature = "etcd")]
pub(crate) mod etcd;
pub mod lock_objects;
pub mod login;
#[cfg(feature = "mysql")]
pub(crate) mod mysql;
pub(crate) mod other_clients;
pub mod own_server;
#[cfg(feature = "postgres")]
pub(crate) mod postgres;
pub mod provider;
pub mod redis;
pub(crate) mod refusal;
pub mod sampler;
pub mod server_info;
pub mod service;
pub mod several;
#[cfg(any(feature = "mysql", feature = "postgres"))]
mod sql_sampler;
#[cfg(any(feature = "mysql", feature = "postgres"))]
mod sql_settings;
#[cfg(any(feature = "mysql", feature = "postgres"))]
mod tables;
pub mod url_rules;
pub(crate) mod zookeeper;
