//! `lockbench judge`: re-runs the checkers on a saved run, without any server.

use anyhow::Context;
use reports::model::View;
use results::run::file as run_file;
use system::exit::Exit;
use trials::store::run_directory::RUN_FILE;
use trials::store::saved_run::SavedRun;

use crate::cli::arguments::JudgeArgs;
use crate::run::rejudging::rejudge;
use crate::run::{judging, output};

/// Rewrites or recreates run.json and the results of the trials, and prints the results table.
pub(crate) fn run(args: &JudgeArgs, view: View) -> anyhow::Result<Exit> {
    let view = args.details.of(view);
    let saved = SavedRun::open_alone(&args.run)?;
    let path = saved.path().join(RUN_FILE);
    let run = rejudge(&saved, saved.result_or_frame()?)?;
    run_file::save(&path, &run).with_context(|| format!("could not save {}", path.display()))?;
    output::present(&run, saved.path(), view, None)?;
    Ok(judging::exit(&run))
}
