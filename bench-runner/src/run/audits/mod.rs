//! Runs the audits that the gate `new-defects` needs, after the trials of a run: each candidate
//! whole, then on the base the checks that did not pass, and then on each candidate those in which
//! it is worse. If that misses an unsafe defect, both sides repeat its checks in turn.
//!
//! Each is a run in a folder of this one, with servers of its own, and `store::audits` adds the
//! outcome to the run.

use std::fs;
use std::time::Duration;

use anyhow::Context as _;
use audit::plan::{convert, properties};
use itertools::Itertools as _;
use plan::{Cell, Plan};
use results::audit::repetition::Repetition;
use results::run::RunResult;
use results::run::queries::audits::{
    AGAIN, AuditPair, PAIRS_MAX, objections, pair_suffixes, unsettled, wanted_of_base,
};
use results::run::scenario::audit::AuditSettings;
use system::failure::Failure;
use system::signals::Signals;
use text::message::text;
use trials::store::audits;
use trials::store::run_directory::{RUN_FILE, RunDirectory, SCENARIO_FILE};
use trials::store::saved_run::SavedRun;
use trials::trial::progress::Loudness;
use workloads::http::terms::Terms;

use crate::planning::overlap;
use crate::run::course::{Course, Order, display_of};
use crate::run::{cleanup, limits};

/// About how long the audit of one lock on one Redis takes.
const USUAL_TIME: Duration = Duration::from_mins(1);
/// The same for an endpoint whose requests race for data, and for a rate limiter or a cache.
const RACES_TIME: Duration = Duration::from_secs(80);
const OTHER_ENDPOINT_TIME: Duration = Duration::from_secs(15);
/// The share of that time for an endpoint of the base, which repeats only what has not passed.
const BASE_SHARE: f64 = 0.3;

/// The audits of a run.
#[derive(Debug, Default)]
pub struct Audits {
    pub(crate) candidates: Vec<Audit>,
    /// `None` if there is no base, or if each candidate has the locks of the base.
    pub(crate) base: Option<Audit>,
}

/// The audit of one variant.
#[derive(Debug, Clone)]
pub(crate) struct Audit {
    /// Its locks with the load of an audit, before [`convert`].
    pub(crate) draft: Plan,
    pub(crate) settings: AuditSettings,
}

impl Audit {
    pub(crate) fn plan(&self) -> anyhow::Result<Plan> {
        let mut plan = self.draft.clone();
        convert(&mut plan, &self.settings)?;
        Ok(plan)
    }

    /// The usual time of its checks with up to `jobs` lanes, if each endpoint gets this `share` of them.
    fn duration(&self, share: f64, jobs: usize) -> Duration {
        let Ok(plan) = self.plan() else { return Duration::ZERO };
        let cells = plan.cells.iter().flat_map(Cell::resolve).collect_vec();
        let times = cells.iter().map(|cell| match cell.application().map(|(_, it)| &it.terms) {
            Some(Terms::Sale { .. } | Terms::Invariants(_)) => RACES_TIME.mul_f64(share),
            Some(Terms::Limiter { .. } | Terms::Cache { .. }) => OTHER_ENDPOINT_TIME.mul_f64(share),
            None => USUAL_TIME,
        });

        let is_shared = cells.iter().all(|cell| overlap::can_share_checks(&plan, cell));
        if is_shared && jobs > 1 { times.max().unwrap_or_default() } else { times.sum() }
    }

    pub(crate) fn folder(&self) -> String {
        audits::folder(self.settings.variant.as_deref())
    }

    pub(crate) fn is_compared_with(&self, base: &Self) -> bool {
        self.settings.gated.as_ref().is_some_and(|gated| gated.base_folder == Some(base.folder()))
    }

    /// The same for those properties of `repetition` that it has. An application has none of those of
    /// a lock.
    fn limited_to(&self, repetition: Repetition) -> Self {
        let own = properties(&self.draft);
        let only = repetition.properties.iter().filter(|it| own.contains(&it.as_str())).join(",");
        let mut settings = AuditSettings { only: None, gated: None, ..self.settings.clone() };
        if !only.is_empty() {
            settings.only = Some(only);
            settings.repetition = Some(repetition);
        }
        Self { draft: self.draft.clone(), settings }
    }
}

