//! The final output of a run: `report.html`, and the summary on standard output.

use std::path::Path;

use anyhow::Result;
use history::fs::atomic_file;
use reports::conclusion::remedies::advise_command;
use reports::model::{Report, View};
use reports::reporters::REPORTERS;
use reports::{commands, html};
use results::run::RunResult;
use system::terminal;
use text::escape::{plain, shell};
use text::message::text;
use trials::store::saved_run::SavedRun;

/// Writes the HTML report into the run's `folder`, and prints the summary and the next steps. The
/// summary omits the warning `cause`, which the caller prints as an error.
pub(crate) fn present(
    run: &RunResult,
    folder: &Path,
    view: View,
    cause: Option<&str>,
) -> Result<()> {
    // Show the folder relative to the current directory, if it is inside it.
    let here = std::env::current_dir().ok();
    let relative = here.and_then(|here| folder.strip_prefix(here).ok());
    let folder = relative.filter(|it| !it.as_os_str().is_empty()).unwrap_or(folder);
    let run = RunResult { folder: Some(folder.display().to_string()), ..run.clone() };
    let mut report = Report::new(&run, view);

    let mut text = Vec::new();
    let without_cause = cause.map(|cause| {
        let mut run = run.clone();
        run.warnings.retain(|warning| warning != cause);
        run
    });
    let summary = without_cause.as_ref().map(|run| Report::new(run, view));
    REPORTERS[0].reporter.render_report(summary.as_ref().unwrap_or(&report), &mut text)?;

    let page = folder.join("report.html");
    let quoted = shell(folder.display());
    let mut steps = Vec::new();
    let mut step =
        |en, zh, what: String| steps.push(format!("{}{}\n", view.lang.pick(en, zh), plain(&what)));
    match write_page(&mut report, folder, &page) {
        Ok(()) => step("Report:  ", "报告：", shell(page.display())),
        // The report can be regenerated from the saved results, so this error does not change the
        // exit code.
        Err(error) => {
            let path = page.display();
            let why = format!("{error:#}");
            terminal::note(&(text!(view.lang, "report-not-written", path, why) + "\n"));
        }
    }

    if !view.details {
        step(
            "Details: ",
            "详情：",
            format!("lockbench report {quoted} --details{}", view.lang.pick("", " --lang zh")),
        );
    }

    if let Some(command) = advise_command(&run) {
        step("Advice:  ", "尝试对策：", command);
    }

    // A run that a rule of `stop-on` ended fails even if it is resumed.
    if run.partial && run.environment.load_stops.is_empty() {
        let (en, zh) = if run.is_audit() {
            ("Repeat:  ", "重新审计：")
        } else {
            ("Resume:  ", "继续：")
        };
        step(en, zh, commands::resume(&run.scenario, run.place()));
    }

    Ok(terminal::print(&format!("{}\n{}", String::from_utf8_lossy(&text), steps.concat()))?)
}

fn write_page(report: &mut Report<'_>, folder: &Path, path: &Path) -> Result<()> {
    SavedRun::open(folder)?.add_timelines(report);
    let mut page = Vec::new();
    html::ENTRY.reporter.render_report(report, &mut page)?;
    Ok(atomic_file::write(path, &page)?)
}
