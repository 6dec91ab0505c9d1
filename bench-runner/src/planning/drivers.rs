//! The environment variables and configuration files of drivers, the processes that run real client
//! libraries. They are needed only to start a driver, so they are not part of the plan.

use std::cell::RefCell;
use std::path::Path;

use anyhow::{Context as _, Result, anyhow};
use results::fs::regular_file;
use serde_json::Value;
use strategies::net::address::ServerAddress;

use crate::drivers::inputs::DriverInputs;
use crate::plan::Plan;
use crate::scenario::Scenario;
use crate::scenario::backends::addresses::{Environment, expand};
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::secrets::{self, Findings};
use crate::scenario::syntax::yaml::{self, Node, Shape};

/// The errors that prevent the drivers of `scenario` from starting: an unset variable, a missing
/// file, or a literal secret. A secret is allowed if the `resumed` plan contains it, because an
/// earlier release has then saved it already.
pub(crate) fn errors(
    scenario: &Scenario,
    environment: Environment<'_>,
    resumed: &Value,
) -> Vec<ValidationError> {
    let found = Findings::of(&scenario.source.text).unwrap_or_default();
    let exposed = found
        .secrets
        .iter()
        .filter(|(_, it)| it.for_driver && !contains_value(resumed, it.value()));
    let mut errors: Vec<_> = exposed
        .map(|(place, _)| {
            ValidationError::at(
                *place,
                "this looks like a secret, and what a driver is \
                 given is saved with the results",
            )
            .remedy(
                "write env: { NAME: \"${VARIABLE}\" } beside command, and read NAME in the \
                 driver; if it is no secret, rename it",
            )
        })
        .collect();
    let versions = scenario.versions.iter().map(|it| &it.scenario);
    let all = versions.chain(scenario.versions.is_empty().then_some(scenario));
    for wanted in all.flat_map(|it| &it.strategies) {
        let option = |name| wanted.options.as_ref()?.get(name).filter(|it| !it.is_empty());
        match (wanted.name, option("env"), option("config")) {
            ("external", Some(Node { shape: Shape::Map(pairs), .. }), _) => {
                for node in pairs.iter().map(|it| &it.value) {
                    if let Shape::Scalar(value) = &node.shape {
                        expand(&value.text, node.place, environment, &mut errors);
                    }
                }
            }
            ("java-redisson", _, Some(Node { shape: Shape::Scalar(path), place })) => {
                errors.extend(config(&path.text).err().map(|error| {
                    ValidationError::at(*place, format!("{error:#}")).remedy(
                        "give the path of a Redisson YAML file, relative to the current directory",
                    )
                }));
            }
            _ => {}
        }
    }
    errors
}

fn contains_value(plan: &Value, text: &str) -> bool {
    match plan {
        Value::Array(items) => items.iter().any(|it| contains_value(it, text)),
        Value::Object(map) => map.values().any(|it| contains_value(it, text)),
        Value::Number(number) => number.to_string() == text,
        other => other == text,
    }
}

/// Reads a driver's configuration file, without expanding variables.
pub(crate) fn config(path: &str) -> Result<String> {
    let bytes = regular_file::read(Path::new(path), yaml::MAX_BYTES as u64)
        .with_context(|| format!("could not read {path}"))?;
    Ok(String::from_utf8_lossy(&bytes).trim_start_matches('\u{feff}').to_owned())
}

/// Reads the files of the drivers of `plan`, and expands their variables.
pub(crate) fn inputs(plan: &Plan, environment: Environment<'_>) -> Result<DriverInputs> {
    let (mut inputs, used_values) = (DriverInputs::default(), RefCell::new(Vec::new()));
    let recorded =
        |name: &str| environment(name).inspect(|it| used_values.borrow_mut().push(it.clone()));
    for driver in plan.resolved().filter_map(|cell| cell.strategy.driver().cloned()) {
        for (name, written) in driver.env {
            let value = expand(&written, Place::default(), &recorded, &mut Vec::new())
                .ok_or_else(|| anyhow!("a variable in env.{name} is not set"))?;
            inputs.values.insert(written, value);
        }
        if let Some(path) = driver.config.filter(|it| !inputs.configs.contains_key(it)) {
            let text = expand_known(&config(&path)?, environment);
            inputs.secrets.extend(secrets::in_config(&text));
            inputs.configs.insert(path, text);
        }
    }
    for value in used_values.take() {
        inputs.secrets.extend(ServerAddress::new(&value).secrets());
        inputs.secrets.push(value);
    }
    inputs.secrets.sort();
    inputs.secrets.dedup();
    Ok(inputs)
}

/// Expands the variables in `text` that are set or have a default. The others stay, because
/// Redisson looks them up in its system properties.
fn expand_known(text: &str, environment: Environment<'_>) -> String {
    let is_spring = text
        .lines()
        .any(|it| matches!(it.split(['.', ':', ' ']).next(), Some("spring" | "redisson")));
    let expanded = |piece: &str| {
        expand_spring(piece, is_spring, environment)
            .or_else(|| expand(piece, Place::default(), environment, &mut Vec::new()))
            .unwrap_or_else(|| piece.into())
    };
    text.split_inclusive(['}', '\n']).map(expanded).collect()
}

/// Expands Spring's `${NAME:default}` at the end of `piece`. A lower-case name may be a property,
/// which the driver resolves. Only in a Spring file may the default start with a hyphen.
fn expand_spring(piece: &str, is_spring: bool, environment: Environment<'_>) -> Option<String> {
    let (before, reference) = piece.strip_suffix('}')?.rsplit_once("${")?;
    let (name, default) = reference.split_once(':')?;
    let is_variable = secrets::is_variable_name(name) && name == name.to_uppercase();
    (is_variable && (is_spring || !default.starts_with('-')))
        .then(|| format!("{before}{}", environment(name).as_deref().unwrap_or(default)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_configuration_expands_the_placeholders_of_redisson_and_spring() {
        let environment = |name: &str| (name == "SET").then(|| "7".to_owned());
        let values = "[${SET}, ${SET:2}, ${UNSET:3}, ${UNSET:-1}, ${UNSET}, ${app.port:4}]";
        for (key, hyphenated) in [("threads", "1"), ("spring", "-1")] {
            assert_eq!(
                expand_known(&format!("{key}: {values}"), &environment),
                format!("{key}: [7, 7, 3, {hyphenated}, ${{UNSET}}, ${{app.port:4}}]")
            );
        }
    }
}
