//! The audit of an application: the controller sends HTTP requests itself, and holds back the
//! commands of one instance while another request goes to the next.
//!
//! Each kind of workload has a `Suite`: a table with one `Check` for each property, and the state
//! that those checks share. Sales and invariants use the suite in `races/`, and the others are in
//! `limiter/` and `cache/`. All work through an `AuditContext`, which creates a `Case` with new
//! items, sends requests for it and injects faults.
//!
//! Before any fault, the `Auditor` records a `Profile`: a `Trace` of each of a few requests that
//! run alone. Its commands are the steps at which a check can stop a request, with a `Hold`. A
//! check returns a `CheckResult`, which can be a pass only with a `Proof` that the situation under
//! test occurred. `health.rs` keeps the checks independent: after each, every instance must work
//! again, or that check has a defect and the application is restored to its `Baseline`.
//!
//! An application at `urls` has no proxies, and therefore no profile. It gets only the checks that
//! can do without one.

mod auditor;
mod cache;
mod case;
mod check;
mod check_result;
mod context;
mod health;
mod holder;
mod limiter;
mod lock_state;
mod polling;
mod profile;
mod races;
mod redis_keys;
mod trace;
pub mod unloaded;

use anyhow::Result;
use applications::process::instance::Instance;
use applications::process::launch::Launch;
use futures_util::FutureExt as _;
use itertools::Itertools as _;
use plan::Plan;
use plan::resolved::ResolvedCell;
use results::audit::Finding;
use results::run::cell::workload::audit_label;
use results::run::scenario::audit::AuditSettings;
use text::message::{Message, text};
use trials::trial::progress::Display;
use trials::trial::stage::TrialContext;
use workloads::http::terms::Terms;

use crate::application::auditor::Auditor;
use crate::application::cache::CacheSuite;
use crate::application::check::Suite;
use crate::application::context::AuditContext;
use crate::application::limiter::LimiterSuite;
use crate::application::races::RaceSuite;
use crate::selection::selects;

/// The environment variable with which tests reverse the checks, to show that their order does not
/// matter.
const REVERSE_CHECKS: &str = "LOCKBENCH_REVERSE_CHECKS";

/// Tests the properties of the application of `cell` that `settings` selects, until the user
/// interrupts. Passes each finding to `found`, and returns the warnings of the application's start.
pub async fn audit(
    trial: &mut TrialContext<'_>,
    plan: &Plan,
    settings: &AuditSettings,
    cell: &ResolvedCell,
    found: &mut dyn FnMut(Finding),
) -> Result<Vec<Message>> {
    let label = audit_label(&cell.head);
    let mut signals = trial.signals.clone();

    let auditing = async {
        trial.display.status(text!("audit-starting", lock = label));
        let warnings = trial.testbed.start_application(cell).await?;
        let launch = trial.testbed.application()?.launch.clone();
        let context = AuditContext::new(trial.testbed, plan, cell).await?;

        let job = Job { label: &label, settings, launch, display: trial.display, found };
        let checking = match context.client.workload.terms {
            Terms::Sale { .. } | Terms::Invariants(_) => {
                job.run::<RaceSuite>(context).boxed_local()
            }
            Terms::Limiter { .. } => job.run::<LimiterSuite>(context).boxed_local(),
            Terms::Cache { .. } => job.run::<CacheSuite>(context).boxed_local(),
        };
        checking.await?;
        Ok(warnings)
    };

    tokio::select! {
        warnings = Box::pin(auditing) => warnings,
        _ = signals.stop() => Ok(Vec::new()),
    }
}

/// The audit of one application: which checks to run, and where to report them.
struct Job<'a> {
    label: &'a str,
    settings: &'a AuditSettings,
    launch: Launch,
    display: &'a mut Display,
    found: &'a mut dyn FnMut(Finding),
}

impl Job<'_> {
    /// Runs the selected checks of the suite `S`.
    async fn run<S: Suite>(self, context: AuditContext<'_>) -> Result<()> {
        let Self { label, settings, launch, display, found } = self;
        let is_on_jvm = context.instances().iter().any(Instance::is_on_jvm);

        let mut selected =
            S::CHECKS.iter().filter(|check| selects(settings, check.id.name())).collect_vec();
        if std::env::var_os(REVERSE_CHECKS).is_some() {
            selected.reverse();
        }

        let mut auditor = Auditor::<S>::new(context, settings.repetition.clone()).await?;
        for (done, check) in selected.iter().enumerate() {
            display.status(text!("audit-progress", lock = label, done, all = selected.len()));

            // If isolation denies a connection, the audit ends. The failure would otherwise be
            // taken for a defect of the application.
            let result = launch.watch(Box::pin(auditor.result_of(check))).await?;

            for mut finding in result.into_findings(label, check.id.name(), check.trigger) {
                finding.runtime = is_on_jvm.then(|| "jvm".to_owned());
                found(finding);
            }
        }
        auditor.finish().await
    }
}
