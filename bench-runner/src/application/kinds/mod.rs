//! The implementations of [`Kind`].

pub(crate) mod cache;
mod contender;
pub(crate) mod invariants;
mod limiter;
pub(crate) mod rows;
mod sale;
pub(crate) mod settling;

use workloads::internal::{HttpWorkload, Terms};

use crate::application::kind::Kind;

pub(crate) fn of(workload: &HttpWorkload) -> Box<dyn Kind + '_> {
    match workload.terms {
        Terms::Sale { stock, buyers, is_hot, .. } => {
            Box::new(sale::Sale { workload, stock, buyers, is_hot })
        }
        Terms::Invariants(ref mix) => Box::new(invariants::Invariants { workload, mix }),
        Terms::Limit { quota, users } => Box::new(limiter::Limiter { quota, users }),
        Terms::Cache { ref rebuild, allowed, every, .. } => {
            Box::new(cache::Cache { workload, rebuild: rebuild.as_deref(), allowed, every })
        }
    }
}
