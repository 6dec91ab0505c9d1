//! Runs the checks of one lock, and repeats those whose result depends on timing.

use std::rc::Rc;

use anyhow::Result;
use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use results::audit::message::Code;
use results::audit::{Finding, Outcome};
use results::internal::extension::AuditSettings;
use results::text::message::text;

use crate::audit::checks;
use crate::audit::checks::check::{Check, Phase};
use crate::audit::keys::Keys;
use crate::audit::rig::Rig;
use crate::audit::rig::subject::Subject;
use crate::audit::selection::selects;
use crate::plan::{Cell, Plan};
use crate::trial::stage::TrialContext;

/// How many checks run at once. They mostly wait for leases to end.
const AT_ONCE: usize = 10;

/// The connections that the checks may open to one server, allowing for a pool in each client.
pub(crate) const CONNECTIONS: u64 = 1_500;

/// How often a check is run at most, and the largest factor for its leases.
const ATTEMPTS_MAX: u32 = 4;
const SCALE_MAX: u32 = 4;

/// Tests the properties of the lock of `cell` that `settings` selects, until the user interrupts.
/// `tag` is the cell's short name in key prefixes.
pub(crate) async fn audit(
    context: &mut TrialContext<'_>,
    (plan, settings): (&Plan, &AuditSettings),
    (cell, tag): (&Cell, &str),
    found: &mut dyn FnMut(Finding),
) -> Result<()> {
    let selected = checks::all().filter(|it| selects(settings, it.id)).collect_vec();
    if selected.is_empty() {
        return Ok(());
    }
    let resolve = || cell.resolve().map_err(|failure| failure.error);
    let mut signals = context.signals.clone();
    let checking = async {
        context.display.status(text!("audit-starting", lock = cell.head.strategy_label()));
        let subject = Subject::start(
            context.testbed,
            (context.directory, context.program),
            (resolve()?, tag),
            &plan.backends,
        );
        let (subject, mut done) = (Rc::new(subject.await?), 0);
        run_all(&subject, &selected, &mut |finding| {
            done += 1;
            let (lock, all) = (&finding.strategy, selected.len());
            context.display.status(text!("audit-progress", lock, done, all));
            tracing::info!(property = finding.property, result = ?finding.result, "check ended");
            found(finding);
        })
        .await
    };
    let checked = tokio::select! {
        checked = Box::pin(checking) => checked,
        _ = signals.stop() => Ok(()),
    };
    let keys = Keys::of(context.directory, tag);
    let strategy = resolve()?.strategy;
    let deleting = keys.clean(&*strategy, async |locks| {
        context.testbed.delete_locks(&cell.needs, locks.objects(), &signals).await
    });
    if let Err(error) = deleting.await {
        context.warn_of_keys(&text!("audit-of-lock", lock = cell.head.strategy_label()), &error);
    }
    checked
}

async fn run_all(
    subject: &Rc<Subject<'_>>,
    selected: &[&'static Check],
    found: &mut dyn FnMut(Finding),
) -> Result<()> {
    let mut broken = None;
    for phase in [Phase::First, Phase::Together, Phase::Alone] {
        let at_once = if phase == Phase::Together { AT_ONCE } else { 1 };
        let checks = selected.iter().filter(|it| it.phase == phase);
        // The longest checks start first.
        let checks = checks.sorted_by_key(|it| !it.slow).map(|it| (*it, broken)).collect_vec();
        let running =
            stream::iter(checks).map(async |(it, broken)| (it, decide(subject, it, broken).await));
        let mut running = std::pin::pin!(running.buffer_unordered(at_once));
        while let Some((check, finding)) = running.next().await {
            if check.essential && finding.result == Outcome::Defect {
                broken = broken.or(Some(check.id));
            }
            if let Some(clock) = &subject.clock {
                clock.borrow_mut().set_right()?;
            }
            found(finding);
        }
    }
    Ok(())
}

/// Runs `check` until its result is certain. `broken` is an essential property with a defect.
async fn decide(subject: &Rc<Subject<'_>>, check: &Check, broken: Option<&str>) -> Finding {
    let finding = |result, messages| {
        Finding::new(subject.cell.head.strategy_label(), check.id, result, messages)
    };
    if let Some(reason) = check.needs.iter().find_map(|it| it.unmet(subject)) {
        return finding(Outcome::NotApplicable, vec![reason.into()]);
    }
    if let Some(broken) = broken {
        return finding(Outcome::Inconclusive, vec![Code::DependsOn.with([broken])]);
    }
    let (mut scale, mut passes, mut suspected) = (1, 0, None);
    let mut last = finding(Outcome::Pass, Vec::new());
    for _ in 0..ATTEMPTS_MAX {
        let rig = Rig::new(Rc::clone(subject), scale);
        let stop = (check.script)(&rig).await.err();
        let explained = stop.as_ref().is_some_and(|it| it.outcome != Outcome::NotApplicable);
        let (case, timeline) = rig.end(!explained).await.unzip();
        let Some(stop) = stop else {
            // One pass does not outweigh a suspected defect.
            passes += 1;
            if suspected.is_none() || passes == 2 {
                return finding(Outcome::Pass, Vec::new());
            }
            continue;
        };
        last = finding(stop.outcome, case.into_iter().chain([stop.message]).collect());
        last.timeline = timeline.unwrap_or_default();
        if !stop.timed || stop.outcome == Outcome::Defect && suspected.is_some() {
            return last;
        }
        tracing::debug!(property = check.id, scale, "repeating a check: {}", last.detail);
        if stop.outcome == Outcome::Defect {
            suspected = Some(last.clone());
        } else {
            scale = (2 * scale).min(SCALE_MAX);
        }
    }
    let Some(once) = suspected else { return last };
    let messages = once.messages.into_iter().chain([Code::SeenOnce.into()]).collect();
    let mut undecided = finding(Outcome::Inconclusive, messages);
    undecided.timeline = once.timeline;
    undecided
}
