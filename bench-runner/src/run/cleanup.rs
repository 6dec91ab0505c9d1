//! What a run that was cut off may have left on somebody's servers, and how exactly that is deleted.
//!
//! The folder of a run is the journal of its keys: a trial's folder is made before its first key and has a result only
//! after its last key is gone, and all names follow from the plan. Nothing is searched for.

use std::fmt::Display;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use itertools::Itertools as _;
use results::capacity::Settings;
use results::check::judgement::RESULT_FILE;
use results::text::escape::shell;
use serde_json::Value;
use strategies::strategy::BackendKind;
use workloads::workload::RegisterSetup;

use crate::backends::catalog;
use crate::backends::lock_objects::LockObjects;
use crate::backends::login::either;
use crate::ceilings;
use crate::plan::backend_spec::External;
use crate::plan::resolved::ResolvedCell;
use crate::plan::{Backends, Plan};
use crate::run::capacity::probes;
use crate::run::source::planned;
use crate::store::run_directory::{CUT_OFF, JOURNAL_FILE, Journal, RunDirectory, read_json};
use crate::trial::names::TrialNames;
use crate::trial::schedule::Job;
use crate::trial::spec::TrialSpec;

/// Marks a trial that was cut off, and the keys of which were deleted since.
const CLEANED: &str = "cleaned";

/// What was done about leftovers.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Cleaned {
    /// Trials that had been cut off.
    pub trials: usize,
    /// Locks that were deleted.
    pub locks: u64,
}

/// Deletes what the trials of `directory` that were cut off may have left on servers given by address.
pub async fn clean(directory: &RunDirectory, plan: &Plan) -> Result<Cleaned> {
    let (plan, mut cleaned) = (&ceilings::metered(plan)?, Cleaned::default());
    // Of a search, only the probe that is still to come can have been aborted.
    let probe = Settings::of(&plan.effective).map(|it| probes::next(plan, &it, directory.path()));
    let probe = probe.transpose().map_err(|failure| failure.error)?.flatten();
    for job in planned(plan).into_iter().chain(probe.iter().map(TrialSpec::job)) {
        let folder = directory.trial(&job.cell.head.id, job.trial);
        if !is_cut_off(&folder) {
            continue;
        }
        cleaned.locks += forget(&directory.journal().prefix, &job, plan.backends_of(job.cell))
            .await
            .with_context(|| format!("{}, trial {}", job.cell.head.id, job.trial))?;
        cleaned.trials += 1;
        let mark = folder.join(CLEANED);
        fs::write(&mark, "").with_context(|| format!("could not write {}", mark.display()))?;
    }
    Ok(cleaned)
}

/// Whether a trial began, did not come to its end, and was not cleaned after.
fn is_cut_off(folder: &Path) -> bool {
    let ended = folder.join(RESULT_FILE).exists() && !folder.join(CUT_OFF).exists();
    folder.exists() && !ended && !folder.join(CLEANED).exists()
}

/// Deletes the keys of one trial; how many locks were still there.
async fn forget(prefix: &str, job: &Job<'_>, backends: &Backends) -> Result<u64> {
    let ResolvedCell { strategy, workload, .. } =
        job.cell.resolve().map_err(|failure| failure.error)?;
    let names = TrialNames::of(prefix, job, &*workload);
    let of = |key: &str| strategy.objects(key);
    let objects = LockObjects {
        prefix: &names.lock_prefix,
        keys: names.keys,
        of: &of,
        kept: &|_| Vec::new(),
    };
    let mut locks = Vec::new();
    for (kind, spec) in backends.specs() {
        // A managed server is gone, with all its keys.
        for External { address, .. } in spec.external() {
            if let Some(provider) =
                catalog::provider(kind).filter(|_| job.cell.needs.contains(&kind))
            {
                // A node that is down must not keep the others from being cleaned.
                locks.push(
                    either(address, async |it| provider.clean(it, objects).await)
                        .await
                        .with_context(|| unusable(address)),
                );
            }
            if kind == BackendKind::Witness && workload.register() {
                either(address, async |it| {
                    workload
                        .clear(&RegisterSetup {
                            witness: it.clone(),
                            prefix: names.register_prefix.clone(),
                        })
                        .await
                })
                .await?;
            }
        }
    }
    locks.into_iter().sum()
}

/// The scenario that a run keeps has no passwords.
fn unusable(address: &impl Display) -> String {
    format!(
        "cannot access {address} with this scenario; if credentials are missing, pass the original file with --scenario"
    )
}

/// What a user should know about the latest run in `out`, if it was cut off on somebody's servers.
pub fn hint(out: &Path) -> Option<String> {
    let run: PathBuf = fs::canonicalize(out.join("latest")).ok()?;
    let journal: Journal = read_json(&run.join(JOURNAL_FILE)).ok()?;
    let plan: Value = read_json(&run.join("plan.json")).ok()?;
    let all = plan["cells"]
        .as_array()
        .into_iter()
        .flatten()
        .chain([&plan])
        .filter_map(|it| it["backends"].as_object());
    let backends = all.flat_map(|it| it.values());
    let owned =
        |backend: &Value| Some(backend.get("address")?.get("address")?.as_str()?.to_owned());
    let single = backends.clone().filter_map(owned);
    let nodes = backends.filter_map(Value::as_array).flatten().filter_map(owned);
    let servers: Vec<String> = single.chain(nodes).unique().collect();
    let trials = fs::read_dir(run.join("cells")).ok()?.flatten();
    let trials = trials.flat_map(|cell| fs::read_dir(cell.path()).into_iter().flatten().flatten());
    let cut_off = trials.filter(|trial| is_cut_off(&trial.path())).count();
    // One that is still being written is nobody's business but its own.
    if servers.is_empty() || cut_off == 0 || RunDirectory::is_busy(&run) {
        return None;
    }
    Some(format!(
        "the run {} was aborted in {cut_off} trial(s) and may have left keys on {} with the prefix {}; `lockbench clean {}` deletes only those keys",
        journal.run,
        servers.join(" and "),
        journal.prefix,
        shell(out.join(&journal.run).display())
    ))
}
