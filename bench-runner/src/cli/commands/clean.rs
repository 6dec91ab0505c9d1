//! `lockbench clean`: what a run that was cut off left on somebody's servers.

use results::capacity::Settings;
use results::text::quantity::quantity;
use tokio::runtime::Builder;

use crate::cli::arguments::CleanArgs;
use crate::cli::usage::{Misuse, plan_of};
use crate::exit::Exit;
use crate::os::terminal;
use crate::planning::selection::select;
use crate::run::capacity::plan::convert;
use crate::run::cleanup::clean;
use crate::run::distribute::distribute;
use crate::store::run_directory::RunDirectory;
use crate::store::saved_run::SavedRun;
use crate::trial::schedule::keep_the_one_with;

/// Deletes exactly the keys that the run may have left, and says how many there were.
pub fn run(args: &CleanArgs) -> anyhow::Result<Exit> {
    let directory = match RunDirectory::resume(&args.run) {
        Ok(directory) => directory,
        Err(failure) => {
            terminal::error(&failure.error);
            return Ok(failure.exit);
        }
    };
    let kept = directory.path().join("scenario.yaml");
    let mut plan = plan_of(args.scenario.as_ref().unwrap_or(&kept))?;
    // The run may have been of some cells only.
    let saved = SavedRun::open(directory.path())?;
    if let Some(settings) = Settings::of(&saved.plan()["effective"]) {
        convert(&mut plan, settings)?;
    }
    if let Some(pattern) = saved.asked_for() {
        select(&mut plan, pattern).map_err(Misuse)?;
    }
    // Or of one trial only.
    if let (Some(1), Some(seed)) = (saved.plan()["trials"].as_u64(), saved.plan()["seed"].as_u64())
    {
        keep_the_one_with(&mut plan, seed);
    }
    if let Some(hosts) = saved.hosts() {
        distribute(&mut plan, hosts)?;
    }
    if let Err(failure) = directory.must_have_plan(&serde_json::to_value(&plan)?) {
        terminal::error(&failure.error);
        return Ok(failure.exit);
    }
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let cleaned = runtime.block_on(clean(&directory, &plan))?;
    terminal::print(&format!(
        "aborted: {}; deleted with their resources: {}\n",
        quantity(cleaned.trials, "trial"),
        quantity(cleaned.locks, "lock")
    ))?;
    Ok(Exit::Pass)
}
