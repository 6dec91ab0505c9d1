//! The testbeds (sets of running servers) of a run: one for each distinct `backends` setting among
//! its variants, and one for each variant of an application on managed servers. All stay up for the
//! whole run, so that their trials can interleave.
//!
//! In a choice, each candidate has testbeds of its own, and only one of them runs at a time.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use agents::drivers::inputs::DriverInputs;
use anyhow::{Context as _, anyhow};
use applications::files::Files;
use applications::schema::loaded::LOADED_FILE;
use itertools::Itertools as _;
use plan::{Cell, Plan};
use servers::backends::provider::Setup;
use servers::backends::server_info::ServerInfo;
use servers::network::links::NetworkFacts;
use strategies::strategy::ServerAddress;
use system::failure::Failure;
use text::message::{Message, text};
use trials::store::run_directory::RunDirectory;
use trials::testbed::Testbed;
use trials::trial::footprint;
use trials::trial::progress::Display;

use crate::planning::drivers::inputs;
use crate::run::capacity::plan::widest;
use crate::run::environment::Environment;
use crate::run::{cleanup, limits, warmup};

/// The testbeds of a run.
pub(super) struct Testbeds {
    /// The first has the servers of the scenario itself; variants that change `backends` add the
    /// others.
    running: Vec<Servers>,
    /// The testbeds of a choice, which start when their trials are due.
    on_demand: Vec<Surveyed>,
    starter: Starter,
}

/// One testbed, with the part of the plan that runs on it.
pub(super) struct Servers {
    /// The prefix of its server names and warnings in the results, and the name of its log folder.
    prefix: String,
    plan: Plan,
    pub(super) testbed: Testbed,
    /// The process ids of its servers at the time of the warm-up, by name. A different id later
    /// shows that a server was restarted.
    pub(super) processes: BTreeMap<String, u32>,
    is_warm: bool,
    /// Whether it was started for a remedy, and ends with its experiment.
    is_guest: bool,
}

/// A testbed that was started once, to describe its servers and to find a missing one early.
struct Surveyed {
    prefix: String,
    plan: Plan,
    servers: BTreeMap<String, ServerInfo>,
    networks: Vec<NetworkFacts>,
    /// Empty if an earlier testbed has the same servers.
    limited_in_memory: Vec<ServerAddress>,
}

/// What all testbeds of a run are started with.
struct Starter {
    program: PathBuf,
    /// The folder for their logs.
    logs: PathBuf,
    connections: u64,
    inputs: DriverInputs,
}

impl Starter {
    async fn start(
        &self,
        prefix: String,
        plan: Plan,
        directory: &RunDirectory,
    ) -> Result<Servers, Failure> {
        let logs = self.logs.join(&prefix);
        std::fs::create_dir_all(&logs)
            .with_context(|| format!("could not create {}", logs.display()))?;

        // Starting a testbed runs its preflight, which writes a test key.
        let marker = directory.path().join(cleanup::PREFLIGHT);
        footprint::mark(&marker)?;
        let mut testbed = Testbed::start(Setup {
            plan: &plan,
            program: &self.program,
            logs: &logs,
            prefix: &directory.journal().prefix,
            connections: self.connections,
        })
        .await?;
        footprint::unmark(&marker)?;

        testbed.drivers.inputs = self.inputs.clone();
        testbed.applications.files = Files::read(&plan)?;
        testbed.applications.schemas.file = Some(directory.path().join(LOADED_FILE));
        Ok(Servers {
            prefix,
            plan,
            processes: testbed.pids().clone(),
            testbed,
            is_warm: false,
            is_guest: false,
        })
    }

