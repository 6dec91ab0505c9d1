//! What the times of requests prove about a rate limiter.
//!
//! A limiter decides at some instant between the sending of a request and its reply. A slow host
//! only widens that interval, and so cannot cause a violation.
//!
//! A `Quota` is what the scenario declares. It is checked in both directions: an `Excess` proves
//! that too many requests were admitted, and a `Shortfall` that a request was limited although the
//! quota had room. `Refill` checks nothing, but estimates the algorithm that the limiter really
//! uses.

pub mod excess;
pub mod refill;
pub mod shortfall;
#[cfg(test)]
mod tests;
