//! The environment variables and configuration files of drivers, the processes that run real client
//! libraries. They are needed only to start a driver, so they are not part of the plan.

use std::cell::RefCell;
use std::path::Path;

use agents::drivers::inputs::DriverInputs;
use anyhow::{Result, anyhow};
use history::fs::regular_file;
use itertools::Itertools as _;
use plan::Plan;
use plan::resolved::ResolvedCell;
use strategies::net::address::ServerAddress;
use strategies::strategy::BackendKind;
use workloads::http::cookies::secrets_in_cookies;

use crate::planning::base;
use crate::planning::redisson_config::{Problem, Settings, is_properties};
use crate::scenario::Scenario;
use crate::scenario::axes::Wanted;
use crate::scenario::backends::addresses::{Environment, expand};
use crate::scenario::syntax::characters;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::secrets::{self, Findings};
use crate::scenario::syntax::yaml::{self, Node, Shape};

/// The errors that prevent the drivers of `scenario` from starting: an unset variable, a missing
/// file, or a literal secret. Files whose path `is_skipped` are not read.
pub(crate) fn errors(
    scenario: &Scenario,
    environment: Environment<'_>,
    is_skipped: fn(&str) -> bool,
) -> Vec<ValidationError> {
    let mut errors = exposed_secrets(scenario);

    let versions = if scenario.versions.is_empty() {
        vec![scenario]
    } else {
        scenario.versions.iter().map(|version| &version.scenario).collect()
    };
    for version in versions {
        for wanted in version.strategies.iter().chain(&version.workloads) {
            check_options(wanted, version, environment, is_skipped, &mut errors);
        }
    }
    errors
}

/// An error for each literal secret that a driver or an application would be given.
fn exposed_secrets(scenario: &Scenario) -> Vec<ValidationError> {
    let found = Findings::of(&scenario.source.text).unwrap_or_default();
    let mut errors = Vec::new();
    for (place, secret) in &found.secrets {
        if !secret.for_driver {
            continue;
        }

        let (reader, remedy) = if secret.for_application {
            (
                "an application",
                "write \"${VARIABLE}\" in `env` or in a request, or put it in the `users` file",
            )
        } else {
            (
                "a driver",
                "write env: { NAME: \"${VARIABLE}\" } beside command, and read NAME in the driver",
            )
        };
        let problem = format!(
            "this looks like a secret, and what {reader} is given is saved with the results"
        );
        let remedy = format!("{remedy}; if it is no secret, rename it");
        errors.push(ValidationError::at(*place, problem).remedy(remedy));
    }
    errors
}

/// Checks the variables and the configuration file that `wanted`, a strategy or workload of
/// `version`, refers to.
fn check_options(
    wanted: &Wanted,
    version: &Scenario,
    environment: Environment<'_>,
    is_skipped: fn(&str) -> bool,
    errors: &mut Vec<ValidationError>,
) {
    let option = |name| wanted.options.as_ref()?.get(name).filter(|it| !it.is_empty());
    for node in ["requests", "login", "update", "database"].into_iter().filter_map(option) {
        check_references(node, environment, errors);
    }

    match (wanted.name, option("env").or_else(|| option("headers")), option("config")) {
        (
            "external" | "app" | "http-sale" | "http-rate-limit" | "http-cache" | "http-invariant",
            Some(Node { shape: Shape::Map(pairs), .. }),
            _,
        ) => {
            for node in pairs.iter().map(|pair| &pair.value) {
                if let Shape::Scalar(value) = &node.shape {
                    expand(&value.text, node.place, environment, errors);
                }
            }
        }
        ("java-redisson", _, Some(Node { shape: Shape::Scalar(path), place }))
            if !is_skipped(&path.text) =>
        {
            let kind = wanted.home.as_ref().map_or(BackendKind::Redis, |home| home.value);
            let checked = settings(&path.text, environment)
                .and_then(|settings| settings.fit(kind, &version.backends));
            if let Err(problem) = checked {
                errors.push(
                    ValidationError::at(*place, problem.located(&path.text)).remedy(problem.remedy),
                );
            }
        }
        _ => {}
    }
}

/// Reports each `${NAME}` in and below `node` that is not set. The path and the body of a request
/// are skipped, because an unset variable is sent as text there.
fn check_references(node: &Node, environment: Environment<'_>, errors: &mut Vec<ValidationError>) {
    match &node.shape {
        Shape::Scalar(scalar) => {
            let names =
                scalar.text.split("${").skip(1).filter_map(|rest| Some(rest.split_once('}')?.0));
            for name in names.filter(|name| !name.is_empty() && secrets::is_variable_name(name)) {
                expand(&format!("${{{name}}}"), node.place, environment, errors);
            }
        }
        Shape::List(items) => {
            for item in items {
                check_references(item, environment, errors);
            }
        }
        Shape::Map(pairs) => {
            // A named request may be called `form` too, and has a `request` of its own then.
            let is_request = pairs
                .iter()
                .any(|pair| pair.key == "request" && matches!(pair.value.shape, Shape::Scalar(_)));
            let is_text = |key: &str| is_request && ["request", "json", "form"].contains(&key);
            for pair in pairs.iter().filter(|pair| !is_text(&pair.key)) {
                check_references(&pair.value, environment, errors);
            }
        }
    }
}

