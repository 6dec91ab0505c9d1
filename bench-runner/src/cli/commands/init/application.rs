//! Fills in the template of an application, from the project in the current directory and a copied request.

use anyhow::{Context as _, Result};
use itertools::Itertools as _;
use results::text::message::text;
use serde_json::{Map, Value};

use super::curl::Copied;
use super::project::{Project, pattern};
use super::spring;

/// Edits `scenario`, and returns what the user has to do next.
pub(super) fn fill_in(scenario: &mut String, curl: Option<&str>) -> Result<Vec<String>> {
    let mut notes = Vec::new();
    if let Some(project) = Project::read() {
        replace_options(scenario, "- app:\n", &spring::options(&project))?;
        if let Some(prefix) = project
            .properties
            .get("server.servlet.context-path")
            .filter(|path| pattern(r"^[\w/-]+$").is_match(path))
        {
            *scenario =
                scenario.replace("POST /", &format!("POST {}/", prefix.trim_end_matches('/')));
        }
        let (command, jar) = project.jar();
        notes.push(text!("init-read-project"));
        notes.extend(
            (!jar.is_file()).then(|| text!("init-build-first", path = jar.display(), command)),
        );
    }
    if let Some(command) = curl {
        let command = if command == "-" {
            std::io::read_to_string(std::io::stdin())?
        } else {
            command.to_owned()
        };
        let Copied { options, secrets, names_item } = Copied::parse(&command)?;
        replace_options(scenario, "- http-sale:\n", &options)?;
        notes.extend(
            (!secrets.is_empty())
                .then(|| text!("init-set-variables", names = secrets.iter().join(", "))),
        );
        notes.extend((!names_item).then(|| text!("init-name-the-item", variable = "{{item}}")));
        if !Value::from(options).to_string().contains("{{user}}") {
            *scenario = scenario.replace("per-user: 1  ", "# per-user: 1");
            notes.push(text!("init-one-user"));
        }
    }
    Ok(notes)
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
        format!(
            "{}: {}",
            if plain.is_match(name) { name.clone() } else { Value::from(&**name).to_string() },
            flow(value)
        )
    })
}

/// `value` as YAML on one line.
fn flow(value: &Value) -> String {
    match value {
        Value::Object(fields) => format!("{{ {} }}", entries(fields).join(", ")),
        Value::Array(items) => format!("[{}]", items.iter().map(flow).join(", ")),
        scalar => scalar.to_string(),
    }
}
