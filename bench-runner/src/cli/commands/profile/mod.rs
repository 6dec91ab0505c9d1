//! `lockbench profile`: the locks of a capture of Redis, and a `scenario` that replays the contended ones.

mod scenario;

use std::path::Path;

use history::arrivals::profile::Profile;
use history::arrivals::query::Files;
use replay::LogError;
use replay::capture::profile::profile;
use replay::files::is_stdin;
use reports::profile::formats;
use reports::profile::formats::Format;
use system::exit::Exit;
use system::language::lang;
use system::terminal::{print, tell};
use text::escape::shell;
use text::message::text;

use crate::cli::arguments::profile::{ProfileArgs, ProfileFormat};
use crate::cli::commands::init::create;
use crate::cli::usage::Misuse;

/// Prints the profile. The exit code does not depend on what it shows.
pub(crate) fn run(args: &ProfileArgs, quiet: bool) -> anyhow::Result<Exit> {
    if args.scenario.is_some() && args.files.iter().any(is_stdin) {
        let problem = "a scenario reads its capture again; save standard input to a file first";
        return Err(Misuse(problem.to_owned()).into());
    }

    let misuse = |LogError { problem, remedy, .. }| Misuse(format!("{problem}; {remedy}"));
    let found = profile(&Files::Several(args.files.clone())).map_err(misuse)?;

    let format = match args.format {
        ProfileFormat::Text => Format::Text,
        ProfileFormat::Markdown => Format::Markdown,
        ProfileFormat::Csv => Format::Csv,
        ProfileFormat::Json => Format::Json,
        ProfileFormat::Html => Format::Html,
    };
    let mut shown = Vec::new();
    formats::write(&found, format, lang(), &mut shown)?;
    print(&String::from_utf8_lossy(&shown))?;

    if let Some(path) = &args.scenario {
        write_scenario(&found, args.slo, path)?;
        if !quiet {
            tell(&text!("profile-wrote", path = shell(path.display())));
        }
    }
    Ok(Exit::Pass)
}

fn write_scenario(found: &Profile, slo_us: Option<f64>, file: &Path) -> anyhow::Result<()> {
    let path = shell(file.display());
    let Some(text) = scenario::of(found, slo_us.map(|us| us / 1e3)) else {
        let problem = format!(
            "no lock has a known hold for {path}; capture a time in which one is used, or replay an \
             access log"
        );
        return Err(Misuse(problem).into());
    };
    if !create(file, &text)? {
        return Err(Misuse(format!("{path} already exists; choose another file name")).into());
    }
    Ok(())
}
