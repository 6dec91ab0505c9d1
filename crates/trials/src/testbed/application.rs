//! Starts the application of a cell on the servers of a testbed.

use std::sync::Arc;

use anyhow::{Context as _, Result};
use applications::account::with_password_remedy;
use applications::client::{AppClient, issued_items};
use applications::isolation::Boundary;
use applications::probe::probe;
use applications::process::instance::Instance;
use applications::process::launch::Launch;
use applications::running::{Running, address};
use applications::stores::Stores;
use applications::wire::Wire;
use applications::{build, kinds, schema};
use history::injection::property::Property;
use itertools::Itertools as _;
use plan::resolved::ResolvedCell;
use servers::backends::backend::Backend;
use servers::network::links::Reach;
use strategies::application::Application;
use strategies::application::redaction::Redactor;
use strategies::clock::Moment;
use strategies::net::mask::Mask;
use strategies::strategy::BackendKind;
use text::message::{Message, message};
use workloads::http::HttpWorkload;
use workloads::http::briefing::Briefing;
use workloads::http::cookies::secrets_in_cookies;
use workloads::http::users::Users;

use crate::testbed::Testbed;

impl Testbed {
    /// Ensures that the application of `cell` runs and has passed the probe, and that no other one
    /// runs. Returns warnings.
    pub async fn start_application(&mut self, cell: &ResolvedCell) -> Result<Vec<Message>> {
        let started = self.ensure_application(cell).await;
        match cell.application() {
            Some((application, _)) if self.applications.managed.contains(&BackendKind::MySql) => {
                started.map_err(|error| {
                    with_password_remedy(error, application, &self.applications.logs)
                })
            }
            _ => started,
        }
    }

    async fn ensure_application(&mut self, cell: &ResolvedCell) -> Result<Vec<Message>> {
        let Some((application, workload)) = cell.application() else {
            self.applications.running = None;
            return Ok(Vec::new());
        };

        let count = if application.is_started() { cell.clients.agents as usize } else { 0 };
        let fits_cell = |running: &Running| {
            running.launch.application == *application && running.instances.len() == count
        };
        if !self.applications.running.as_ref().is_some_and(fits_cell) {
            // Stop the previous application before the next one is launched.
            self.applications.running = None;
            self.applications.running =
                Some(self.launch_application(cell, application, count).await?);
        }

        let was_used = self.application()?.instances.iter().any(Instance::is_running);
        // End the start-up period, so that errors from here on do not count as a failed start.
        for instance in &mut self.application_mut()?.instances {
            instance.ready_by = Moment::now();
        }

        let launch = self.application()?.launch.clone();
        let mut probed = launch.watch(Box::pin(self.start_and_probe(cell, workload))).await;
        let running = self.application_mut()?;
        // Restart and probe once more if an earlier fault may have left broken connections in the
        // application's pools, or if the application may require TLS.
        if probed.is_err() && launch.denials().is_none() && (was_used || running.offer_tls()) {
            running.instances.iter_mut().for_each(Instance::kill);
            if was_used {
                schema::restore_redis(application, &self.client(cell, workload)?.stores).await?;
            }
            probed = launch.watch(Box::pin(self.start_and_probe(cell, workload))).await;
        }
        let mut warnings = probed?;

        let stops_instances = cell
            .faults
            .iter()
            .any(|fault| fault.point.is_some() || fault.has(Property::SignalsClient));
        if stops_instances {
            self.application()?.instances.iter().try_for_each(Instance::ensure_in_group)?;
        }

        if self.applications.schemas.checksums.len() > 1 {
            warnings.push(message!("app-shared-database"));
        }
        Ok(warnings)
    }

    /// Starts the instances, and probes them unless they have been probed with this workload.
    async fn start_and_probe(
        &mut self,
        cell: &ResolvedCell,
        workload: &HttpWorkload,
    ) -> Result<Vec<Message>> {
        let running = self.application_mut()?;
        running.start().await?;
        running.launch.wire.reset(kinds::of(workload).data());
        if !running.probed.insert(cell.workload.options().to_string()) {
            return Ok(Vec::new());
        }

        // Find out whether this is the last probe that the plan has for the application.
        let application = running.launch.application.clone();
        let options = cell.workload.options().to_string();
        let unprobed = &mut self.applications.unprobed;
        let is_this_probe = |(other, other_options): &mut (Application, String)| {
            *other == application && *other_options == options
        };
        let is_first_probe = unprobed.extract_if(.., is_this_probe).count() > 0;
        let is_last = is_first_probe && unprobed.iter().all(|(other, _)| *other != application);

        Box::pin(probe(self.client(cell, workload)?, self.application_mut()?, is_last)).await
    }

