//! What the advice on a lease needs to know of a lock.

pub use crate::renewal::Renewal;
