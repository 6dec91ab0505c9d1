//! The load hosts of a distributed run, as the controller sees them.
//!
//! `Fleet::claim` connects to NATS through a `Broker`, discovers free hosts, and reserves each with
//! a `HostLink`. The link sends the commands of `protocol`, and heartbeats that detect a lost host
//! and measure its clock offset. The controller sends every request; `host` has the side that
//! answers.
//!
//! For each trial, a `Placement` decides which process injects each fault. While the load runs,
//! `exchange` polls the hosts to coordinate their faults and counts. Afterwards the hosts upload
//! their histories to an object store (`bucket`), from which the controller downloads them.

pub mod broker;
pub mod bucket;
pub(crate) mod exchange;
pub(crate) mod link;
pub mod placement;
pub mod protocol;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use agents::drivers::inputs::DriverInputs;
use anyhow::{Result, bail, ensure};
use futures_util::StreamExt;
use futures_util::future::{join_all, try_join_all};
use itertools::Itertools;
use plan::Plan;
use servers::network::links::LinkPlan;
use strategies::clock::Moment;
use strategies::net::tls;
use system::terminal;
use text::message::text;
use tokio::time::timeout;
use uuid::Uuid;

use self::broker::{Broker, BrokerArgs};
use self::link::HostLink;
use self::protocol::{Command, Identity, SiteOrder, VERSION};

/// A round of discovery ends when no host has replied for this long.
const QUIET: Duration = Duration::from_millis(250);

pub struct Fleet {
    pub(crate) hosts: Vec<HostLink>,
    pub(crate) broker: Broker,
    bucket: String,
    /// The settings that every host receives. Its `backends` are empty here, and are filled in for
    /// each trial.
    pub(crate) site: SiteOrder,
}

impl Fleet {
    /// Finds as many free hosts as `plan` needs, and reserves them for this controller.
    pub async fn claim(args: &BrokerArgs, plan: &Plan, drivers: DriverInputs) -> Result<Self> {
        let broker = Broker::connect(args).await?;

        let need = plan.cells.iter().map(|cell| cell.history_bytes).max().unwrap_or(0);
        let bucket = bucket::choose(&broker, need).await?;
        tracing::info!(wanted = plan.hosts(), %bucket, "looking for hosts");
        let found = discover(&broker, args, plan.hosts().unwrap_or(1) as usize);
        let found = broker.permitted(found).await?;

        let addresses = plan.addresses();
        let here = protocol::loopback()?;
        // A loopback address would give each host its own server, so all hosts could hold the same
        // lock at once.
        if let Some(address) = addresses.iter().find(|it| it.is_local())
            && let Some(host) = found.iter().find(|it| it.loopback != here)
        {
            bail!(
                "{address} would be a different server on host {}; give an address that all hosts reach",
                host.name
            );
        }

        let files = addresses
            .iter()
            .cartesian_product(tls::FILES)
            .filter_map(|(address, option)| address.option(option).zip(tls::pem(address, option)));
        let site = SiteOrder {
            links: LinkPlan::of(plan),
            backends: Vec::new(),
            own_clocks: plan.own_clocks,
            secrets: plan.secrets(),
            files: files.collect(),
            drivers,
        };

        let controller = Uuid::new_v4().to_string();
        let hosts = found.into_iter().map(|it| HostLink::claim(&broker, &controller, it)).collect();
        let fleet = Self { hosts, broker, bucket, site };
        if let Err(error) = fleet.check().await {
            fleet.release().await;
            return Err(error);
        }
        Ok(fleet)
    }

    /// Transfers a test object from each host, so that a missing permission is detected before any
    /// load runs.
    async fn check(&self) -> Result<()> {
        let transfers = self.hosts.iter().map(async |host| {
            let object = self.new_object();
            host.order::<()>(Command::Check(object.clone())).await?;
            bucket::download(&self.broker, &object, Path::new("/dev/null")).await
        });
        self.broker.permitted(try_join_all(transfers)).await.map(drop)
    }

    /// An unused name, or prefix of names, in the object store.
    pub(crate) fn new_object(&self) -> String {
        format!("{}/{}", self.bucket, Uuid::new_v4())
    }

    /// Makes every host check that it allows the drivers (client library processes) of `plan`, and
    /// build them.
    pub async fn build(&self, plan: &Plan) -> Result<()> {
        let strategies = plan
            .resolved()
            .map(|cell| cell.saved.strategy)
            .unique_by(|it| (it.name.clone(), it.options.clone()));
        let command = Command::Build(strategies.collect());
        try_join_all(self.hosts.iter().map(|host| host.order::<()>(command.clone())))
            .await
            .map(drop)
    }

    pub fn machines(&self) -> BTreeMap<String, String> {
        self.hosts
            .iter()
            .map(|it| (it.identity.name.clone(), it.identity.machine.clone()))
            .collect()
    }

    pub async fn release(self) {
        join_all(self.hosts.into_iter().map(HostLink::release)).await;
    }
}

/// Adds the host that sent `reply` to `found`, and ignores an invalid reply. Fails if the host runs
/// another version, or if a different host has the same name.
fn note_host(found: &mut BTreeMap<String, Identity>, reply: &[u8]) -> Result<()> {
    let host = serde_json::from_slice::<Identity>(reply).ok();
    let Some(host) = host.filter(|it| broker::name(&it.name).is_ok()) else { return Ok(()) };

    let name = &host.name;
    let version = host.version.escape_debug();
    ensure!(
        host.version == VERSION,
        "host {name} runs lockbench {version}, and this is {VERSION}; install the same version on both"
    );

    let known = found.insert(name.clone(), host.clone());
    ensure!(
        known.is_none_or(|it| it.id == host.id),
        "two hosts are named {name}; stop one, or give it another --name"
    );
    Ok(())
}

/// Waits until `wanted` hosts are free, and returns the first ones in order of name.
async fn discover(broker: &Broker, args: &BrokerArgs, wanted: usize) -> Result<Vec<Identity>> {
    let inbox = broker.control.new_inbox();
    let mut replies = broker.control.subscribe(inbox.clone()).await?;
    let began = Moment::now();
    let mut noted = false;
    loop {
        broker.control.publish_with_reply(broker.everyone(), inbox.clone(), "".into()).await?;
        let mut found = BTreeMap::new();
        while let Ok(Some(reply)) = timeout(QUIET, replies.next()).await {
            note_host(&mut found, &reply.payload)?;
        }

        let free = found.values().filter(|it| !it.busy).take(wanted).cloned().collect_vec();
        if free.len() == wanted {
            return Ok(free);
        }

        let names = found
            .values()
            .map(|it| if it.busy { text!("host-busy", name = it.name) } else { it.name.clone() })
            .join(", ");
        let count_wanted = wanted;
        let group = &args.group;
        let state = if names.is_empty() {
            text!("host-none-found", count_wanted, group)
        } else {
            text!("host-too-few", count = free.len(), count_wanted, group, what = names)
        };
        tracing::debug!("{state}");

        ensure!(
            Moment::now().since(began) < *args.wait,
            "after {}, {state}; run `lockbench host` with the same --nats and --group on each machine, or raise --wait",
            args.wait
        );
        if !noted {
            noted = true;
            terminal::tell(&text!("host-waiting", time = args.wait, what = state));
        }
    }
}
