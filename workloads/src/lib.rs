//! The work that clients do under a lock, and the invariants that it must preserve.
//!
//! A [`Workload`](workload::Workload) defines one operation: acquire the lock, access the protected
//! resource, release the lock. It does so through a [`Session`](session::Session), the only place
//! where lock calls become history events. No workload records anything itself, and this crate does
//! not depend on any particular lock implementation.
//!
//! ```
//! let entry = workloads::catalog::find("seckill").expect("it is in the catalogue");
//! let options = serde_json::json!({ "items": 4, "stock": 50, "work": "2ms" });
//! let sale = (entry.build)(&options).expect("good options");
//! assert_eq!(sale.keys(64), 4);
//! ```
//!
//! This crate does not schedule operations, start servers or check histories.

pub mod action;
pub mod caller;
pub mod catalog;
pub mod http;
pub mod keys;
pub mod op;
pub mod perform;
mod range;
pub mod register;
mod retries;
pub mod session;
pub mod stop;
pub mod surroundings;
pub mod timer;
mod weights;
pub mod work_time;
pub mod workload;
