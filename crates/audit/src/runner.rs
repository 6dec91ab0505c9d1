//! Runs the scripts and the generated cases of one lock.

use std::cell::RefCell;
use std::pin::pin;

use anyhow::Result;
use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use plan::{Cell, Plan};
use results::audit::Finding;
use results::audit::property_id::PropertyId;
use results::audit::repetition::Repetition;
use results::run::scenario::audit::AuditSettings;
use text::audit::Code;
use text::message::text;
use trials::trial::stage::TrialContext;

use crate::attempts::Attempts;
use crate::checks::SURVIVES;
use crate::checks::check::{Check, Phase};
use crate::keys::Keys;
use crate::places::Places;
use crate::rig::subject::{Subject, home, product};
use crate::rounds::{Rounds, is_due};
use crate::selection::selects;
use crate::tally::Tally;
use crate::work::Work;
use crate::{cases, checks};

/// The properties that promise something about error replies.
const WITH_ERROR_REPLIES: [PropertyId; 2] =
    [PropertyId::AcquireUnreachable, PropertyId::AcquireAfterError];

/// The connections that the checks may open to one server, allowing for a pool in each client.
pub const CONNECTIONS: u64 = 2_000;

/// Tests the properties of the lock of `cell` that `settings` selects, until the user interrupts.
/// `tag` is the cell's short name in key prefixes.
pub async fn audit(
    context: &mut TrialContext<'_>,
    plan: &Plan,
    settings: &AuditSettings,
    cell: &Cell,
    tag: &str,
    found: &mut dyn FnMut(Finding),
) -> Result<()> {
    let selected = checks::all().filter(|it| selects(settings, it.id.name())).collect_vec();
    if selected.is_empty() {
        return Ok(());
    }

    let resolve = || cell.resolve().map_err(|failure| failure.error);
    let mut signals = context.signals.clone();
    let lock = cell.head.strategy_label();
    let tally = RefCell::new(Tally::new(settings.policy.ignore_triggers.clone()));
    let mut library = None;
    let mut traits = Vec::new();

    let checking = async {
        context.display.status(text!("audit-starting", lock));
        let subject = Subject::start(
            context.testbed,
            context.directory,
            context.program,
            resolve()?,
            tag,
            &plan.backends,
        );
        let subject = subject.await?;
        library = subject.library();

        let attempts = Attempts::after_measuring(subject).await;
        traits = attempts.subject.traits.get().messages();

        let works = schedule(&attempts.subject, &selected, settings, &mut tally.borrow_mut());
        let mut done = 0;
        run_all(&attempts, &tally, settings, &works, || {
            done += 1;
            context.display.status(text!("audit-progress", lock, done, all = works.len()));
        })
        .await
    };
    let checked = tokio::select! {
        checked = Box::pin(checking) => checked,
        _ = signals.stop() => Ok(()),
    };

    // After an interrupt or an error, this still reports the properties that were decided.
    for mut finding in tally.borrow().findings(lock) {
        tracing::info!(property = finding.property, result = ?finding.result, "property tested");
        finding.library.clone_from(&library);
        finding.traits.clone_from(&traits);
        finding.product = product(home(&cell.needs)).map(str::to_owned);
        found(finding);
    }

    let keys = Keys::of(context.directory, tag);
    let strategy = resolve()?.strategy;
    let deleting = keys.clean(&*strategy, async |locks| {
        context.testbed.delete_locks(&cell.needs, locks.objects(), &signals).await
    });
    if let Err(error) = deleting.await {
        context.warn_of_keys(&text!("audit-of-lock", lock), &error);
    }
    checked
}

