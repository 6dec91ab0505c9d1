//! The audit of an application: the controller buys by itself, and holds back the commands of one
//! instance while another buyer tries the next.

mod anatomy;
mod cases;
mod lock_state;
mod outages;
mod races;
mod stage;

use anyhow::Result;
use results::audit::message::Code;
use results::audit::{Finding, Outcome};
use results::internal::audit::audit_label;
use results::internal::extension::AuditSettings;
use results::text::message::text;

use crate::audit::application::anatomy::Anatomy;
use crate::audit::application::stage::{Ending, Stage};
use crate::audit::selection::selects;
use crate::plan::Plan;
use crate::plan::resolved::ResolvedCell;
use crate::trial::stage::TrialContext;

/// The checks in the order in which they run. Those that restart something come last.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Check {
    Contention,
    Interleaved,
    Commit,
    SameBuyer,
    SlowHolder,
    Overrun,
    LostCommit,
    ServerSlow,
    ServerDown,
    Failover,
    Crash,
}

impl Check {
    const ALL: [(Self, &str); 11] = [
        (Self::Contention, "race.contention"),
        (Self::Interleaved, "race.interleaved"),
        (Self::Commit, "race.commit"),
        (Self::SameBuyer, "race.same-buyer"),
        (Self::SlowHolder, "holder.slow"),
        (Self::Overrun, "holder.overrun"),
        (Self::LostCommit, "holder.lost-commit"),
        (Self::ServerSlow, "lock-server.slow"),
        (Self::ServerDown, "lock-server.down"),
        (Self::Failover, "lock-server.failover"),
        (Self::Crash, "holder.crash"),
    ];

    /// Whether it lets two buyers race under a fault, which shows nothing if they do not exclude
    /// each other without one.
    const fn needs_exclusion(self) -> bool {
        use Check::{Failover, Overrun, ServerDown, ServerSlow, SlowHolder};
        matches!(self, SlowHolder | Overrun | ServerSlow | ServerDown | Failover)
    }

    async fn run(self, stage: &mut Stage<'_>, anatomy: Option<&Anatomy>) -> Result<Ending> {
        let Some(anatomy) = anatomy else {
            return match self {
                Self::Contention => cases::contention(stage, None).await,
                Self::SameBuyer => cases::repeated_buyers(stage).await,
                _ => Ok(Ending::not_applicable(Code::NeedsCommand)),
            };
        };
        match self {
            Self::Contention => cases::contention(stage, Some(anatomy)).await,
            _ if anatomy.last_write().is_none() => Ok(anatomy.untraceable()),
            Self::Interleaved => races::interleaved(stage, anatomy).await,
            Self::Commit => races::delayed_commit(stage, anatomy).await,
            Self::SameBuyer => races::same_buyer(stage, anatomy).await,
            Self::SlowHolder => races::slow_holder(stage, anatomy).await,
            Self::Overrun => races::overrun(stage, anatomy).await,
            Self::LostCommit => cases::lost_commit(stage, anatomy).await,
            Self::ServerSlow => outages::unreachable(stage, anatomy, outages::Way::Slow).await,
            Self::ServerDown => outages::unreachable(stage, anatomy, outages::Way::Down).await,
            Self::Failover => races::failover(stage, anatomy).await,
            Self::Crash => outages::crash(stage, anatomy).await,
        }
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
        let selected: Vec<_> =
            Check::ALL.into_iter().filter(|it| selects(settings, it.1)).collect();
        let mut broken = None;
        for (done, (check, id)) in selected.iter().copied().enumerate() {
            context.display.status(text!(
                "audit-progress",
                lock = label,
                done,
                all = selected.len()
            ));
            let ending = match broken.filter(|_| check.needs_exclusion()) {
                Some(other) => Ending::of(Outcome::Inconclusive, Code::DependsOn.with([other])),
                None => Box::pin(check.run(&mut stage, anatomy.as_ref())).await.unwrap_or_else(
                    |error| {
                        let why = format!("{error:#}").replace("\n ", ":");
                        Ending::of(Outcome::Inconclusive, Code::CheckFailed.with([why]))
                    },
                ),
            };
            tracing::info!(property = id, result = ?ending.outcome, "property tested");
            if matches!(check, Check::Interleaved | Check::Commit)
                && ending.outcome == Outcome::Defect
            {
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

#[cfg(test)]
mod tests {
    use itertools::Itertools as _;
    use results::internal::audit::APPLICATION_PROPERTIES;

    #[test]
    fn every_property_has_a_check() {
        let described = APPLICATION_PROPERTIES.iter().map(|it| it.id).sorted();
        assert!(described.eq(super::Check::ALL.map(|it| it.1).into_iter().sorted()));
    }
}
