//! The testbeds (sets of running servers) of a run: one for each distinct `backends` setting among
//! its variants. All stay up for the whole run, so that their trials can interleave.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Context as _;

use crate::backends::provider::Setup;
use crate::failure::Failure;
use crate::plan::{Cell, Plan};
use crate::planning::drivers::inputs;
use crate::run::capacity::plan::widest;
use crate::run::environment::Environment;
use crate::run::{cleanup, limits, warmup};
use crate::store::run_directory::RunDirectory;
use crate::testbed::Testbed;
use crate::trial::footprint;
use crate::trial::progress::Display;

/// The testbeds besides the first.
pub(super) struct Testbeds(Vec<Extra>);

pub(super) struct Extra {
    prefix: String,
    plan: Plan,
    pub(super) testbed: Testbed,
    /// The server processes that were warmed.
    pub(super) processes: BTreeMap<String, u32>,
}

impl Testbeds {
    /// Starts all testbeds, and returns the first separately.
    pub(super) async fn start(
        whole: &Plan,
        program: &Path,
        directory: &RunDirectory,
    ) -> Result<(Testbed, Self), Failure> {
        let (mut all, connections) = (Vec::new(), limits::most_connections(&widest(whole)));
        let inputs = inputs(whole, &|name| std::env::var(name).ok())?;
        let marker = directory.path().join(cleanup::PREFLIGHT);
        footprint::mark(&marker)?;
        for (prefix, plan) in whole.parts() {
            let logs = directory.path().join("logs").join(&prefix);
            std::fs::create_dir_all(&logs)
                .with_context(|| format!("could not create {}", logs.display()))?;
            let mut testbed = Testbed::start(Setup {
                plan: &plan,
                program,
                logs: &logs,
                prefix: &directory.journal().prefix,
                connections,
            })
            .await?;
            testbed.drivers.inputs = inputs.clone();
            all.push(Extra { prefix, plan, processes: testbed.pids().clone(), testbed });
        }
        footprint::unmark(&marker)?;
        Ok((all.remove(0).testbed, Self(all)))
    }

    /// Warms up the servers of all testbeds, and records the outcome in `environment`. Also adds
    /// the servers of the additional testbeds to it.
    pub(super) async fn warm(
        &mut self,
        first: &mut Testbed,
        whole: &Plan,
        display: &mut Display,
        environment: &mut Environment,
    ) {
        environment.server_warmup = warmup::warm(first, &whole.parts()[0].1, display).await;
        environment
            .warnings
            .extend(environment.server_warmup.iter().filter_map(|(kind, it)| it.warning(*kind)));
        for Extra { prefix, plan, testbed, .. } in &mut self.0 {
            let warmed = warmup::warm(testbed, plan, display).await;
            let mut warnings: Vec<_> =
                warmed.iter().filter_map(|(kind, it)| it.warning(*kind)).collect();
            for (name, info) in testbed.server_infos() {
                warnings.extend(info.warnings.clone());
                environment.servers.insert(format!("{prefix}{name}"), info);
            }
            environment
                .warnings
                .extend(warnings.iter().map(|warning| format!("{prefix}{warning}")));
        }
    }

    /// The testbed of `cell`; `None` if it uses the first testbed.
    pub(super) fn of(&mut self, cell: &Cell) -> Option<&mut Extra> {
        self.0.iter_mut().find(|it| Some(&it.plan.backends) == cell.backends.as_ref())
    }

    pub(super) async fn end(self) {
        for extra in self.0 {
            extra.testbed.end().await;
        }
    }
}
