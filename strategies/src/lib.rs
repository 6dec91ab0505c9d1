//! Distributed lock strategies that send the same requests as the real client libraries.
//!
//! A [`strategy::Strategy`] is a lock algorithm with its options. It opens one
//! [`lock::LockInstance`] per application instance, which owns the per-process state of a client
//! library. An instance creates one [`lock::LockClient`] per sequential caller. A client acquires,
//! extends and releases a [`lock::Lease`]. A lease is not released on drop, because releasing needs
//! the network.
//!
//! [`catalog`] has one file for each strategy, built from the shared code in the module of its
//! server, such as `redis` or `zookeeper`.
//!
//! # Example
//!
//! ```no_run
//! use std::rc::Rc;
//! use std::time::Duration;
//!
//! use strategies::lock::{AcquireRequest, Acquisition, LeasePolicy, LockError, Mode};
//! use strategies::probe::Silent;
//! use strategies::strategy::{Endpoints, InstanceSetup, ServerAddress};
//!
//! async fn sell() -> Result<(), LockError> {
//!     let entry = strategies::catalog::find("redis-lua").expect("it is in the catalogue");
//!     let options = serde_json::json!({ "retry": { "jitter": { "from": "2ms", "to": "10ms" } } });
//!     let strategy = (entry.build)(&options).expect("the options are right");
//!     let setup = InstanceSetup {
//!         endpoints: Endpoints {
//!             redis: Some(ServerAddress::new("redis://127.0.0.1:6379")),
//!             ..Endpoints::default()
//!         },
//!         identity: "shop-1".into(),
//!         workers: 1,
//!         seed: 42,
//!     };
//!     let mut instance = strategy.open(&setup, Rc::new(Silent)).await?;
//!     let mut client = instance.client(0).await?;
//!     let request = AcquireRequest {
//!         key: "item:17".into(),
//!         mode: Mode::Exclusive,
//!         patience: Duration::from_millis(500),
//!         lease: LeasePolicy::Fixed(Duration::from_secs(2)),
//!     };
//!     if let Acquisition::Granted(lease) = client.acquire(&request).await? {
//!         // Work, and stop before `lease.valid_until`.
//!         client.release(lease).await?;
//!     }
//!     drop(client);
//!     instance.close().await
//! }
//! ```
//!
//! # What it does not do
//!
//! This crate prints nothing and measures nothing. It reads the clock only to drive the locks: for
//! leases, timeouts, retry delays and rate limits. A request that may have taken effect is resent
//! only as part of a lock's own algorithm, such as Redisson's retry when no replica acknowledges a
//! write. No outage is hidden: every error is reported, and says whether the request may have taken
//! effect. The crate does not depend on workloads or checkers.

pub mod application;
pub mod calibration;
pub mod catalog;
pub mod clock;
pub mod connecting;
pub mod cryptography;
pub mod driver;
mod entry_base;
#[cfg(feature = "etcd")]
pub mod etcd;
mod keyed_lock;
pub mod lock;
mod lock_error;
mod loss_notice;
pub mod mutants;
#[cfg(feature = "mysql")]
mod mysql;
pub mod net;
pub mod options;
#[cfg(feature = "postgres")]
pub mod postgres;
pub mod probe;
pub mod program;
pub mod redis;
pub mod remedies;
pub mod renewal;
pub mod requests;
pub mod retry;
pub mod sql;
pub mod strategy;
pub mod units;
pub mod zookeeper;
