//! One testbed of a run: how it is started, warmed up and stopped.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use agents::drivers::inputs::DriverInputs;
use anyhow::Context as _;
use applications::files::Files;
use applications::schema::loaded::LOADED_FILE;
use plan::Plan;
use servers::backends::provider::Setup;
use strategies::strategy::BackendKind;
use system::failure::Failure;
use text::message::Message;
use trials::store::run_directory::RunDirectory;
use trials::testbed::Testbed;
use trials::trial::footprint;
use trials::trial::progress::Display;

use crate::run::cleanup;
use crate::run::warmup::{self, Warmup};

/// The warm-up of JVMs without their optimising compiler. The other compiler is done by then.
const COLD_WARMUP: Duration = Duration::from_secs(4);

/// What all testbeds of a run are started with.
pub(super) struct Starter {
    pub(super) program: PathBuf,
    /// The folder for their logs.
    pub(super) logs: PathBuf,
    pub(super) connections: u64,
    pub(super) inputs: DriverInputs,
}

/// A testbed that is not running.
pub(in crate::run) struct Blueprint {
    pub(super) starter: Rc<Starter>,
    /// The index of the part of the plan that runs on it.
    pub(super) part: usize,
    /// That part, with the backends to start.
    pub(super) plan: Plan,
    /// The prefix of its server names and warnings in the results, and the name of its log folder.
    pub(super) prefix: String,
    /// Whether it only adds a lane to the first testbed of its part.
    pub(super) is_copy: bool,
}

/// A running testbed.
pub(in crate::run) struct Servers {
    pub(super) blueprint: Blueprint,
    pub(in crate::run) testbed: Testbed,
    /// The process ids of its servers at the time of the warm-up, by name. A different id later
    /// shows that a server was restarted.
    pub(in crate::run) processes: BTreeMap<String, u32>,
    is_warm: bool,
}

impl Blueprint {
    pub(in crate::run) async fn start(self, directory: &RunDirectory) -> Result<Servers, Failure> {
        let Self { starter, plan, prefix, .. } = &self;
        let logs = starter.logs.join(prefix);
        std::fs::create_dir_all(&logs)
            .with_context(|| format!("could not create {}", logs.display()))?;

        // Starting a testbed runs its preflight, which writes a test key. Only an external server
        // could keep it.
        let marker = directory.path().join(cleanup::PREFLIGHT);
        let marker = (!plan.addresses().is_empty()).then_some(&*marker);
        marker.map(footprint::mark).transpose()?;
        let mut testbed = Testbed::start(Setup {
            plan,
            program: &starter.program,
            logs: &logs,
            prefix: &directory.journal().prefix,
            connections: starter.connections,
            stays_cold: self.is_copy && !plan.server_warmup.is_zero(),
        })
        .await?;
        marker.map(footprint::unmark).transpose()?;

        testbed.drivers.inputs = starter.inputs.clone();
        testbed.applications.files = Files::read(plan)?;
        testbed.applications.schemas.file = Some(directory.path().join(LOADED_FILE));
        let processes = testbed.pids().clone();
        Ok(Servers { blueprint: self, testbed, processes, is_warm: false })
    }
}

impl Servers {
    /// Warms up its servers, unless that was done. The trials of a copy need no more than their own
    /// warm-up, or are marked as cold.
    pub(in crate::run) async fn warm(
        &mut self,
        display: &mut Display,
    ) -> BTreeMap<BackendKind, Warmup> {
        let Blueprint { plan, is_copy, .. } = &self.blueprint;
        if std::mem::replace(&mut self.is_warm, true) {
            return BTreeMap::new();
        }
        if !is_copy {
            return warmup::warm(&mut self.testbed, plan, plan.server_warmup, display).await;
        }

        if self.testbed.is_cold {
            warmup::warm(&mut self.testbed, plan, plan.server_warmup.min(COLD_WARMUP), display)
                .await;
        }
        BTreeMap::new()
    }

    /// The warnings about the servers that their `warmups` have left cold.
    pub(in crate::run) fn warnings(&self, warmups: &BTreeMap<BackendKind, Warmup>) -> Vec<Message> {
        let warnings = warmups.iter().filter_map(|(kind, it)| it.warning(*kind));
        warnings.map(|warning| prefixed(&self.blueprint.prefix, &warning)).collect()
    }

    /// Stops it. Returns warnings about other clients that used its servers.
    pub(in crate::run) async fn end(mut self) -> Vec<Message> {
        let warnings = self.testbed.company().await;
        self.testbed.end().await;
        warnings
    }
}

pub(super) fn prefixed(prefix: &str, warning: &Message) -> Message {
    if prefix.is_empty() { warning.clone() } else { format!("{prefix}{warning}").into() }
}
