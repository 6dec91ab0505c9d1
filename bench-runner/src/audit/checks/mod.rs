//! The checks, one for each property. A check knows nothing about the lock's implementation: where
//! the order of requests matters, it repeats a case for each request that the lock is seen to send.

mod acquire;
pub(super) mod check;
mod exclusion;
mod lease;
mod quorum;
mod reentry;
mod release;
mod renewal;
mod servers;
mod steps;
mod tokens;

/// All checks. Those of one phase run in this order.
pub(super) fn all() -> impl Iterator<Item = &'static check::Check> {
    [
        release::CHECKS,
        exclusion::CHECKS,
        lease::CHECKS,
        acquire::CHECKS,
        renewal::CHECKS,
        reentry::CHECKS,
        tokens::CHECKS,
        quorum::CHECKS,
        servers::CHECKS,
    ]
    .into_iter()
    .flatten()
}
