//! The audit of an application: the controller sends requests itself, and holds back the commands of
//! one instance while another request goes to the next.

mod cache;
mod check;
mod ending;
mod health;
mod holder;
mod limiter;
mod lock_state;
mod measurement;
mod pairs;
mod profile;
mod races;
mod stage;
mod staleness;
mod trace;
pub(crate) mod unloaded;

use std::collections::HashMap;

use anyhow::{Result, ensure};
use itertools::Itertools as _;
use results::audit::message::Code;
use results::audit::{Finding, Outcome};
use results::internal::audit::audit_label;
use results::internal::extension::AuditSettings;
use results::text::message::text;
use workloads::internal::Terms;

use crate::application::process::instance::Instance;
use crate::audit::application::check::Check;
use crate::audit::application::ending::Ending;
use crate::audit::application::health::{Baseline, damage};
use crate::audit::application::profile::Profile;
use crate::audit::application::stage::Stage;
use crate::audit::selection::selects;
use crate::plan::Plan;
use crate::plan::resolved::ResolvedCell;
use crate::trial::stage::TrialContext;

/// Set by tests, which show that the order of the checks does not matter.
const REVERSE: &str = "LOCKBENCH_REVERSE_CHECKS";

/// The causes that have a check of their own, which their discovery in a premise must not prevent.
const OWN_CHECK: [Code; 3] =
    [Code::CounterLostTtl, Code::MoreThanInSequence, Code::WroteAfterTimeout];

fn checks(terms: &Terms) -> impl Iterator<Item = &'static Check> + use<> {
    let tables: &[&[Check]] = match terms {
        Terms::Sale { .. } | Terms::Invariants(_) => &[races::CHECKS],
        Terms::Limit { .. } => &[limiter::CHECKS],
        Terms::Cache { .. } => &[staleness::CHECKS, cache::CHECKS],
    };
    tables.iter().copied().flatten()
}

struct Auditor<'a> {
    stage: Stage<'a>,
    /// `None` for an application at `urls`.
    traced: Option<(Profile, Baseline)>,
    endings: HashMap<&'static str, Ending>,
}

impl Auditor<'_> {
    /// The result of `check`. Its premises run first, also if they are not selected.
    async fn ending(&mut self, check: &Check) -> Result<Ending> {
        if let Some(option) = (check.missing_option)(&self.stage.client.workload.terms) {
            return Ok(Ending::not_applicable(Code::OptionMissing.with([option])));
        }
        let all = checks(&self.stage.client.workload.terms);
        let applies = self.traced.is_some() || check.by_replies.is_some();
        for premise in all.filter(|other| applies && check.premises.contains(&other.id)) {
            let ending = self.once(premise).await?;
            if ending.outcome() == Outcome::Defect && !ending.says(&OWN_CHECK) {
                return Ok(Ending::inconclusive(Code::DependsOn.with([premise.id])));
            }
        }
        self.once(check).await
    }

    async fn once(&mut self, check: &Check) -> Result<Ending> {
        if !self.endings.contains_key(check.id) {
            let mut ending = self.run(check).await?;
            if ending.outcome() == Outcome::Inconclusive && ending.says(&[Code::StepNotReached]) {
                ending = self.run(check).await?;
            }
            tracing::info!(property = check.id, result = ?ending.outcome(), "property tested");
            self.endings.insert(check.id, ending);
        }
        Ok(self.endings[check.id].clone())
    }

    async fn run(&mut self, check: &Check) -> Result<Ending> {
        let failed = |error: anyhow::Error| {
            Ending::inconclusive(Code::CheckFailed.with([format!("{error:#}").replace("\n ", ":")]))
        };
        let stage = &mut self.stage;
        let Some((profile, baseline)) = &self.traced else {
            return Ok(match check.by_replies {
                Some(run) => run(stage).await.unwrap_or_else(failed),
                None => Ending::not_applicable(Code::NeedsCommand),
            });
        };
        if baseline.restore(stage).await? {
            // This starts the instances, and warms them up.
            ensure!(damage(stage, profile).await?.is_empty(), text!("app-not-restored"));
        }
        let ending = (check.run)(stage, profile).await.unwrap_or_else(failed);
        Ok(if stage.is_spoiled.get() {
            ending
        } else {
            ending.with_damage(damage(stage, profile).await?)
        })
    }
}

/// Tests the properties of the application of `cell` that `settings` selects, until the user
/// interrupts. Returns warnings.
pub(crate) async fn audit(
    context: &mut TrialContext<'_>,
    plan: &Plan,
    settings: &AuditSettings,
    cell: &ResolvedCell,
    found: &mut dyn FnMut(Finding),
) -> Result<Vec<String>> {
    let label = audit_label(&cell.head);
    let mut signals = context.signals.clone();
    let checking = async {
        context.display.status(text!("audit-starting", lock = label));
        let warnings = context.testbed.start_application(cell).await?;
        let launch = context.testbed.application()?.launch.clone();
        let mut stage = Stage::new(context.testbed, plan, cell).await?;
        let runtime = stage.instances().iter().any(Instance::is_on_jvm).then(|| "jvm".to_owned());
        let mut selected = checks(&stage.client.workload.terms)
            .filter(|check| selects(settings, check.id))
            .collect_vec();
        if std::env::var_os(REVERSE).is_some() {
            selected.reverse();
        }
        let mut traced = None;
        if let Some(profile) = pairs::profile(&stage).await? {
            let baseline = Baseline::take(&mut stage, &profile).await?;
            traced = Some((profile, baseline));
        }
        let mut auditor = Auditor { stage, traced, endings: HashMap::new() };
        for (done, check) in selected.iter().enumerate() {
            context.display.status(text!(
                "audit-progress",
                lock = label,
                done,
                all = selected.len()
            ));
            // A denied connection would be taken for a defect of the application.
            let ending = launch.watch(Box::pin(auditor.ending(check))).await?;
            let mut finding = ending.into_finding(&label, check.id);
            finding.runtime.clone_from(&runtime);
            found(finding);
        }
        if let Some((_, baseline)) = &auditor.traced {
            baseline.restore(&mut auditor.stage).await?;
        }
        auditor.stage.leave();
        Ok(warnings)
    };
    tokio::select! {
        checked = Box::pin(checking) => checked,
        _ = signals.stop() => Ok(Vec::new()),
    }
}
