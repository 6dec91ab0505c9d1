//! Fills in the template of an application, from the project in the current directory and a copied
//! request.

use anyhow::{Context as _, Result};
use itertools::Itertools as _;
use serde_json::{Map, Value};
use text::message::text;

use super::curl::Copied;
use super::jar::Jar;
use super::project::Project;
use super::{doubts, spring};
use crate::scenario::syntax::regexes::pattern;

/// What `init` has to say about a scenario.
#[derive(Default)]
pub(super) struct Remarks {
    /// What the user has to do next.
    pub(super) notes: Vec<String>,
    /// What was not understood, or was changed.
    pub(super) warnings: Vec<String>,
}

/// Fills in the template `scenario` from the project in the current directory, and from the `curl`
/// command if there is one.
pub(super) fn fill_in(scenario: &mut String, curl: Option<&str>) -> Result<Remarks> {
    let mut remarks = Remarks::default();
    match Project::read() {
        Some(project) => take_project(scenario, &project, &mut remarks)?,
        None => remarks.warnings.push(doubts::other_project()),
    }

    let command = match curl {
        None => return Ok(remarks),
        Some("-") => std::io::read_to_string(std::io::stdin())?,
        Some(command) => command.to_owned(),
    };
    let Copied { options, warnings } = Copied::parse(&command)?;
    replace_options(scenario, "- http-sale:\n", &options)?;
    remarks.warnings.extend(warnings);

    // If the request names no user, a limit for each user cannot be checked.
    if !Value::from(options).to_string().contains("{{user}}") {
        *scenario = scenario.replace("per-user: 1  ", "# per-user: 1");
        remarks.notes.push(text!("init-one-user"));
    }
    Ok(remarks)
}

fn take_project(scenario: &mut String, project: &Project, remarks: &mut Remarks) -> Result<()> {
    let jar = Jar::of(project);
    let options = spring::options(project, &jar.path);
    replace_options(scenario, "- app:\n", &options)?;

    let context_path = project.properties.get("server.servlet.context-path");
    if let Some(prefix) = context_path.filter(|path| pattern(r"^[\w/-]+$").is_match(path)) {
        *scenario = scenario.replace("POST /", &format!("POST {}/", prefix.trim_end_matches('/')));
    }

    remarks.notes.push(text!("init-read-project"));
    let path = jar.path.display();
    if jar.is_guessed {
        remarks.warnings.push(text!("init-jar-unknown", path, command = jar.command));
    } else if !jar.path.is_file() {
        remarks.notes.push(text!("init-build-first", path, command = jar.command));
    }
    remarks.warnings.extend(doubts::of(project, &options));
    Ok(())
}

/// Puts `options` in the place of the lines from `heading` to the next empty one.
fn replace_options(
    scenario: &mut String,
    heading: &str,
    options: &Map<String, Value>,
) -> Result<()> {
    let start = scenario.find(heading).context("the template has changed")? + heading.len();
    let end = start + scenario[start..].find("\n\n").unwrap_or(0);

    let mut lines = options.iter().map(|(name, value)| match value {
        Value::Object(fields) if fields.len() > 2 => {
            format!("      {name}:\n        {}", entries(fields).join("\n        "))
        }
        _ => format!("      {name}: {}", flow(value)),
    });
    scenario.replace_range(start..end, &lines.join("\n"));
    Ok(())
}

fn entries(fields: &Map<String, Value>) -> impl Iterator<Item = String> {
    let plain = pattern(r"^[[:alpha:]][\w-]*$");
    fields.iter().map(move |(name, value)| {
        let key =
            if plain.is_match(name) { name.clone() } else { Value::from(&**name).to_string() };
        format!("{}: {}", key, flow(value))
    })
}

/// `value` as YAML on one line.
fn flow(value: &Value) -> String {
    match value {
        Value::Object(fields) => format!("{{ {} }}", entries(fields).join(", ")),
        Value::Array(items) => format!("[{}]", items.iter().map(flow).join(", ")),
        // JSON as text is easier to read without escapes.
        Value::String(text) if text.contains('"') && !text.contains(char::is_control) => {
            format!("'{}'", text.replace('\'', "''"))
        }
        scalar => scalar.to_string(),
    }
}
