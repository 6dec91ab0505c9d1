//! Builds traces of the violations in a saved run from its histories.

use std::time::Duration;

use anyhow::{Context, Result};
use history::timeline::wire::WIRE_FILE;
use history::trial::TrialFacts;
use history::verdict::Violation;
use plan::Cell;
use plan::session_length::asked;
use reports::commands;
use reports::model::{Picture, Report};
use reports::trace::wire::Wire;
use reports::trace::{LeaseTerm, Subject, Trace};
use results::check::checked_trial;
use results::metrics::finding_summary::Place;
use servers::backends::capability::Capability;
use servers::backends::catalog::lock_supports;
use system::language::lang;
use text::message::text;

use crate::store::saved_run::{SavedRun, SavedTrial};

impl SavedRun {
    /// Passes the trace of a violation of `trial` to `show`.
    pub fn trace<T>(
        &self,
        trial: &SavedTrial,
        (number, violation): (u32, &Violation),
        show: impl FnOnce(&Trace<'_>) -> T,
    ) -> Result<T> {
        trial.require_histories()?;

        let replay = replay(self, &trial.facts.cell, trial.facts.trial);
        let run = self.path().display().to_string();
        let subject = Subject {
            run: &run,
            cell: &trial.facts.cell,
            trial: trial.facts.trial,
            window_start: trial.facts.window_start,
            number,
            counted: trial.facts.counted.contains(&violation.kind),
            violation,
            replay: replay.as_deref(),
        };
        let term = self.lease_term(&trial.facts).unwrap_or_default();
        Ok(show(&Trace::read(subject, &trial.folder, &trial.facts, term, lang())?))
    }

    /// How the locks of a trial expire; `None` if this build does not know its cell.
    fn lease_term(&self, facts: &TrialFacts) -> Option<LeaseTerm> {
        let controls = self.planned("controls").ok()?.iter().map(|control| &control["cell"]);
        let mut cells = self.planned("cells").ok()?.iter().chain(controls);
        let cell = cells.find(|cell| cell["head"]["id"] == facts.cell)?;
        let cell = serde_json::from_value::<Cell>(cell.clone()).ok()?.resolve().ok()?;

        let granted = facts.agents.iter().filter_map(|agent| agent.session_timeout).max();
        let driver = cell.strategy.driver().is_some();
        // A driver (an external client process) uses sessions if the trial recorded no lease
        // length: one is recorded for every driver whose backend has no sessions.
        let sessions = driver && facts.renewed_lease_ns.is_none()
            || lock_supports(&*cell.strategy, cell.entry.needs, Capability::Sessions);
        let length = facts.renewed_lease_ns.map_or(cell.lock.lease, Duration::from_nanos);
        let renews = cell.lock.renewed && cell.entry.renews && !driver;
        let expires = cell.strategy.lapses() || cell.strategy.driver().is_some_and(|it| it.no_leak);

        Some(if sessions {
            let granted = granted.map(|it| Duration::from_micros(it.granted_us));
            LeaseTerm::Session(granted.or_else(|| asked(&*cell.strategy)))
        } else if !(expires || renews) || cell.entry.needs.is_empty() {
            LeaseTerm::Endless
        } else if cell.lock.renewed {
            LeaseTerm::Renewed(length)
        } else if driver {
            LeaseTerm::Fixed(length)
        } else {
            LeaseTerm::Unknown
        })
    }

    /// Adds a timeline for each kind of violation to `report`, or the reason why there is none.
    pub fn add_timelines(&self, report: &mut Report<'_>) {
        report.add_timelines(|cell, place| {
            self.timeline(cell, place).map_err(|error| lang().show(&format!("{error:#}")))
        });
    }

    fn timeline(&self, cell: &str, place: Place) -> Result<Picture> {
        let trial = self.trial(cell, place.trial)?;
        let result = checked_trial::load_result(&trial.folder)?;
        let found = result.violations().find(|(number, _)| *number == place.violation);
        self.trace(&trial, found.with_context(|| text!("violation-missing"))?, |trace| {
            Ok(Picture::from(trace).with_wire(trial.wire(trace)?))
        })?
    }
}

impl SavedTrial {
    /// The traffic around the violation of `trace`, if the run recorded it.
    pub fn wire(&self, trace: &Trace<'_>) -> Result<Option<Wire>> {
        // The file has only this trial's locks, so the end of a name identifies one.
        Wire::read(trace, &self.folder, |key| format!(":lock:{key}"))
            .with_context(|| format!("could not read {}", self.folder.join(WIRE_FILE).display()))
    }
}

/// The command that reruns this trial; `None` for a control (a built-in lock with a known verdict),
/// which has no scenario of its own, and for a capacity search.
fn replay(run: &SavedRun, cell: &str, trial: u32) -> Option<String> {
    // A trial of a capacity search cannot be rerun alone, because each step depends on earlier
    // ones.
    if run.scenario().capacity.is_some() {
        return None;
    }

    // Controls are not listed in `cells`.
    let cells = run.plan().get("cells")?.as_array()?;
    cells.iter().find(|known| known.pointer("/head/id").is_some_and(|id| id == cell))?;

    let folder = run.path().display().to_string();
    let seed = run.plan().get("seed")?;
    let command = commands::reproduce(run.scenario(), &folder, cell, Some(trial));
    Some(format!("{command}  # {} {seed}", lang().pick("seed", "随机种子")))
}