impl Audits {
    pub(crate) fn all(&self) -> impl Iterator<Item = &Audit> {
        self.candidates.iter().chain(&self.base)
    }

    /// A rough estimate. Renewal, quorums and sessions take longer.
    pub(crate) fn duration(&self, jobs: usize) -> Duration {
        let candidates = self.candidates.iter().map(|audit| audit.duration(1.0, jobs));
        candidates.chain(self.base.as_ref().map(|audit| audit.duration(BASE_SHARE, jobs))).sum()
    }

    /// Runs them in the run `directory` of `order`, until the user interrupts.
    pub(super) async fn run(
        &self,
        order: &Order<'_>,
        directory: &RunDirectory,
        signals: &Signals,
    ) -> Result<(), Failure> {
        let run = async |audit: &Audit, folder: String| {
            run(audit, &folder, order, directory, signals).await
        };

        let mut results = Vec::new();
        for audit in &self.candidates {
            let Some(result) = run(audit, audit.folder()).await? else { return Ok(()) };
            results.push(result);
        }

        let Some(base) = &self.base else { return Ok(()) };
        let wanted = wanted_of_base(&results);
        let Some(of_base) = run(&base.limited_to(wanted), base.folder()).await? else {
            return Ok(());
        };

        for (audit, result) in self.candidates.iter().zip(&results) {
            let objections = objections(result, &of_base);
            if !audit.is_compared_with(base) || objections.properties.is_empty() {
                continue;
            }
            let Some(second) = run(&audit.limited_to(objections), audit.folder() + AGAIN).await?
            else {
                return Ok(());
            };

            let mut pairs: Vec<AuditPair> = Vec::new();
            for number in 1..=PAIRS_MAX {
                let open = unsettled(result, &of_base, &second, &pairs);
                if open.properties.is_empty() {
                    break;
                }

                let [base_folder, own_folder] =
                    pair_suffixes(number).map(|suffix| audit.folder() + &*suffix);
                let Some(one) = run(&base.limited_to(open.clone()), base_folder).await? else {
                    return Ok(());
                };
                let Some(other) = run(&audit.limited_to(open), own_folder).await? else {
                    return Ok(());
                };
                pairs.push([one, other]);
            }
        }
        Ok(())
    }
}

/// Runs `audit` in `folder`, unless a resumed run has it already. `None` if the user has interrupted.
async fn run(
    audit: &Audit,
    folder: &str,
    order: &Order<'_>,
    parent: &RunDirectory,
    signals: &Signals,
) -> Result<Option<RunResult>, Failure> {
    if signals.exit().is_some() {
        return Ok(None);
    }

    let mut plan = audit.plan().map_err(Failure::usage)?;
    plan.effective.invocation.allow_exec = order.plan.effective.invocation.allow_exec;

    let path = parent.path().join(folder);
    let saved = SavedRun::open(&path).and_then(|saved| saved.result());
    if let Some(result) = saved.ok().filter(|result| !result.partial) {
        return Ok(Some(result));
    }
    if path.exists() {
        // An audit can only be repeated.
        cleanup::clean(&parent.nested(folder, &plan.prefix)?, &plan).await?;
        fs::remove_dir_all(&path)
            .with_context(|| format!("could not remove {}", path.display()))?;
    }

    let directory = parent.nested(folder, &plan.prefix)?;
    directory.write(SCENARIO_FILE, order.scenario.as_bytes())?;
    directory.write_json("plan.json", &plan)?;
    limits::raise_open_files(&plan)?;

    let order = Order { plan: &plan, ..order.clone() };
    let mut display = display_of(&order);
    if order.loudness == Loudness::Normal {
        display.note(&text!("progress-auditing", path = folder));
    }
    let course = Course { order: &order, directory: &directory, fleet: None, signals };
    let (ledger, stopped) = Box::pin(course.follow(&mut display, || ())).await?;

    let is_whole = stopped.is_none() && signals.exit().is_none();
    let (result, _, written) = ledger.close(&path.join(RUN_FILE), is_whole);
    stopped.map_or(written, Err).map(|()| is_whole.then_some(result))
}
