//! `lockbench report`: the result of a saved run in one of the formats.

use results::report::html;
use results::report::model::{Report, View};
use results::report::reporters::REPORTERS;
use results::text::nearest::nearest;

use crate::cli::arguments::ReportArgs;
use crate::cli::usage::Misuse;
use crate::exit::Exit;
use crate::os::terminal::print;
use crate::run::rejudging::completed;
use crate::store::saved_run::SavedRun;

/// Prints the report. The exit code does not depend on the results; `gate` evaluates those.
pub fn run(args: &ReportArgs) -> anyhow::Result<Exit> {
    run_with(args, View::default())
}

pub(crate) fn run_with(args: &ReportArgs, view: View) -> anyhow::Result<Exit> {
    let names: Vec<&str> = REPORTERS.iter().map(|entry| entry.name).collect();
    let Some(entry) = REPORTERS.iter().find(|entry| entry.name == args.format) else {
        let near = nearest(&args.format, &names)
            .map_or_else(String::new, |near| format!("; did you mean `{near}`?"));
        let known = names.join(", ");
        return Err(Misuse(format!(
            "unknown format `{}`; the formats are {known}{near}",
            args.format
        ))
        .into());
    };

    let saved = SavedRun::open(&args.run)?;
    let run = completed(&saved)?;
    let mut report = Report::new(&run, view);
    if entry.name == html::ENTRY.name {
        saved.add_timelines(&mut report);
    }

    let mut text = Vec::new();
    entry.reporter.render_report(&report, &mut text)?;
    print(&String::from_utf8_lossy(&text))?;
    Ok(Exit::Pass)
}
