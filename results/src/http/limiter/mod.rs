//! What the times of requests prove about a rate limiter.
//!
//! A limiter decides at some instant between the sending of a request and its reply. A slow host only
//! widens that interval, and so cannot cause a violation.

pub(crate) mod excess;
pub(crate) mod quota;
pub(crate) mod refill;
pub(crate) mod shortfall;
#[cfg(test)]
mod tests;