    /// Starts and stops the servers of `plan`, unless one of the `known` testbeds has the same.
    async fn survey(
        &self,
        prefix: String,
        plan: Plan,
        known: &[Surveyed],
        directory: &RunDirectory,
    ) -> Result<Surveyed, Failure> {
        let is_alike = |it: &&Surveyed| {
            it.plan.backends == plan.backends && it.plan.networks() == plan.networks()
        };
        if let Some(Surveyed { servers, networks, .. }) = known.iter().find(is_alike) {
            return Ok(Surveyed {
                prefix,
                plan,
                servers: servers.clone(),
                networks: networks.clone(),
                limited_in_memory: Vec::new(),
            });
        }

        let Servers { prefix, plan, testbed, .. } = self.start(prefix, plan, directory).await?;
        let surveyed = Surveyed {
            prefix,
            plan,
            servers: testbed.server_infos(),
            networks: testbed.networks(),
            limited_in_memory: testbed.limited_in_memory(),
        };
        testbed.end().await;
        Ok(surveyed)
    }
}

impl Servers {
    /// Warms up its servers, unless that was done. Returns the warnings about cold ones.
    pub(super) async fn warm(&mut self, display: &mut Display) -> Vec<Message> {
        if std::mem::replace(&mut self.is_warm, true) {
            return Vec::new();
        }

        let warmed = warmup::warm(&mut self.testbed, &self.plan, display).await;
        let warnings = warmed.iter().filter_map(|(kind, it)| it.warning(*kind));
        warnings.map(|warning| prefixed(&self.prefix, &warning)).collect()
    }
}

fn has_cell(plan: &Plan, cell: &Cell) -> bool {
    plan.cells.iter().any(|own| own.head.id == cell.head.id)
}

fn prefixed(prefix: &str, warning: &Message) -> Message {
    if prefix.is_empty() { warning.clone() } else { format!("{prefix}{warning}").into() }
}

/// Adds `servers` and their warnings to `environment`, with `prefix` before each.
fn describe(prefix: &str, servers: BTreeMap<String, ServerInfo>, environment: &mut Environment) {
    for (name, info) in servers {
        environment.warnings.extend(info.warnings.iter().map(|it| prefixed(prefix, it)));
        environment.servers.insert(format!("{prefix}{name}"), info);
    }
}

impl Testbeds {
    /// Starts all testbeds. `logs` is the folder for their logs, within `directory`.
    pub(super) async fn start(
        whole: &Plan,
        program: &Path,
        directory: &RunDirectory,
        logs: &str,
    ) -> Result<Self, Failure> {
        let for_checks = limits::connections_of_checks(whole);
        tracing::info!(directory = %directory.path().display(), "starting the servers of the run");
        let starter = Starter {
            program: program.to_owned(),
            logs: directory.path().join(logs),
            connections: limits::most_connections(&widest(whole)).max(for_checks),
            inputs: inputs(whole, &|name| std::env::var(name).ok())?,
        };

        let mut running = Vec::new();
        let mut on_demand = Vec::new();
        for (prefix, plan) in whole.parts() {
            if running.is_empty() || !whole.is_choice() {
                running.push(Box::pin(starter.start(prefix, plan.narrowed(), directory)).await?);
            } else {
                let surveyed = starter.survey(prefix, plan, &on_demand, directory);
                on_demand.push(Box::pin(surveyed).await?);
            }
        }
        Ok(Self { running, on_demand, starter })
    }

    pub(super) fn first(&self) -> &Testbed {
        &self.running[0].testbed
    }

    /// The external deployments whose memory the run must not use up.
    pub(super) fn limited_in_memory(&self) -> Vec<ServerAddress> {
        let running = self.running.iter().flat_map(|it| it.testbed.limited_in_memory());
        let on_demand = self.on_demand.iter().flat_map(|it| it.limited_in_memory.clone());
        running.chain(on_demand).unique_by(ToString::to_string).collect()
    }

