//! Chooses the next step of an experiment from its results so far.
//!
//! The first round has every remedy. If none of them meets the SLO, the best two are also tried
//! together. The later rounds repeat the unchanged cell and the remedies that looked best.

use itertools::Itertools as _;
use text::order::Ordered as _;

use crate::advice::effect::Comparison;
use crate::run::advice::{Change, Goal};
use crate::run::{CellResult, RunResult};

/// The most remedies of the first round, without a combination.
pub const REMEDIES_MAX: usize = 5;
/// The most remedies of a later round.
const REPEATED_MAX: usize = 4;
/// The most rounds.
pub const ROUNDS_MAX: u32 = 3;
/// The most trials of an experiment.
pub const TRIALS_MAX: usize = REMEDIES_MAX + 2 + (ROUNDS_MAX as usize - 1) * (REPEATED_MAX + 1);

/// What an experiment needs next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Cells for the remedies that the unchanged cell calls for.
    Offer,
    /// A cell with both of these changes.
    Combine(Vec<Change>),
    /// A trial of each of some cells. The result of one does not decide whether another runs.
    Trials {
        /// The indices of the cells, in their order.
        cells: Vec<usize>,
        /// The number of the trials, from 1.
        round: u32,
        /// The trials of this round that have not run, if none has.
        begins: Option<usize>,
    },
}

/// The next step of the experiment `run`; `None` if it needs none.
pub fn next(run: &RunResult) -> Option<Step> {
    let goal = run.scenario.goal?;
    let unchanged = run.cells.first().filter(|cell| cell.head.applicable)?;
    let compare = |index: usize| Comparison::of(goal, unchanged, &run.cells[index]);
    let remedies = (1..run.cells.len()).filter(|index| run.cells[*index].head.applicable);

    let first_round = [0].into_iter().chain(remedies.clone()).collect_vec();
    if let Some(step) = missing(run, &first_round, 1) {
        return Some(step);
    }
    if run.cells.len() == 1 {
        return Some(Step::Offer);
    }

    // The order must not change with later rounds, which would then never end.
    let first_value = |index: &usize| compare(*index).after(1).value().unwrap_or(0.0);
    let ranked = remedies.ordered_by(|one, other| first_value(other).total_cmp(&first_value(one)));
    let ranked = ranked.collect_vec();
    if goal == Goal::SloAttainment
        && unchanged.trials == 1
        && let Some(changes) =
            combination(run, &ranked, |index| compare(index).new_violation().is_none())
    {
        return Some(Step::Combine(changes));
    }

    let mut repeated = ranked;
    (2..=ROUNDS_MAX).find_map(|round| {
        repeated.retain(|index| compare(*index).after(round as usize - 1).is_promising());
        repeated.truncate(REPEATED_MAX);
        if repeated.is_empty() {
            return None;
        }

        // A drift of the host favours the unchanged cell in one round, and the remedies in the next.
        let mut cells = [0].into_iter().chain(repeated.iter().copied()).collect_vec();
        if round.is_multiple_of(2) {
            cells.reverse();
        }
        missing(run, &cells, round)
    })
}

/// The trials of those of `cells` that have not run in `round`.
fn missing(run: &RunResult, cells: &[usize], round: u32) -> Option<Step> {
    let left = cells.iter().copied().filter(|index| run.cells[*index].trials < round).collect_vec();
    let begins = (left.len() == cells.len()).then_some(cells.len());
    (!left.is_empty()).then_some(Step::Trials { cells: left, round, begins })
}

/// The best two of the `ranked` remedies that are safe and go together, if all miss the SLO and no two
/// were combined yet.
fn combination(
    run: &RunResult,
    ranked: &[usize],
    is_safe: impl Fn(usize) -> bool,
) -> Option<Vec<Change>> {
    let changes = |cell: &CellResult| cell.head.options.remedy.clone().unwrap_or_default();
    let safe = ranked.iter().filter(|index| is_safe(**index)).map(|index| &run.cells[*index]);
    if !safe.clone().all(CellResult::missed_own_slo)
        || run.cells.iter().any(|it| changes(it).len() > 1)
    {
        return None;
    }

    let lock = &run.cells.first()?.head.strategy;
    let changes_lock =
        |change: &Change| change.replaces_lock() || change.within.as_ref() == Some(lock);
    let mut pairs = safe.flat_map(changes).collect_vec().into_iter().array_combinations();
    let [one, other] = pairs.find(|[one, other]| !changes_lock(one) || !changes_lock(other))?;
    Some(vec![one, other])
}
