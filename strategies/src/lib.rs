//! Distributed lock strategies, true to the real clients on the wire.
//!
//! A [`strategy::Strategy`] is a lock algorithm with its options. It opens [`lock::LockInstance`]s, one for each
//! application instance, which own what a client library owns once per process; an instance hands out
//! [`lock::LockClient`]s, one for each sequential caller. A client acquires, extends and releases; in between stands a
//! [`lock::Lease`], which cannot release on drop, because releasing needs the network.
//!
//! # Modules
//!
//! | module | what lives there |
//! | --- | --- |
//! | [`lock`] | the contract: request, lease, answers, errors and their certainty |
//! | [`strategy`] | what a strategy is: entry, claims, needs, endpoints |
//! | [`catalog`] | every strategy, one file each |
//! | [`mutant`], [`mutants`] | locks that are broken on purpose, for the selftest alone |
//! | [`roster`] | both catalogues by name |
//! | [`calibration`] | how fast a lock is beside its original |
//! | [`probe`] | what a strategy tells that no return value can |
//! | [`clock`], [`units`] | the clock that leases count on; durations that carry their unit |
//! | [`options`], [`retry`] | option blocks with paths of what is wrong; pauses between two tries |
//! | [`redis_link`], [`redis_links`], [`redis_script`] | the way to a key; those of an instance; scripts sent by hash |
//! | `redis_server_link`, `redis_cluster`, [`redis_slot`] | one connection; the masters of a Cluster; where in it a key is |
//! | `redis_connection`, `redis_socket` | a living connection, encrypted or not; one that needs no task of its own |
//! | `redis_answers` | what comes over it, taken apart |
//! | `redis_polling` | what all locks of one Redis server that poll have in common |
//! | `redlock`, `redis_nodes`, `quorum` | the lock on several independent servers; asking them all; what their votes decide |
//! | `redlock_options`, `redlock_recipe` | its options; the steps that articles get wrong |
//! | `redis_messages`, `redisson` | a connection for messages; what one Redisson client is made of |
//! | `redis_registry`, `redis_notices` | what Spring's lock registry is made of; its one subscription |
//! | `redis_route`, `redis_login` | the way to a server that is master now and may not be later; who we say we are there |
//! | `redis_errors` | what an error of the Redis client means for a lock |
//! | `zookeeper_locks`, `zookeeper_turn` | what all locks in ZooKeeper have in common; one acquire in one session |
//! | [`zookeeper_connection`], [`cryptography`] | how an ensemble is reached; what TLS is made of, for all clients |
//! | `zookeeper_session`, `zookeeper_sessions` | one session with ZooKeeper; that of an instance, and the next one |
//! | `zookeeper_node`, `zookeeper_queue` | Curator's protected node; the order of those below a lock |
//! | `zookeeper_options`, `zookeeper_errors` | how a session is kept; what an error of its client means for a lock |
//! | `etcd_connection`, `etcd_errors` | how a cluster of etcd is reached; what an error of its client means for a lock |
//! | `etcd_session`, `etcd_options`, `etcd_watches` | a lease that is kept alive, and how; the stream that tells of deleted keys |
//! | `postgres_connection`, `postgres_session` | how a PostgreSQL server is reached; a connection and the locks held over it |
//! | `keyed_lock` | a fair lock per key in the memory of this process |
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
//! It prints nothing and measures nothing. It reads the clock only to count leases, to keep to a caller's patience and to
//! space attempts to connect. It never carries out a command twice and never hides an outage: errors stay errors, and each
//! says whether it may have had an effect. It knows no workload and no judge.

pub mod calibration;
pub mod catalog;
pub mod clock;
mod compat;
pub mod connecting;
pub mod cryptography;
#[cfg(feature = "etcd")]
pub mod etcd;
mod keyed_lock;
pub mod lock;
pub mod mutants;
pub mod options;
#[cfg(feature = "postgres")]
pub mod postgres;
pub mod probe;
pub mod redis;
pub mod retry;
pub mod strategy;
pub mod units;
pub mod zookeeper;

#[doc(hidden)]
pub use compat::*;
