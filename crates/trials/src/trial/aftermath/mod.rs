//! Reads and saves the final state of a trial, after its clients have stopped.

mod fresh_client;

use std::path::Path;
use std::time::Duration;

use agents::ceilings::guard::Guard;
use anyhow::Context as _;
use history::aftermath::Aftermath;
use history::books::PermitPool;
use itertools::Itertools as _;
use results::check::check_errors::{CHECK_ERRORS_FILE, CheckErrors};
use results::check::checked_trial::AFTERMATH_FILE;
use results::check::fresh_client::FRESH_CLIENT_FILE;
use servers::backends::lock_objects::Locks;
use servers::network::links::Reach;
use system::json_file::write_json;

use crate::trial::aftermath::fresh_client::Visit;
use crate::trial::assignment::Names;
use crate::trial::names::locked_keys;
use crate::trial::permit_count::{self, Census};
use crate::trial::spec::TrialSpec;
use crate::trial::stage::TrialContext;

/// How long to wait for the keys that a lock left behind to vanish. Those with a TTL expire anyway.
const LEFTOVER_WAIT: Duration = Duration::from_secs(5);

/// How long to wait for leftover keys after an interrupt. A server may still be processing the
/// disconnection of its clients.
const INTERRUPTED_WAIT: Duration = Duration::from_millis(300);

/// Saves the final state of `keys` in the trial's folder. If `keys` is `None`, the state is saved
/// as unknown. Also saves and returns the errors of the requests that read it.
pub(super) async fn save(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
    names: &Names,
    keys: Option<&[u32]>,
) -> anyhow::Result<CheckErrors> {
    let mut aftermath = Aftermath::default();
    let mut errors = CheckErrors::default();
    if let Some(keys) = keys {
        // This comes first, because `read` waits until a hold that the server keeps has expired.
        try_fresh_client(context, job, names, keys).await?;
        aftermath = read(context, job, names, keys, &mut errors).await;
    }

    if errors != CheckErrors::default() {
        write_json(&names.folder.join(CHECK_ERRORS_FILE), &errors)?;
    }
    write(&names.folder, &aftermath).map(|()| errors)
}

/// If the lock has a driver, tries `keys` with a new client and saves the evidence.
async fn try_fresh_client(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
    names: &Names,
    keys: &[u32],
) -> anyhow::Result<()> {
    let Some(mut evidence) = fresh_client::untried(&job.cell) else { return Ok(()) };

    let mut signals = context.signals.clone();
    let visit =
        Visit { testbed: context.testbed, cell: &job.cell, prefix: &names.lock_prefix, keys };
    let attempts = tokio::select! {
        biased;
        _ = signals.stop() => None,
        attempts = visit.attempts(&evidence) => Some(attempts),
    };
    match attempts {
        Some(attempts) => evidence.attempts = attempts,
        // An interrupted request could create its key after the clean-up.
        None => context.testbed.drivers.active.clear(),
    }

    write_json(&names.folder.join(FRESH_CLIENT_FILE), &evidence)
}

/// The value of `result`, or `None` with its error in `saved`, as one line.
fn ok_or_record<T>(
    result: Result<T, impl Into<anyhow::Error>>,
    saved: &mut Option<String>,
) -> Option<T> {
    // Some client libraries give an error itself as its cause.
    let line = |error: anyhow::Error| {
        error.chain().map(ToString::to_string).dedup().join(": ").split_whitespace().join(" ")
    };
    result.map_err(|error| *saved = Some(line(error.into()))).ok()
}

pub(super) fn write(folder: &Path, aftermath: &Aftermath) -> anyhow::Result<()> {
    let path = folder.join(AFTERMATH_FILE);
    aftermath.save(&path).with_context(|| format!("could not write {}", path.display()))
}

/// Reads the protected resource, the leftover lock objects and the free permits. The errors of
/// these requests go into `errors`.
async fn read(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
    names: &Names,
    keys: &[u32],
    errors: &mut CheckErrors,
) -> Aftermath {
    let locked = locked_keys(&job.cell, keys);
    let locks = Locks::new(&*job.cell.strategy, &names.lock_prefix, &locked);
    let objects = locks.objects();

    // An unreadable resource has an unknown state, which the checkers report.
    let read = context.signals.spare(job.cell.workload.aftermath_of(&names.register, keys)).await;
    let register =
        read.and_then(|read| ok_or_record(read, &mut errors.resource)).unwrap_or_default();

    // Locks that are deliberately left to expire may still exist.
    let patience = if job.cell.workload.lapses() { Duration::ZERO } else { LEFTOVER_WAIT };
    let mut signals = context.signals.clone();
    let found = tokio::select! {
        biased;
        _ = signals.stop() => None,
        found = context.testbed.list_leftovers(&job.cell.needs, objects, patience) => Some(found),
    };
    let interrupted = found.is_none();
    let leftovers = if let Some(found) = found {
        ok_or_record(found, &mut errors.leftovers)
    } else {
        // There is no time to wait for expiring objects, so it is unknown whether they would have
        // expired.
        let looking = context.testbed.list_leftovers(&job.cell.needs, objects, INTERRUPTED_WAIT);
        let found = context.signals.spare(looking).await;
        let found = found.and_then(|found| ok_or_record(found, &mut errors.leftovers));
        found.filter(|found| found.iter().all(|object| object.expires_in_ms.is_none()))
    };

    let permits = match register.permits {
        Some(pools) if !interrupted => {
            let counted = count_permits(context, job, names, &pools, patience).await;
            Some(ok_or_record(counted, &mut errors.permits).unwrap_or(pools))
        }
        uncounted => uncounted,
    };
    Aftermath { leftovers, permits, ..register }
}

/// Returns `pools` with the number of free permits in each.
async fn count_permits(
    context: &TrialContext<'_>,
    job: &TrialSpec,
    names: &Names,
    pools: &[PermitPool],
    patience: Duration,
) -> anyhow::Result<Vec<PermitPool>> {
    let mut census = Census {
        entry: job.cell.entry,
        options: job.cell.saved.strategy.options.clone(),
        endpoints: context.testbed.endpoints(&job.cell.needs, Reach::Direct),
        locks: names.lock_prefix.clone(),
        lease: job.cell.lock.policy(),
        patience,
    };
    let has_driver = job.cell.strategy.driver().is_some();
    let _proxies =
        Guard::for_controller(std::slice::from_mut(&mut census.endpoints), has_driver).await?;
    permit_count::count(pools.to_vec(), census).await
}
