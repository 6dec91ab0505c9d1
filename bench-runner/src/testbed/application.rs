//! Starts the application of a cell on the servers of a testbed.

use std::sync::Arc;

use anyhow::{Context as _, Result};
use itertools::Itertools as _;
use strategies::driver::secrets::Mask;
use strategies::internal::application::{Application, mask};
use workloads::internal::{Briefing, HttpWorkload};

use crate::application::commands::Data;
use crate::application::instance::{Instance, Launch};
use crate::application::probe::probe;
use crate::application::running::{Running, address};
use crate::application::storefront::Storefront;
use crate::application::stores::Stores;
use crate::application::wire::Wire;
use crate::network::links::Reach;
use crate::plan::resolved::ResolvedCell;
use crate::testbed::Testbed;

impl Testbed {
    /// Ensures that the application of `cell` runs and has passed the probe, and that no other one
    /// runs. Returns warnings.
    pub(crate) async fn start_application(&mut self, cell: &ResolvedCell) -> Result<Vec<String>> {
        let Some((application, workload)) = cell.application() else {
            self.applications.running = None;
            return Ok(Vec::new());
        };
        let count = if application.is_started() { cell.clients.agents as usize } else { 0 };
        let is_own =
            |it: &Running| it.launch.application == *application && it.instances.len() == count;
        if self.applications.running.as_ref().is_none_or(|it| !is_own(it)) {
            self.applications.running = None;
            self.applications.running =
                Some(self.launch_application(cell, application, count).await?);
        }
        let was_used = self.application()?.instances.iter().any(Instance::is_running);
        self.application_mut()?.start().await?;
        let probed = self.probe_once(cell, workload).await;
        if probed.is_ok() || !was_used {
            return probed;
        }
        // An earlier fault may have left broken connections in the pools of the instances.
        let running = self.application_mut()?;
        running.instances.iter_mut().for_each(Instance::kill);
        running.start().await?;
        self.probe_once(cell, workload).await
    }

    async fn probe_once(
        &mut self,
        cell: &ResolvedCell,
        workload: &HttpWorkload,
    ) -> Result<Vec<String>> {
        let running = self.application_mut()?;
        running.launch.wire.reset(Data::of(workload));
        if !running.probed.insert(cell.workload.options().to_string()) {
            return Ok(Vec::new());
        }
        probe(&self.storefront(cell, workload)?, &self.application()?.instances).await
    }

    pub(crate) fn application(&self) -> Result<&Running> {
        self.applications.running.as_ref().context("no application is running")
    }

    pub(crate) fn application_mut(&mut self) -> Result<&mut Running> {
        self.applications.running.as_mut().context("no application is running")
    }

    /// Creates the schema, and prepares `count` instances.
    async fn launch_application(
        &mut self,
        cell: &ResolvedCell,
        application: &Application,
        count: usize,
    ) -> Result<Running> {
        let tokens = self.applications.files.users.values().flat_map(|it| it.secrets().cloned());
        let mask = Arc::new(mask(&self.drivers.secrets(), tokens));
        if let Some(path) = &application.schema {
            let schema = self.applications.files.schemas[path].clone();
            if self.applications.schemas.insert(schema.clone()) {
                self.stores(cell, Arc::clone(&mask)).create_schema(path, &schema).await?;
            }
        }
        let launch = Launch {
            application: application.clone(),
            expanded: self.drivers.inputs.values.clone(),
            mask,
            wire: Wire::default(),
            folder: self.link.folder().to_owned(),
            logs: self.applications.logs.clone(),
        };
        let is_named = |name| application.backends().contains(name);
        let used =
            cell.needs.iter().copied().filter(|it| is_named(it.backend_name())).collect_vec();
        let routes = (0..count).map(|agent| self.endpoints(&used, Reach::ThroughLinks(agent)));
        Running::new(launch, &used, routes.collect()).await
    }

    fn stores(&self, cell: &ResolvedCell, mask: Arc<Mask>) -> Stores {
        let endpoints = self.endpoints(&cell.needs, Reach::Direct);
        let addresses =
            cell.needs.iter().filter_map(|kind| Some((*kind, address(&endpoints, *kind)?)));
        Stores { addresses: addresses.collect(), mask }
    }

    /// The `workload` of `cell`, whose application runs.
    pub(crate) fn storefront<'a>(
        &self,
        cell: &ResolvedCell,
        workload: &'a HttpWorkload,
    ) -> Result<Storefront<'a>> {
        let (running, inputs) = (self.application()?, &self.drivers.inputs);
        let Launch { application, mask, .. } = &running.launch;
        let mut expanded = inputs.values.clone();
        expanded.retain(|written, _| workload.headers().contains(written));
        // A reply can quote whatever the application was given.
        let is_known = |secret: &String| {
            application.is_started() || expanded.values().any(|header| header.contains(secret))
        };
        let briefing = Briefing {
            urls: running.urls(),
            ca: application.ca.clone(),
            ceiling: application.ceiling,
            secrets: self.drivers.secrets().into_iter().filter(is_known).collect(),
            expanded,
            users: workload
                .users()
                .map(|it| self.applications.files.users[it].clone())
                .unwrap_or_default(),
            ..Briefing::default()
        };
        Storefront::new(
            workload,
            self.stores(cell, Arc::clone(mask)),
            briefing,
            running.launch.wire.clone(),
        )
    }
}
