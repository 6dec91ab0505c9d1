//! `lockbench report`: the result of a saved run in one of the formats.

use reports::html;
use reports::model::{Report, View};
use reports::reporter::Entry;
use reports::reporters::REPORTERS;
use results::run::RunResult;
use system::exit::Exit;
use system::terminal::print;
use text::nearest::nearest;
use trials::store::saved_run::SavedRun;

use crate::cli::arguments::ReportArgs;
use crate::cli::usage::Misuse;
use crate::run::rejudging::completed;

/// Prints the report. The exit code does not depend on the results; `gate` evaluates those.
pub(crate) fn run(args: &ReportArgs, view: View) -> anyhow::Result<Exit> {
    let view = args.details.of(view);
    let entry = format(&args.format)?;
    let saved = SavedRun::open(&args.run)?;
    print_as(entry, &saved, &completed(&saved)?, view)?;
    Ok(Exit::Pass)
}

/// The format with this `name`.
pub(super) fn format(name: &str) -> Result<&'static Entry, Misuse> {
    REPORTERS.iter().find(|entry| entry.name == name).ok_or_else(|| {
        let names: Vec<&str> = REPORTERS.iter().map(|entry| entry.name).collect();
        let near = nearest(name, &names)
            .map_or_else(String::new, |near| format!("; did you mean `{near}`?"));
        let known = names.join(", ");
        Misuse(format!("unknown format `{name}`; the formats are {known}{near}"))
    })
}

/// Prints `run`, whose files are those of `saved`, in the format `entry`.
pub(super) fn print_as(
    entry: &Entry,
    saved: &SavedRun,
    run: &RunResult,
    view: View,
) -> anyhow::Result<()> {
    let mut report = Report::new(run, view);
    if entry.name == html::ENTRY.name {
        saved.add_timelines(&mut report);
    }

    let mut text = Vec::new();
    entry.reporter.render_report(&report, &mut text)?;
    Ok(print(&String::from_utf8_lossy(&text))?)
}