/// Reads a driver's configuration file, in any encoding that a scenario may have.
fn config(path: &str) -> Result<String, Problem> {
    let bytes =
        regular_file::read(Path::new(path), yaml::MAX_BYTES as u64 + 1).map_err(|error| {
            let remedy = if base::is_pending(path) {
                "pass --base COMMIT to `lockbench run`, which checks that commit out in ./base"
            } else {
                "give the path of a Redisson or Spring file, relative to the current directory"
            };
            Problem::of_file(format!("could not read the file: {error:#}"), remedy)
        })?;
    if bytes.len() > yaml::MAX_BYTES {
        let message = format!("the file is longer than {} KiB", yaml::MAX_BYTES / 1024);
        return Err(Problem::of_file(message, "save the Redisson settings as a file of their own"));
    }

    let text = characters::decode(&bytes)
        .map_err(|error| Problem::of_file(error.message, error.remedy.unwrap_or_default()))?;
    Ok(text.trim_start_matches('\u{feff}').to_owned())
}

fn settings(path: &str, environment: Environment<'_>) -> Result<Settings, Problem> {
    Settings::read(path, &config(path)?, environment)
}

/// The text of the configuration file at `path`, if it certainly has no secret.
pub(crate) fn public_config(path: &str) -> Option<String> {
    let text = config(path).ok().filter(|text| !is_properties(path, text))?;
    let is_public = Findings::of(&text).is_some() && secrets::in_config(&text).is_empty();
    is_public.then(|| secrets::removed(&text))
}

/// Reads the files of the drivers of `plan`, and expands their variables.
pub(crate) fn inputs(plan: &Plan, environment: Environment<'_>) -> Result<DriverInputs> {
    let mut inputs = DriverInputs::default();
    let used_values = RefCell::new(Vec::new());
    let recorded =
        |name: &str| environment(name).inspect(|it| used_values.borrow_mut().push(it.clone()));

    for cell in plan.resolved() {
        for written in expandable_values(&cell, environment) {
            let value = expanded(&written, &recorded)?;
            inputs.values.insert(written, value);
        }

        if let Some(path) = cell.strategy.driver().and_then(|driver| driver.config.clone())
            && !inputs.configs.contains_key(&path)
        {
            let Settings { text, .. } = settings(&path, environment)
                .map_err(|problem| anyhow!("{}; {}", problem.located(&path), problem.remedy))?;
            inputs.secrets.extend(secrets::in_config(&text));
            inputs.configs.insert(path, text);
        }
    }

    // The value of any variable may be a secret, and so may the cookies or the password in it.
    let cookie_headers = cookie_headers(plan, &inputs);
    for value in used_values.take() {
        if cookie_headers.iter().any(|header| header.contains(&value)) {
            inputs.secrets.extend(secrets_in_cookies(&value));
        }
        inputs.secrets.extend(ServerAddress::new(&value).secrets());
        inputs.secrets.push(value);
    }
    inputs.secrets.sort();
    inputs.secrets.dedup();
    Ok(inputs)
}

/// The values that may contain variables in the driver, the application and the requests of `cell`,
/// as they are written.
fn expandable_values(cell: &ResolvedCell, environment: Environment<'_>) -> Vec<String> {
    let mut values = Vec::new();
    if let Some(driver) = cell.strategy.driver() {
        values.extend(driver.env.values().cloned());
    }

    if let Some((application, workload)) = cell.application() {
        let unset = workload.environment_names().filter(|name| environment(name).is_none());
        let sent_as_text = unset.map(|name| format!("${{{name}}}")).collect_vec();
        values.extend(application.expandable().cloned());
        values.extend(workload.expandable().filter(|written| !sent_as_text.contains(written)));
    }
    values
}

/// `written` with its variables expanded. The error joins all problems and their remedies.
fn expanded(written: &str, environment: Environment<'_>) -> Result<String> {
    let mut errors = Vec::new();
    expand(written, Place::default(), environment, &mut errors).ok_or_else(|| {
        let mut parts =
            errors.iter().flat_map(|error| [&error.message].into_iter().chain(&error.remedy));
        anyhow!(parts.join("; "))
    })
}

/// The `Cookie` headers of the requests of `plan`, with their variables expanded.
fn cookie_headers(plan: &Plan, inputs: &DriverInputs) -> Vec<String> {
    let mut headers = Vec::new();
    for cell in plan.resolved() {
        let Some((_, workload)) = cell.application() else { continue };
        headers.extend(
            workload.cookie_headers().filter_map(|written| inputs.values.get(written)).cloned(),
        );
    }
    headers
}
