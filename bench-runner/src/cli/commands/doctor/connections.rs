//! `lockbench doctor SCENARIO`: checks that every server of the scenario is usable, without sending
//! load.

use std::collections::BTreeMap;
use std::path::Path;

use agents::ceilings;
use anyhow::{Context, Result};
use applications::preflight;
use itertools::Itertools;
use plan::Plan;
use servers::backends::catalog;
use servers::backends::provider::{Provision, Setup};
use servers::supervisor::client::SupervisorLink;
use system::exit::Exit;
use system::language::lang;
use system::terminal::print;
use text::message::text;
use tokio::runtime::Builder;

use crate::cli::commands::doctor::{State, line};
use crate::cli::usage::{address_notes, check_statements, read};
use crate::run::distribute::distribute;
use crate::run::limits::{most_connections, respect_ceilings};
use crate::scenario::syntax::diagnostic::printable;

pub(crate) fn run(path: &Path, hosts: Option<u32>) -> Result<Exit> {
    let (mut plan, source) = read(path)?;
    if let Some(hosts) = hosts {
        distribute(&mut plan, hosts)?;
    }
    respect_ceilings(&plan, &source)?;
    check_statements(&plan, &source)?;

    let notes =
        [address_notes(&plan), crate::planning::base::warnings(&plan), preflight::warnings(&plan)];
    for note in notes.concat() {
        print(&line(State::Warning, &printable(&lang().show(&note))))?;
    }

    let runtime = Builder::new_current_thread().enable_all().build()?;
    let mut usable = true;
    if let Err(error) = preflight::check_isolation(&plan) {
        usable = false;
        print(&line(State::Failed, &printable(&lang().show(&error.to_string()))))?;
    }
    for (variant, part) in ceilings::metered(&plan)?.parts() {
        usable &= runtime.block_on(check(&variant, &part))?;
    }
    Ok(if usable { Exit::Pass } else { Exit::Environment })
}

/// Prints a line for each server, and returns whether all are usable.
async fn check(variant: &str, plan: &Plan) -> Result<bool> {
    let report = |state, text: &str| {
        print(&line(state, &format!("{variant}{}", printable(&lang().show(text)))))
    };

    let program = std::env::current_exe()?;
    let logs = tempfile::tempdir()?;
    let prefix = format!("{}:doctor-{}", plan.prefix, strategies::clock::Moment::now().0);
    let setup = Setup {
        plan,
        program: &program,
        logs: logs.path(),
        prefix: &prefix,
        connections: most_connections(plan),
        stays_cold: false,
    };

    let mut supervisor = SupervisorLink::start(&program).await?;
    let mut usable = true;
    for (kind, spec) in plan.backends.specs() {
        if plan.backends.custom.contains_key(&kind) {
            report(State::Skipped, &text!("doctor-custom-server", name = kind.name()))?;
            continue;
        }

        let cx = Provision {
            setup,
            supervisor: &mut supervisor,
            clocks: &BTreeMap::new(),
            pids: &mut BTreeMap::new(),
            peers: None,
        };
        match catalog::provider(kind).context("not in this build")?.open(&spec, cx).await {
            Ok(backend) => {
                for (name, info) in backend.infos() {
                    let place = match info.address {
                        Some(it) => format!("{} {it}", lang().pick("at", "位于")),
                        None => lang().pick("(managed)", "(托管)").to_owned(),
                    };
                    let details = [info.product, info.version, Some(place)];
                    report(
                        State::Good,
                        &format!("{name}: {}", details.iter().flatten().join(" ")),
                    )?;
                    for warning in &info.warnings {
                        report(State::Warning, warning)?;
                    }
                }
            }
            Err(failure) => {
                usable = false;
                report(State::Failed, &failure.to_string())?;
            }
        }
    }

    if usable && let Err(error) = preflight::check_accounts(plan).await {
        usable = false;
        let refusal = error.to_string();
        let mut lines = refusal.lines();
        report(State::Failed, lines.next().unwrap_or_default())?;
        for line in lines {
            print(&format!("  {}\n", printable(&lang().show(line))))?;
        }
    }

    supervisor.end().await;
    Ok(usable)
}
