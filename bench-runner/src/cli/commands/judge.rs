//! `lockbench judge`: re-runs the checkers on a saved run, without any server.

use anyhow::Context;
use results::report::model::View;
use results::run::file as run_file;

use crate::cli::arguments::RunPath;
use crate::exit::Exit;
use crate::run::judging;
use crate::run::output;
use crate::run::rejudging::rejudge;
use crate::store::run_directory::RUN_FILE;
use crate::store::saved_run::SavedRun;

/// Rewrites or recreates run.json and the results of the trials, and prints the results table.
pub fn run(args: &RunPath) -> anyhow::Result<Exit> {
    run_with(args, View::default())
}

pub(crate) fn run_with(args: &RunPath, view: View) -> anyhow::Result<Exit> {
    let saved = SavedRun::open_alone(&args.run)?;
    let path = saved.path().join(RUN_FILE);
    let run = rejudge(&saved, saved.result_or_frame()?)?;
    run_file::save(&path, &run).with_context(|| format!("could not save {}", path.display()))?;
    output::present(&run, saved.path(), view, None)?;
    Ok(judging::exit(&run))
}
