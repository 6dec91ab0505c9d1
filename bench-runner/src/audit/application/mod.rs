//! The audit of an application: the controller sends requests itself, and holds back the commands of
//! one instance while another request goes to the next.

mod anatomy;
mod cache;
mod cases;
mod holder;
mod limiter;
mod lock_state;
mod outages;
mod races;
mod stage;

use anyhow::{Result, bail};
use results::audit::message::Code;
use results::audit::{Finding, Outcome};
use results::internal::audit::audit_label;
use results::internal::extension::AuditSettings;
use results::text::message::text;
use workloads::internal::Terms;

use crate::audit::application::anatomy::Anatomy;
use crate::audit::application::limiter::Limiter;
use crate::audit::application::stage::{Ending, Stage};
use crate::audit::selection::selects;
use crate::plan::Plan;
use crate::plan::resolved::ResolvedCell;
use crate::trial::stage::TrialContext;

/// The properties of each workload in the order in which they are tested. Those that restart something
/// come last.
const fn properties(terms: &Terms) -> &'static [&'static str] {
    match terms {
        Terms::Sale { .. } => &[
            "race.contention",
            "race.interleaved",
            "race.commit",
            "race.same-buyer",
            "holder.slow",
            "holder.overrun",
            "holder.lost-commit",
            "lock-server.slow",
            "lock-server.down",
            "lock-server.failover",
            "holder.crash",
        ],
        Terms::Limit { .. } => &[
            "limiter.quota",
            "limiter.interleaved",
            "limiter.edge",
            "limiter.server-down",
            "limiter.crash",
        ],
        Terms::Cache { .. } => &[
            "cache.slow-rebuild",
            "cache.second-look",
            "cache.contention",
            "cache.overrun",
            "cache.crash",
        ],
    }
}

/// A race under a fault shows nothing if there is a violation without one.
const PREMISES: [&str; 4] =
    ["race.interleaved", "race.commit", "cache.slow-rebuild", "limiter.quota"];
const UNDER_FAULTS: [&str; 8] = [
    "holder.slow",
    "holder.overrun",
    "lock-server.slow",
    "lock-server.down",
    "lock-server.failover",
    "cache.overrun",
    "limiter.interleaved",
    "limiter.edge",
];

/// Whether the checks in [`UNDER_FAULTS`] would only repeat this finding, and blame their own fault.
fn is_broken_premise(id: &str, ending: &Ending) -> bool {
    PREMISES.contains(&id) && ending.outcome == Outcome::Defect && !limiter::is_race(ending)
}

/// The result of the check of `id`. It is repeated once if its request failed before the step that was
/// to be held back, as one may after an earlier fault.
async fn checked(id: &str, stage: &mut Stage<'_>, anatomy: Option<&Anatomy>) -> Result<Ending> {
    let mut ending = Box::pin(check(id, stage, anatomy)).await;
    if ending.as_ref().is_ok_and(|it| it.messages == Ending::unreached().messages) {
        stage.recover().await?;
        ending = Box::pin(check(id, stage, anatomy)).await;
    }
    Ok(ending.unwrap_or_else(|error| {
        let why = format!("{error:#}").replace("\n ", ":");
        Ending::of(Outcome::Inconclusive, Code::CheckFailed.with([why]))
    }))
}

async fn check(id: &str, stage: &mut Stage<'_>, anatomy: Option<&Anatomy>) -> Result<Ending> {
    if let Terms::Limit { quota, .. } = stage.front.workload.terms {
        let limiter = Limiter { stage, anatomy, quota };
        return match (id, anatomy) {
            ("limiter.quota", _) => limiter.shared().await,
            ("limiter.edge", _) => limiter.edge().await,
            (_, None) => Ok(Ending::not_applicable(Code::NeedsCommand)),
            ("limiter.interleaved", Some(anatomy)) => limiter.interleaved(anatomy).await,
            ("limiter.server-down", Some(anatomy)) => limiter.server_down(anatomy).await,
            (_, Some(anatomy)) => limiter::crash(stage, anatomy, quota).await,
        };
    }
    let Some(anatomy) = anatomy else {
        return match id {
            "race.contention" => cases::contention(stage, None).await,
            "race.same-buyer" => cases::repeated_buyers(stage).await,
            _ => Ok(Ending::not_applicable(Code::NeedsCommand)),
        };
    };
    match id {
        "race.contention" => cases::contention(stage, Some(anatomy)).await,
        _ if anatomy.last_write().is_none() => Ok(anatomy.untraceable()),
        "race.interleaved" => races::interleaved(stage, anatomy).await,
        "race.commit" => races::delayed_commit(stage, anatomy).await,
        "race.same-buyer" => races::same_buyer(stage, anatomy).await,
        "holder.slow" => races::slow_holder(stage, anatomy).await,
        "holder.overrun" => races::overrun(stage, anatomy).await,
        "holder.lost-commit" => cases::lost_commit(stage, anatomy).await,
        "holder.crash" => outages::crash(stage, anatomy).await,
        "lock-server.slow" => outages::unreachable(stage, anatomy, outages::Way::Slow).await,
        "lock-server.down" => outages::unreachable(stage, anatomy, outages::Way::Down).await,
        "lock-server.failover" => races::failover(stage, anatomy).await,
        "cache.slow-rebuild" => cache::slow_rebuild(stage, anatomy, false).await,
        "cache.overrun" => cache::slow_rebuild(stage, anatomy, true).await,
        "cache.second-look" => cache::second_look(stage, anatomy).await,
        "cache.contention" => cache::contention(stage, anatomy).await,
        "cache.crash" => cache::crash(stage, anatomy).await,
        _ => bail!("{id} has no check"),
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
    let (label, mut signals) = (audit_label(&cell.head), context.signals.clone());
    let checking = async {
        context.display.status(text!("audit-starting", lock = label));
        let warnings = context.testbed.start_application(cell).await?;
        let mut stage = Stage::new(context.testbed, plan, cell).await?;
        let anatomy = Anatomy::trace(&stage).await?;
        let all = properties(&stage.front.workload.terms).iter().copied();
        let selected: Vec<_> = all.filter(|it| selects(settings, it)).collect();
        let mut broken = None;
        for (done, id) in selected.iter().copied().enumerate() {
            context.display.status(text!(
                "audit-progress",
                lock = label,
                done,
                all = selected.len()
            ));
            let ending = match broken.filter(|_| UNDER_FAULTS.contains(&id)) {
                Some(other) => Ending::of(Outcome::Inconclusive, Code::DependsOn.with([other])),
                None => checked(id, &mut stage, anatomy.as_ref()).await?,
            };
            tracing::info!(property = id, result = ?ending.outcome, "property tested");
            if is_broken_premise(id, &ending) {
                broken.get_or_insert(id);
            }
            let mut finding = Finding::new(&label, id, ending.outcome, ending.messages);
            finding.timeline = ending.timeline;
            found(finding);
            stage.recover().await?;
        }
        stage.leave();
        Ok(warnings)
    };
    tokio::select! {
        checked = Box::pin(checking) => checked,
        _ = signals.stop() => Ok(Vec::new()),
    }
}
