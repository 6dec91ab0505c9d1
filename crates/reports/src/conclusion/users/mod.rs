//! Statements about users, as opposed to their single requests.

mod crowds;
mod retries;
mod starved;
mod steps;
mod waits;

use crate::statement::Statement;
use crate::statement::scope::Scope;

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let producers = [
        starved::statement,
        crowds::statement,
        waits::statement,
        retries::statement,
        steps::statement,
        steps::first_miss,
    ]
    .into_iter();
    producers.flat_map(|produce| scope.each(|cell| produce(scope, cell))).collect()
}