/// The work that tests the `selected` properties, in order: first what can show two holders. Enters
/// the properties and the pending work into `tally`.
fn schedule(
    subject: &Subject<'_>,
    selected: &[&Check],
    settings: &AuditSettings,
    tally: &mut Tally,
) -> Vec<Work> {
    let unmet = |check: &Check| check.needs.iter().find_map(|it| it.unmet(subject));
    // A property applies if one of its checks does, so those checks are entered last.
    for check in selected.iter().sorted_by_key(|check| unmet(check).is_none()) {
        tally.select(check.id, unmet(check));
    }

    // The longest scripts and cases start first, except among those that run alone.
    let scripts = checks::all().enumerate().filter(|(_, it)| unmet(it).is_none());
    let scripts = scripts.sorted_by_key(|(_, it)| !it.slow);
    let scripts = scripts.filter_map(|(position, it)| Some(Work::Script(it, it.script?, position)));
    let (alone, together): (Vec<_>, Vec<_>) = scripts.partition(|it| it.phase() == Phase::Alone);
    let cases = cases::selection::of(subject, settings.thorough);
    let cases = cases.sorted_by_key(|it| !it.may_need_longer_lease()).map(Work::Case);
    let works = together.into_iter().chain(cases).chain(alone);

    // Only the concurrent phase is reordered: the work for selected properties goes first, and
    // within that the work that can show two holders.
    let is_selected = |work: &Work| selected.iter().any(|check| check.id == work.property());
    let repetition = settings.repetition.as_ref();
    let works = works.filter(|work| is_due(*work, repetition, tally)).sorted_by_key(|work| {
        (work.phase() == Phase::Together).then(|| (!is_selected(work), !work.aims_at_overlap()))
    });
    let works = works.collect_vec();

    for work in &works {
        tally.add_pending(&work.risks());
    }
    if let Some(repetition) = repetition {
        note_omissions(repetition, selected, &works, tally);
    }
    works
}

/// Keeps what `repetition` leaves out of the `selected` properties from reading as a pass.
fn note_omissions(repetition: &Repetition, selected: &[&Check], works: &[Work], tally: &mut Tally) {
    tally.omit_idle();
    for property in selected.iter().map(|check| check.id).unique() {
        if !repetition.tests_whole(property) {
            tally.note(property, vec![Code::OnlyRepeated.into()]);
        }
    }

    // Another lock may have had a check that this one lacks.
    let names = works.iter().map(|work| work.name()).collect_vec();
    for check in repetition.checks.iter().filter(|check| !names.contains(&check.name)) {
        tally.undecided(&check.name, SURVIVES);
    }
}

/// Runs `works` phase by phase. Calls `ended` after each.
async fn run_all(
    attempts: &Attempts<'_>,
    tally: &RefCell<Tally>,
    settings: &AuditSettings,
    works: &[Work],
    mut ended: impl FnMut(),
) -> Result<()> {
    let Attempts { subject, unexplained_exit, .. } = attempts;
    let rounds = Rounds::new(attempts, tally, settings.repetition.as_ref());
    for phase in [Phase::First, Phase::Together, Phase::Alone] {
        let places = Places::of(subject, phase);
        let running = async {
            let own = stream::iter(works.iter().filter(|it| it.phase() == phase));
            let own = own.map(|it| rounds.run(*it, &places)).buffer_unordered(places.most());
            let mut own = pin!(own);
            while own.next().await.is_some() {
                ended();
                if phase == Phase::Alone {
                    attempts.close_spare_clients().await;
                    subject.clock.as_ref().map(|it| it.borrow_mut().set_right()).transpose()?;
                }
            }
            anyhow::Ok(())
        };
        tokio::select! {
            ran = running => ran?,
            never = places.follow_load() => match never {},
        }
        attempts.close_spare_clients().await;
    }

    if let Some(verdict) = unexplained_exit.take() {
        tally.borrow_mut().record(&verdict);
    }
    if subject.gets_error_replies.get() == Some(false) {
        for property in WITH_ERROR_REPLIES {
            tally.borrow_mut().note(property, vec![Code::NoErrorReplies.into()]);
        }
    }
    Ok(())
}
