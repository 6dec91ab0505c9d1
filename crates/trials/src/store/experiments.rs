//! The experiments in a run directory. Each is a run directory itself, named after the index of its cell.

use std::path::{Path, PathBuf};

use anyhow::Result;
use itertools::Itertools as _;
use results::run::RunResult;
use results::run::advice::Experiment;

use crate::store::run_directory::RUN_FILE;
use crate::store::saved_run::SavedRun;

/// The folder of the experiment on the cell at `index`, relative to the run directory.
pub fn folder(index: usize) -> String {
    format!("advice/{index}")
}

/// The experiments that were begun in the run at `path`: the index of each one's cell, and its directory.
pub fn begun(path: &Path) -> Vec<(usize, PathBuf)> {
    let entries = std::fs::read_dir(path.join("advice")).into_iter().flatten().flatten();
    let indices = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).sorted();
    let folders = indices.map(|index| (index, path.join(folder(index))));
    folders.filter(|(_, folder)| folder.join(RUN_FILE).exists()).collect()
}

/// Adds the experiments in `path` to `run`, each with the result that `read` gives. A run whose
/// experiments were deleted keeps what they had shown.
pub fn attach(
    run: &mut RunResult,
    path: &Path,
    read: impl Fn(&SavedRun) -> Result<RunResult>,
) -> Result<()> {
    let mut experiments = Vec::new();
    for (index, directory) in begun(path) {
        let result = read(&SavedRun::open(&directory)?)?;

        // A resumed run would not go on with an experiment that a rule has stopped.
        run.partial |= result.partial && result.environment.load_stops.is_empty();
        experiments.extend(Experiment::of(&result, folder(index)));
    }

    if !experiments.is_empty() {
        run.advice = experiments;
    }
    Ok(())
}
