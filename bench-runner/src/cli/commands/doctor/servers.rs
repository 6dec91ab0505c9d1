//! `lockbench doctor SCENARIO`: checks that every server of the scenario is usable, without sending
//! load.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result};
use itertools::Itertools;
use tokio::runtime::Builder;

use crate::backends::catalog;
use crate::backends::provider::{Provision, Setup};
use crate::ceilings;
use crate::cli::usage::read;
use crate::exit::Exit;
use crate::os::terminal::print;
use crate::plan::Plan;
use crate::run::distribute::distribute;
use crate::run::limits::{most_connections, respect_ceilings};
use crate::scenario::syntax::diagnostic::printable;
use crate::supervisor::client::SupervisorLink;

pub(crate) fn run(path: &Path, hosts: Option<u32>) -> Result<Exit> {
    let (mut plan, source) = read(path)?;
    if let Some(hosts) = hosts {
        distribute(&mut plan, hosts)?;
    }
    respect_ceilings(&plan, &source)?;
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let mut usable = true;
    for (variant, part) in ceilings::metered(&plan)?.parts() {
        usable &= runtime.block_on(check(&variant, &part))?;
    }
    Ok(if usable { Exit::Pass } else { Exit::Environment })
}

/// Prints a line for each server, and returns whether all are usable.
async fn check(variant: &str, plan: &Plan) -> Result<bool> {
    let line = |mark: &str, text: &str| print(&format!("{mark:7}  {variant}{}\n", printable(text)));
    let (program, logs) = (std::env::current_exe()?, tempfile::tempdir()?);
    let prefix = format!("{}:doctor-{}", plan.prefix, strategies::clock::Moment::now().0);
    let setup = Setup {
        plan,
        program: &program,
        logs: logs.path(),
        prefix: &prefix,
        connections: most_connections(plan),
    };
    let (mut supervisor, mut usable) = (SupervisorLink::start(&program).await?, true);
    for (kind, spec) in plan.backends.specs() {
        if plan.backends.custom.contains_key(&kind) {
            line(
                "skipped",
                &format!(
                    "{}: only a run with --allow-exec uses its `binary` or `config`",
                    kind.backend_name()
                ),
            )?;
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
                    let place = info
                        .address
                        .map_or_else(|| "(managed)".to_owned(), |it| format!("at {it}"));
                    line(
                        "ok",
                        &format!(
                            "{name}: {}",
                            [info.product, info.version, Some(place)].iter().flatten().join(" ")
                        ),
                    )?;
                    info.warnings.iter().try_for_each(|it| line("warning", it))?;
                }
            }
            Err(failure) => {
                usable = false;
                line("failed", &failure.to_string())?;
            }
        }
    }
    supervisor.end().await;
    Ok(usable)
}
