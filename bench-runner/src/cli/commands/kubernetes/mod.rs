//! `lockbench kubernetes`: validates a scenario as the pod that runs it will, and prints the
//! manifests.

mod manifests;

use std::cell::RefCell;
use std::collections::BTreeSet;

use anyhow::{Result, bail};
use clap::CommandFactory;
use itertools::Itertools;
use strategies::net::tls;
use system::exit::Exit;
use system::failure::Misuse;
use system::terminal;

use self::manifests::Manifests;
use crate::cli::arguments::{Arguments, KubernetesArgs};
use crate::cli::usage::read_to_run;
use crate::planning::drivers;
use crate::run::distribute::distribute;
use crate::run::limits::respect_ceilings;
use crate::scenario::syntax::secrets::{self, Findings};

/// The bytes that Kubernetes allows in the values of a `ConfigMap`.
const CONFIG_MAP_MAX: usize = 1 << 20;

pub(crate) fn run(args: &KubernetesArgs) -> Result<Exit> {
    let variables = RefCell::new(BTreeSet::new());
    let environment = |name: &str| {
        if !secrets::is_variable_name(name) {
            return None;
        }
        variables.borrow_mut().insert(name.to_owned());
        std::env::var(name).ok().or_else(|| placeholder(name))
    };
    let (mut plan, source) = read_to_run(&args.scenario, &environment, None, false)?;

    let reject = |problem: &str| Misuse(format!("{}: {problem}", source.file));
    let scenario = secrets::removed(&source.text);
    let addresses = plan.addresses();
    if let Some(place) = Findings::of(&source.text).and_then(|it| it.secrets.into_keys().next()) {
        bail!(reject(&format!(
            "line {} contains credentials, which a ConfigMap would expose; write `username: USER` and `password: ${{NAME}}` beside the address, and the pod reads NAME from a Secret",
            source.line_and_column(place.start).0
        )));
    }
    if let Some(address) = addresses.iter().find(|it| it.is_local()) {
        bail!(reject(&format!("pods cannot reach {address}; give the address of a Service")));
    }

    distribute(&mut plan, args.hosts)?;
    if let Some(what) = plan.executes()
        && !args.allow_exec
    {
        bail!(reject(&format!("{what}; pass --allow-exec if you trust this scenario")));
    }
    if !args.capacity {
        respect_ceilings(&plan, &source)?;
    } else if plan.slo_response.is_none() {
        bail!(reject("--capacity needs an SLO; add a line such as `slo: { response: 100ms }`"));
    }

    // TLS files and configurations with secrets go into a Secret, the others into the ConfigMap.
    let files = addresses
        .iter()
        .cartesian_product(tls::FILES)
        .filter_map(|(address, option)| address.option(option));
    let mut files = files.filter(|it| it != "system").unique().collect_vec();
    let mut configs = Vec::new();
    for path in drivers::inputs(&plan, &environment)?.configs.into_keys() {
        match drivers::public_config(&path) {
            Some(text) => configs.push((path, text)),
            None => files.push(path),
        }
    }

    let recordings: Vec<_> =
        plan.readings().iter().map(|reading| reading.recording.to_base64()).try_collect()?;
    let texts = configs.iter().map(|(_, text)| text).chain([&scenario]).map(String::len);
    let decoded = recordings.iter().map(|base64| base64.len() / 4 * 3);
    if texts.chain(decoded).sum::<usize>() > CONFIG_MAP_MAX {
        bail!(reject(
            "the replayed rows do not fit into a ConfigMap; select fewer, as with `hardest: 60s`"
        ));
    }

    let variables = variables.take();
    let manifests =
        Manifests { args, plan: &plan, scenario, variables, files, configs, recordings };
    if let Err(error) = Arguments::command().try_get_matches_from(manifests.controller_command()) {
        bail!(Misuse(format!(
            "the flags after `--` are invalid: {}",
            error.to_string().lines().next().unwrap_or_default().trim_start_matches("error: ")
        )));
    }

    terminal::print(&manifests.yaml()?)?;
    Ok(Exit::Pass)
}

/// The stand-in for the unset variable `name`, which may be set only in the cluster. It is valid as
/// an address, a password or a port.
fn placeholder(name: &str) -> Option<String> {
    if name.contains("PROFILES") {
        // A placeholder would select no Spring profile, so the default applies.
        None
    } else if name.ends_with("PORT") {
        Some("1".to_owned())
    } else {
        Some(format!("{name}.invalid"))
    }
}
