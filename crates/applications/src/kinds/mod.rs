//! The implementations of [`Kind`]: one each for a sale, a rate limiter, a cache and invariants.
//!
//! A sale and invariants are checked by their stored data, which the application may write after it
//! has replied, so both wait for it with `settling`. Both also run a `contender` beside the load. A
//! cache is checked by the statements that the taps see, and a rate limiter only by its replies.

pub mod cache;
mod contender;
pub mod invariants;
mod limiter;
pub mod rows;
mod sale;
pub mod settling;

use workloads::http::HttpWorkload;
use workloads::http::terms::Terms;

use crate::kind::Kind;

/// The kind that matches the terms of `workload`.
pub fn of(workload: &HttpWorkload) -> Box<dyn Kind + '_> {
    match workload.terms {
        Terms::Sale { stock, is_stock_auto, buyers, is_hot, .. } => {
            Box::new(sale::Sale { workload, stock, is_stock_auto, buyers, is_hot })
        }
        Terms::Invariants(ref mix) => Box::new(invariants::Invariants { workload, mix }),
        Terms::Limiter { quota, users } => {
            Box::new(limiter::Limiter { quota, users, has_login: workload.has_login() })
        }
        Terms::Cache { ref rebuild, allowed, every, .. } => {
            Box::new(cache::Cache { workload, rebuild: rebuild.as_deref(), allowed, every })
        }
    }
}