    pub fn application(&self) -> Result<&Running> {
        self.applications.running.as_ref().context("no application is running")
    }

    pub fn application_mut(&mut self) -> Result<&mut Running> {
        self.applications.running.as_mut().context("no application is running")
    }

    /// Builds the application, creates its schema, and prepares `count` instances.
    async fn launch_application(
        &mut self,
        cell: &ResolvedCell,
        application: &Application,
        count: usize,
    ) -> Result<Running> {
        let files = &self.applications.files.users;
        let mut mask =
            Mask::with_tokens(&self.drivers.secrets(), files.values().flat_map(Users::secrets));
        for users in files.values() {
            mask.add_users(users.ids());
        }
        let mask = Arc::new(mask);
        let stores = self.stores(cell, Arc::clone(&mask));
        let boundary = self.boundary(application, &stores)?.map(Arc::new);

        let launch = Launch {
            application: application.clone(),
            expanded: self.drivers.inputs.values.clone(),
            redactor: Arc::new(Redactor::numbering(Arc::clone(&mask), issued_items)),
            mask,
            wire: Wire::default(),
            hides_tls: self.applications.managed.contains(&BackendKind::MySql),
            managed: self.applications.managed.clone(),
            folder: self.link.folder().to_owned(),
            logs: self.applications.logs.clone(),
            boundary,
        };

        if !self.applications.built.contains(&application.build) {
            Box::pin(build::run(&launch)).await?;
            self.applications.built.insert(application.build.clone());
        }
        let preparing = schema::prepare(&launch, &stores, &mut self.applications.schemas);
        let accounts = launch.watch(Box::pin(preparing)).await?;
        if launch.hides_tls && accounts.contains_key(&BackendKind::MySql) {
            // MySQL 8 accepts a password without TLS or an RSA key only after one login with
            // either of them.
            stores.with(&accounts).session(Some(BackendKind::MySql)).await?;
        }

        let is_named = |name| application.backends().contains(name);
        let used = cell.needs.iter().copied().filter(|kind| is_named(kind.name())).collect_vec();
        let routes = (0..count).map(|agent| self.endpoints(&used, Reach::ThroughLinks(agent)));
        Running::new(launch, &used, routes.collect(), accounts).await
    }

    /// The boundary of `application`, whose servers are `stores`.
    fn boundary(&self, application: &Application, stores: &Stores) -> Result<Option<Boundary>> {
        let mut external = stores.addresses.clone();
        external.retain(|(kind, _)| !self.applications.managed.contains(kind));

        // A Cluster or a Sentinel sends its clients on to servers that its address lacks.
        let announces = |kind| {
            external
                .iter()
                .any(|(other, it)| *other == kind && (it.is_cluster() || it.is_sentinel()))
        };
        let announcing = self.backends().filter(|backend| announces(backend.kind()));
        let nodes = announcing.flat_map(Backend::nodes).map(|(_, address)| address).collect_vec();

        let boundary = Boundary::new(application, external, &self.applications.disposable)?;
        Ok(boundary.inspect(|boundary| boundary.permit(&nodes)))
    }

    fn stores(&self, cell: &ResolvedCell, mask: Arc<Mask>) -> Stores {
        let endpoints = self.endpoints(&cell.needs, Reach::Direct);
        let addresses =
            cell.needs.iter().filter_map(|kind| Some((*kind, address(&endpoints, *kind)?)));
        Stores { addresses: addresses.collect(), mask }
    }

    /// A client that sends the requests of `workload` to the running application of `cell`.
    pub fn client<'a>(
        &self,
        cell: &ResolvedCell,
        workload: &'a HttpWorkload,
    ) -> Result<AppClient<'a>> {
        let running = self.application()?;
        let inputs = &self.drivers.inputs;
        let Launch { application, mask, .. } = &running.launch;
        let mut expanded = inputs.values.clone();
        expanded.retain(|written, _| workload.expandable().contains(written));

        // A reply can quote whatever the application was given.
        let of_cookies =
            expanded.values().flat_map(|header| secrets_in_cookies(header)).collect_vec();
        let is_known = |secret: &String| {
            application.is_started()
                || of_cookies.contains(secret)
                || expanded.values().any(|header| header.contains(secret))
        };

        let briefing = Briefing {
            urls: running.urls(),
            ca: application.ca.clone(),
            ceiling: application.ceiling,
            secrets: self.drivers.secrets().into_iter().filter(is_known).collect(),
            expanded,
            users: workload
                .users()
                .map_or_default(|path| self.applications.files.users[path].clone()),
            ..Briefing::default()
        };

        let stores = self.stores(cell, Arc::clone(mask)).with(&running.accounts);
        AppClient::new(workload, stores, briefing, running)
    }
}
