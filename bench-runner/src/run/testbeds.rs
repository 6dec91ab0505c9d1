//! The testbeds (sets of running servers) of a run: one for each distinct `backends` setting among
//! its variants. All stay up for the whole run, so that their trials can interleave.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Context as _;
use results::internal::extension::RunSettings;

use crate::application::files::Files;
use crate::application::schema::loaded::LOADED_FILE;
use crate::audit::runner::CONNECTIONS;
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

/// The testbeds of a run. The first has the servers of the scenario itself; variants that change
/// `backends` add the others.
pub(super) struct Testbeds(Vec<Servers>);

/// One testbed, with the part of the plan that runs on it.
pub(super) struct Servers {
    /// The prefix of its server names and warnings in the results, and the name of its log folder.
    prefix: String,
    plan: Plan,
    pub(super) testbed: Testbed,
    /// The process ids of its servers at the time of the warm-up, by name. A different id later
    /// shows that a server was restarted.
    pub(super) processes: BTreeMap<String, u32>,
}

impl Testbeds {
    /// Starts all testbeds. `logs` is the folder for their logs, within `directory`.
    pub(super) async fn start(
        whole: &Plan,
        program: &Path,
        directory: &RunDirectory,
        logs: &str,
    ) -> Result<Self, Failure> {
        let for_checks = if RunSettings::is_audit(&whole.effective) { CONNECTIONS } else { 0 };
        let connections = limits::most_connections(&widest(whole)).max(for_checks);
        tracing::info!(directory = %directory.path().display(), "starting the servers of the run");
        let inputs = inputs(whole, &|name| std::env::var(name).ok())?;

        // Starting a testbed runs its preflight, which writes a test key.
        let marker = directory.path().join(cleanup::PREFLIGHT);
        footprint::mark(&marker)?;
        let mut testbeds = Vec::new();
        for (prefix, plan) in whole.parts() {
            let plan = plan.narrowed();
            let logs = directory.path().join(logs).join(&prefix);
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
            testbed.applications.files = Files::read(&plan)?;
            testbed.applications.schemas.file = Some(directory.path().join(LOADED_FILE));
            testbeds.push(Servers { prefix, plan, processes: testbed.pids().clone(), testbed });
        }
        footprint::unmark(&marker)?;
        Ok(Self(testbeds))
    }

    pub(super) fn first(&self) -> &Testbed {
        &self.0[0].testbed
    }

    /// Warms up the servers of all testbeds, and records the outcome in `environment`. Also adds
    /// the servers of the additional testbeds to it.
    pub(super) async fn warm(&mut self, display: &mut Display, environment: &mut Environment) {
        let Some((first, others)) = self.0.split_first_mut() else { return };
        environment.server_warmup = warmup::warm(&mut first.testbed, &first.plan, display).await;
        environment
            .warnings
            .extend(environment.server_warmup.iter().filter_map(|(kind, it)| it.warning(*kind)));

        for Servers { prefix, plan, testbed, .. } in others {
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

    /// The servers on which `cell` runs.
    pub(super) fn of(&mut self, cell: &Cell) -> &mut Servers {
        let is_own =
            |servers: &Servers| servers.plan.cells.iter().any(|own| own.head.id == cell.head.id);
        let index = self.0.iter().rposition(is_own).unwrap_or(0);
        &mut self.0[index]
    }

    /// Stops all testbeds. Returns warnings about other clients that used their servers.
    pub(super) async fn end(self) -> Vec<String> {
        let mut warnings = Vec::new();
        for Servers { mut testbed, .. } in self.0 {
            warnings.extend(testbed.company().await);
            testbed.end().await;
        }
        warnings
    }
}
