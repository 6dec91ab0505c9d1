//! `lockbench report`: the result of a saved run in one of the formats.

use results::report::reporters::REPORTERS;
use results::text::nearest::nearest;

use crate::cli::arguments::ReportArgs;
use crate::cli::usage::Misuse;
use crate::exit::Exit;
use crate::os::terminal::print;
use crate::run::rejudging::completed;
use crate::store::saved_run::SavedRun;

/// Formats that there will be.
const PLANNED: [&str; 1] = ["html"];

/// Prints the report. It says what was measured; whether that is good is the business of `gate`.
pub fn run(args: &ReportArgs) -> anyhow::Result<Exit> {
    let names: Vec<&str> = REPORTERS.iter().map(|entry| entry.name).collect();
    let Some(entry) = REPORTERS.iter().find(|entry| entry.name == args.format) else {
        let near = nearest(&args.format, &names)
            .map_or_else(String::new, |near| format!("; did you mean `{near}`?"));
        let known = names.join(", ");
        if PLANNED.contains(&args.format.as_str()) {
            return Err(
                Misuse(format!("{} is not built yet; there are {known}", args.format)).into()
            );
        }
        return Err(
            Misuse(format!("there is no format `{}`, only {known}{near}", args.format)).into()
        );
    };
    let run = completed(&SavedRun::open(&args.run)?)?;
    let mut text = Vec::new();
    entry.reporter.render(&run, &mut text)?;
    print(&String::from_utf8_lossy(&text))?;
    Ok(Exit::Pass)
}