    /// Warms up the servers of all running testbeds, and records the outcome in `environment`. Also
    /// adds the servers of the additional testbeds to it.
    pub(super) async fn warm(&mut self, display: &mut Display, environment: &mut Environment) {
        let Some((first, others)) = self.running.split_first_mut() else { return };
        first.is_warm = true;
        environment.server_warmup = warmup::warm(&mut first.testbed, &first.plan, display).await;
        environment
            .warnings
            .extend(environment.server_warmup.iter().filter_map(|(kind, it)| it.warning(*kind)));

        for servers in others {
            environment.warnings.extend(servers.warm(display).await);
            describe(&servers.prefix, servers.testbed.server_infos(), environment);
        }

        for Surveyed { prefix, servers, networks, .. } in &self.on_demand {
            describe(prefix, servers.clone(), environment);
            if environment.networks.is_empty() {
                environment.warnings.extend(networks.iter().flat_map(NetworkFacts::warnings));
                environment.networks.clone_from(networks);
            }
        }
    }

    /// If the testbed of `cell` runs on demand and is down, starts it in place of the running one.
    /// Returns the warnings of [`Self::end`].
    pub(super) async fn switch_to(
        &mut self,
        cell: &Cell,
        directory: &RunDirectory,
    ) -> Result<Vec<Message>, Failure> {
        let is_up = self.running.iter().any(|servers| has_cell(&servers.plan, cell));
        let wanted = self.on_demand.iter().find(|it| !is_up && has_cell(&it.plan, cell));
        let Some(Surveyed { prefix, plan, .. }) = wanted else { return Ok(Vec::new()) };

        let warnings = end_all(std::mem::take(&mut self.running)).await;
        let servers = Box::pin(self.starter.start(prefix.clone(), plan.clone(), directory)).await?;
        self.running.push(servers);
        Ok(warnings)
    }

    /// Makes room for `cell` of an `experiment`: on the servers of its unchanged cell if those have what
    /// it needs, and otherwise on its own.
    pub(super) async fn host(
        &mut self,
        experiment: &Plan,
        cell: &Cell,
        directory: &RunDirectory,
    ) -> Result<(), Failure> {
        if self.running.iter().any(|servers| has_cell(&servers.plan, cell)) {
            return Ok(());
        }

        let resolved = cell.resolve()?;
        let mut backends = experiment.backends_of(cell).clone();
        backends.retain(|kind| resolved.uses(kind));
        let usual = &mut self.of(&experiment.cells[0]).plan;
        if backends.specs().all(|(kind, spec)| usual.backends.spec(kind) == Some(spec))
            && cell.network.is_none_or(|network| usual.networks().contains(&network))
        {
            usual.cells.push(cell.clone());
            return Ok(());
        }

        // A second testbed has connections of its own, which no ceiling has counted.
        let has_ceiling =
            backends.specs().any(|(_, it)| it.external().iter().any(|it| it.ceiling.is_some()));
        if has_ceiling || experiment.hosts().is_some() {
            return Err(Failure::usage(anyhow!(text!("remedy-needs-servers"))));
        }

        let prefix = format!("{}/", cell.head.swept.as_deref().unwrap_or_default());
        let plan = Plan { cells: vec![cell.clone()], backends, ..experiment.clone() };
        let servers = Box::pin(self.starter.start(prefix, plan, directory)).await?;
        self.running.push(Servers { is_guest: true, ..servers });
        Ok(())
    }

    /// Stops the testbeds that were started for remedies.
    pub(super) async fn dismiss_guests(&mut self) {
        for guest in self.running.extract_if(.., |servers| servers.is_guest).collect::<Vec<_>>() {
            guest.testbed.end().await;
        }
    }

    /// The servers on which `cell` runs.
    pub(super) fn of(&mut self, cell: &Cell) -> &mut Servers {
        let index = self.running.iter().rposition(|servers| has_cell(&servers.plan, cell));
        &mut self.running[index.unwrap_or(0)]
    }

    /// Stops all testbeds. Returns warnings about other clients that used their servers.
    pub(super) async fn end(self) -> Vec<Message> {
        end_all(self.running).await
    }
}

async fn end_all(running: Vec<Servers>) -> Vec<Message> {
    let mut warnings = Vec::new();
    for Servers { mut testbed, .. } in running {
        warnings.extend(testbed.company().await);
        testbed.end().await;
    }
    warnings
}
