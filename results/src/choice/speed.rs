//! Whether a cell meets the SLO of a choice, and whether a miss counts against its lock.

use std::time::Duration;

use crate::capacity::demand::Demand;
use crate::cause::host::setup_limit;
use crate::evidence::events::misread_capture;
use crate::evidence::slo::{Slo, SloOutcome};
use crate::metrics::bottleneck::Bottleneck;
use crate::run::choice::Speed;
use crate::run::scenario::choice::{ChoiceSettings, ChoiceTest};
use crate::run::{CellResult, RunResult};

/// Why no lock meets an SLO on any host.
#[derive(Clone, Copy)]
pub enum Impossible {
    /// The work alone makes this share of the requests late.
    Work(f64),
    /// The hottest key is asked to work for this share of its time.
    HotKey(f64),
}

pub fn of(run: &RunResult, cell: &CellResult, settings: &ChoiceSettings) -> Speed {
    match Slo::of(run).outcome(cell) {
        _ if settings.slo_us.is_none() => Speed::NotRequired,
        _ if misread_capture(cell).is_some() => Speed::Unknown,
        _ if impossible(cell, settings).is_some() => Speed::Missed,
        SloOutcome::Met => Speed::Met,
        SloOutcome::Unknown(_) => Speed::Unknown,
        SloOutcome::Missed if cell.cold_servers => Speed::Unknown,
        SloOutcome::Missed => match setup_limit(cell, settings.slo_us) {
            None => Speed::Missed,
            Some(Bottleneck::HostCpu | Bottleneck::Generator) => Speed::NotMeasuredHere,
            Some(_) => Speed::Unknown,
        },
    }
}

/// The last test with fewer keys that `strategy` took, and its result.
pub fn with_fewer_keys(
    run: &RunResult,
    strategy: &str,
    settings: &ChoiceSettings,
) -> Option<(ChoiceTest, Speed)> {
    let mut tests = run
        .tests_of(strategy)
        .into_iter()
        .filter_map(|cell| Some((cell.head.options.choose?, cell)));
    let (test, cell) = tests.rfind(|(test, _)| test.is_on_demand())?;
    Some((test, of(run, cell, settings)))
}

/// What keeps the load of `cell` from meeting the SLO, whatever the lock and the host.
pub fn impossible(cell: &CellResult, settings: &ChoiceSettings) -> Option<Impossible> {
    let rank = settings.percentile();
    if let Some(late) = late_by_work(cell, settings.slo_us?).filter(|late| rank.is_missed_by(*late))
    {
        return Some(Impossible::Work(late));
    }

    // The backlog of a load that ends may still be served in time.
    let demand = cell.time_account.as_deref()?.key_overload()?;
    let unserved = 1.0 - demand.recip();
    (cell.head.has_steady_load() && rank.is_missed_by(unserved))
        .then_some(Impossible::HotKey(demand))
}

/// The share of the requests whose stated work exceeds `limit_us`; `None` if the workload's option does
/// not tell.
fn late_by_work(cell: &CellResult, limit_us: f64) -> Option<f64> {
    if cell.head.is_cache() || cell.head.has_logged_work() {
        return None;
    }

    let outcomes = cell.outcomes?;
    let answered = outcomes.granted.saturating_add(cell.rejected());
    let working = outcomes.granted as f64 / answered.max(1) as f64;
    let limit = Duration::try_from_secs_f64(limit_us / 1e6).ok()?;
    Some(working * Demand::of(&cell.head).work_in_hold().share_above(limit))
}
