//! The answer of `lockbench choose`, for every format.
//!
//! `verdicts` names the lock and says why each other one lost, and `risks` what remains with it.
//! `table` has the evidence, and `notes` the settings and limits that it depends on. All of them
//! read the run through `Facts`.

mod facts;
mod notes;
mod risks;
mod speed;
mod table;
#[cfg(test)]
mod tests;
mod verdicts;

use self::facts::Facts;
use crate::report::summary::sheet::Sheet;
use crate::run::RunResult;
use crate::text::lang::Lang;

/// The parts of the answer, in the order in which they are shown. Its strings are not escaped.
pub(crate) struct Answer {
    pub(crate) sentences: Vec<String>,
    pub(crate) table: Sheet,
    pub(crate) notes: Vec<String>,
}

impl Answer {
    /// The answer of `run`; `None` unless it is a run of `lockbench choose`.
    pub(super) fn of(run: &RunResult, lang: Lang) -> Option<Self> {
        let facts = Facts::of(run, lang)?;
        Some(Self {
            sentences: [verdicts::sentences(&facts), risks::sentences(&facts)].concat(),
            table: table::of(&facts),
            notes: notes::all(&facts),
        })
    }
}
