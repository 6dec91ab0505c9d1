//! The audits in a run directory. Each is a run directory itself, named after its variant.

use std::path::{Path, PathBuf};

use anyhow::Result;
use itertools::Itertools as _;
use results::run::RunResult;
use results::run::queries::audits::attach_audits;

use crate::store::run_directory::RUN_FILE;
use crate::store::saved_run::SavedRun;

const AUDITS: &str = "audits";

/// The folder of the audit of `variant`, relative to the run directory.
pub fn folder(variant: Option<&str>) -> String {
    format!("{AUDITS}/{}", variant.unwrap_or("all"))
}

/// The directories of the audits that were begun in the run at `path`.
pub fn begun(path: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(path.join(AUDITS)).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).filter(|it| it.join(RUN_FILE).exists()).sorted().collect()
}

/// Adds the audits in `path` to `run`, which is partial if one of them is.
pub fn attach(run: &mut RunResult, path: &Path) -> Result<()> {
    let mut audits = Vec::new();
    for directory in begun(path) {
        let audit = SavedRun::open(&directory)?.result()?;
        run.partial |= audit.partial;
        audits.push((folder(directory.file_name().and_then(|name| name.to_str())), audit));
    }
    attach_audits(run, &audits);
    Ok(())
}
