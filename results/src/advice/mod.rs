//! Advice by experiment: which remedies are worth trying on a cell, and what each did.
//!
//! An experiment is a run of its own, whose first cell is unchanged. That cell's time account gives the
//! `need`: how likely each kind of remedy is to help, and how large it must be. The runner asks the
//! workload, the lock and the load for such changes. `rounds` chooses the next trial from the results
//! so far, so an experiment resumes like any run, and `effect` compares each remedy with the unchanged
//! cell. Trials with the same number have the same arrivals.

mod effect;
pub mod need;
pub mod rounds;
#[cfg(any(test, feature = "samples"))]
pub mod sample;
#[cfg(test)]
mod tests;

use text::order::Ordered as _;

use self::effect::Comparison;
use crate::comparison::pace::shortfall;
use crate::metrics::bottleneck::Bottleneck;
use crate::run::advice::{Experiment, Goal, Tried};
use crate::run::scenario::search::Searched;
use crate::run::{CellResult, RunResult};

/// What remedies must raise in `cell`; `None` if it needs none, or if a fault explains its speed.
pub fn goal_of(cell: &CellResult) -> Option<Goal> {
    if cell.head.waits_for_ticks() {
        let runs = cell.business.runs?;
        // No setting saves the tick that a fault interrupts.
        let interrupted = cell.injections.map_or(0, |it| it.proved);
        return (runs.doubled > 0 || runs.missed > interrupted).then_some(Goal::RightRuns);
    }

    let limit = cell.limited_by?;
    if cell.missed_own_slo() {
        return Some(Goal::SloAttainment);
    }

    let sets_own_rate = cell.head.load == "closed" || shortfall(cell).is_some();
    let is_limited = !matches!(limit, Bottleneck::OfferedLoad | Bottleneck::Ceiling);
    (sets_own_rate && is_limited).then_some(Goal::Served)
}

/// The target rate of the search of the cell `id` in `run`, if sizing has left it to other remedies.
pub fn open_target(run: &RunResult, id: &str) -> Option<f64> {
    use Bottleneck::{
        Client, Connections, Deadlock, Fsync, HotKey, LockServer, Network, RetryDelay, ServerCpu,
        Slo, Starvation, Workers,
    };

    let search = run.capacity.iter().find(|search| search.cell == id)?;
    let cell = run.cells.iter().find(|cell| cell.head.id == id)?;
    let (limit, rate) = match &search.target {
        Some(sizing) => (sizing.limited_by.filter(|_| !sizing.verified)?, sizing.rate),
        // Without a rate that passed, nothing is sized.
        None if search.rate <= 0.0 => (
            search.limited_by,
            Searched::of_cell(&cell.head).target_rate(run.scenario.capacity.as_ref()?)?,
        ),
        None => return None,
    };
    let has_remedies = matches!(
        limit,
        RetryDelay
            | Connections
            | Client
            | Network
            | LockServer
            | ServerCpu
            | Fsync
            | Deadlock
            | Starvation
            | Slo
    );
    let has_own_remedies =
        (cell.cache.is_some() || cell.admission.is_some()) && !cell.head.is_application();
    (has_remedies || matches!(limit, HotKey | Workers) && has_own_remedies).then_some(rate)
}

impl Experiment {
    /// What the `run` of an experiment has shown; `None` if it is none. `folder` is where it is saved.
    pub fn of(run: &RunResult, folder: String) -> Option<Self> {
        let (unchanged, remedies) = run.cells.split_first()?;
        let goal = run.scenario.goal?;
        let compare = |cell| Comparison::of(goal, unchanged, cell);

        let is_needed = |cell: &&CellResult| {
            let mut parts = remedies.iter().filter(|part| is_part_of(part, cell));
            parts.all(|part| {
                let reaches_slo = part.missed_own_slo() && !cell.missed_own_slo();
                reaches_slo || Comparison::of(goal, part, cell).is_large()
            })
        };
        let tried = remedies.iter().filter(is_needed).map(|cell| tried(cell, &compare(cell)));
        let remedies = tried.ordered_by(|one, other| {
            let effort = |it: &Tried| (it.changes.len(), it.changes.first().map(|it| it.kind));
            // Shares that a report shows as equal are a tie.
            let shown = |it: &Tried| (it.value.unwrap_or(0.0) * 1e3).round();
            let by_value =
                shown(other).total_cmp(&shown(one)).then(one.missed_slo.cmp(&other.missed_slo));
            one.effect.cmp(&other.effect).then(by_value).then(effort(one).cmp(&effort(other)))
        });

        Some(Self {
            cell: unchanged.head.id.clone(),
            folder,
            complete: !run.partial,
            goal,
            unchanged: compare(unchanged).value(),
            unchanged_missed_slo: unchanged.missed_own_slo(),
            remedies: remedies.collect(),
        })
    }
}

/// Whether `whole` tries the remedy of `part` together with another.
fn is_part_of(part: &CellResult, whole: &CellResult) -> bool {
    let changes = |cell: &CellResult| cell.head.options.remedy.clone().unwrap_or_default();
    let all = changes(whole);
    all.len() > 1 && matches!(&changes(part)[..], [change] if all.contains(change))
}

fn tried(cell: &CellResult, comparison: &Comparison<'_>) -> Tried {
    Tried {
        cell: cell.head.id.clone(),
        changes: cell.head.options.remedy.clone().unwrap_or_default(),
        effect: comparison.effect(),
        trials: comparison.rounds(),
        value: comparison.value(),
        missed_slo: cell.missed_own_slo(),
        reason: comparison.reason(),
    }
}
