//! The statements about the load of a run.
//!
//! Each submodule has one subject, and returns everything that it finds. `needs` says whether the
//! run is valid and meets its gates and its SLO, `safety` what was violated, and `speed` how the locks
//! compare and what limits them. `remedies` has the experiments. A capacity search and a choice have folders of their own.

mod drivers;
mod gaps;
mod growth;
pub(super) mod inputs;
pub(super) mod needs;
mod outages;
mod periods;
pub mod remedies;
pub(super) mod safety;
mod speed;
mod stalls;
mod users;

use crate::statement::Statement;
use crate::statement::scope::Scope;

/// What holds for a capacity search as for any other load.
pub(super) fn of_any_load<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let producers = [
        needs::gates::statements,
        safety::statements,
        drivers::statements,
        gaps::statements,
        inputs::statements,
        periods::statements,
        remedies::statements,
    ];
    producers.into_iter().flat_map(|produce| produce(scope)).collect()
}

/// What holds only for the load that the scenario states. A search overloads a lock on purpose.
pub(super) fn of_stated_load<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let producers = [
        needs::slo::statements,
        speed::statements,
        users::statements,
        outages::statements,
        stalls::statements,
        growth::statements,
    ];
    producers.into_iter().flat_map(|produce| produce(scope)).collect()
}

#[cfg(test)]
mod tests;
