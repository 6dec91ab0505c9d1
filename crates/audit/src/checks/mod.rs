//! The properties, and a script for what the generated cases do not test of each. A script knows
//! nothing about the lock's implementation.
//!
//! Each group of properties has a file with a table of `Check`s, followed by their scripts. A check
//! names what the lock must have for it to apply (`Need`), what its script relies on (`Premise`),
//! and when it runs (`Phase`). A script starts one case after another with `Rig::case`, each on a
//! new key, and passes if all its steps do. `measuring` precedes them all.

mod acquire;
pub(super) mod check;
mod crowd;
mod eviction;
mod exclusion;
mod lease;
pub(super) mod measuring;
mod premises;
mod quorum;
mod reentry;
mod release;
mod renewal;
mod servers;
pub(super) mod steps;
mod tokens;

use results::audit::property_id::PropertyId;

/// The property that a driver does not exit. Every script and every case tests it.
pub(super) const SURVIVES: PropertyId = PropertyId::DriverSurvives;
const DRIVER: &[check::Check] = &[check::Check::generated(SURVIVES, &[check::Need::Driver])];

/// All checks. Those of one phase run in this order.
pub(super) fn all() -> impl Iterator<Item = &'static check::Check> {
    [
        release::CHECKS,
        exclusion::CHECKS,
        lease::CHECKS,
        acquire::CHECKS,
        renewal::CHECKS,
        eviction::CHECKS,
        reentry::CHECKS,
        tokens::CHECKS,
        quorum::CHECKS,
        servers::CHECKS,
        crowd::CHECKS,
        DRIVER,
    ]
    .into_iter()
    .flatten()
}
