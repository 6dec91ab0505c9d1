//! `lockbench init`: creates a starter scenario.
//!
//! Most scenarios are copied as they are. `application` fills in the one for an application:
//! `project` reads the Maven or Gradle project in the current directory, `jar` and `spring` derive
//! the options of `app` from it, and `doubts` warns about what was not understood. `curl` turns a
//! copied request into the options of the workload. `orders` generates the log of `sale-replay`.

mod application;
mod curl;
mod doubts;
mod jar;
mod orders;
mod project;
mod spring;

use std::fs::OpenOptions;
use std::io::{ErrorKind, Write as _};
use std::path::Path;

use anyhow::Context as _;
use system::exit::Exit;
use system::terminal::{tell, warn};
use text::escape::shell;
use text::message::text;

use self::application::Remarks;
use crate::cli::arguments::InitArgs;
use crate::cli::usage::Misuse;
use crate::scenario::builtin;

/// The default starter scenario, which documents every key in comments.
pub(crate) const FIRST: &str = include_str!("../../../../scenarios/first.yaml");

/// The built-in scenario that is filled in from a project.
const APPLICATION: &str = "app";

/// Writes a scenario to the given path. Never overwrites a file.
pub(crate) fn run(args: &InitArgs, quiet: bool) -> anyhow::Result<Exit> {
    let curl = &args.curl;
    let from = args.from.as_deref().or(curl.as_ref().map(|_| APPLICATION));
    let mut text = from.map_or(Ok(FIRST), builtin::find)?.to_owned();
    let Remarks { mut notes, warnings } = match (from, curl) {
        (Some(APPLICATION), _) => application::fill_in(&mut text, curl.as_deref())?,
        (_, Some(_)) => {
            return Err(
                Misuse("--curl is for an application; use it with --from app".into()).into()
            );
        }
        _ => Remarks::default(),
    };

    let path = shell(args.path.display());
    if !create(&args.path, &text)? {
        return Err(Misuse(format!("{path} already exists; choose another file name")).into());
    }
    if from == Some(orders::SCENARIO) {
        // Paths in a scenario are relative to the current directory, so the log goes there.
        let file = orders::FILE;
        let is_new = create(Path::new(file), &orders::csv())?;
        notes.push(if is_new {
            text!("init-wrote-log", file)
        } else {
            text!("init-kept-log", file)
        });
    }

    for warning in &warnings {
        warn(warning);
    }
    if !quiet {
        for note in &notes {
            tell(note);
        }
        tell(&text!("init-wrote", path));
    }
    Ok(Exit::Pass)
}

/// Writes `text` to a new file. Returns `false`, and writes nothing, if `path` exists.
pub(super) fn create(target: &Path, text: &str) -> anyhow::Result<bool> {
    let created = OpenOptions::new().write(true).create_new(true).open(target);
    let path = shell(target.display());
    let mut file = match created {
        Ok(file) => file,
        Err(error) if error.kind() == ErrorKind::AlreadyExists => return Ok(false),
        Err(error) => return Err(Misuse(format!("could not create {path}: {error}")).into()),
    };
    // An empty file would keep the next try from writing it.
    let written =
        file.write_all(text.as_bytes()).inspect_err(|_| drop(std::fs::remove_file(target)));
    written.with_context(|| format!("could not write {path}"))?;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planning;
    use crate::run::limits::respect_ceilings;
    use crate::scenario::Scenario;
    use crate::scenario::syntax::diagnostic::Source;

    /// [`FIRST`] with the example that starts with `begin` uncommented.
    fn uncommented(begin: &str) -> String {
        let (before, behind) = FIRST.split_once(&format!("# {begin}")).expect(begin);
        let mut text = format!("{before}{}", begin.replace("\n# ", "\n"));
        let mut lines = behind.split_inclusive('\n');
        text.extend(lines.next());
        let mut inside = true;
        for line in lines {
            inside &= line.starts_with("#  ");
            text.push_str(if inside { &line[2..] } else { line });
        }
        text
    }

    #[test]
    fn every_commented_example_is_valid() {
        for begin in [
            "- constant:",
            "sweep:",
            "variants:",
            "agents:",
            "allow-short-lease:",
            "network:",
            "neighbour:",
            "backends:\n#   redis: redis:",
            "backends:\n#   redis: {",
        ] {
            let text = uncommented(begin);
            let scenario = Scenario::parse("s.yaml", &text, &|_| Some("x".to_owned()));
            let plan = planning::plan(&scenario);
            let plan = plan.unwrap_or_else(|errors| panic!("{begin}: {errors:?}"));
            let source = Source { file: "s.yaml".to_owned(), text };
            respect_ceilings(&plan, &source).expect(begin);
        }
    }
}
