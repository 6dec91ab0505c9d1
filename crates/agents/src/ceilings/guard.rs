//! Monitors the load of one trial on this host, and reports when it exceeds a ceiling.
//!
//! A *ceiling* limits the commands per second and the connections to an external deployment. A
//! *meter* is the rate limiter that enforces the command limit. *Drivers*, the processes of real
//! client libraries, cannot use a meter themselves, so they connect through a counting proxy.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use proxy::counting;
use proxy::counting::CountingProxy;
use serde::{Deserialize, Serialize};
use strategies::clock::Moment;
use strategies::net::address::split_host;
use strategies::net::ceiling::{Allowance, Delays, Meter};
use strategies::strategy::{Endpoints, ServerAddress};
use text::message::{Message, message, text};
use tokio::net::lookup_host;
use tokio::time::sleep;

use crate::agent::protocol::Assignment;
use crate::ceilings::CONNECTIONS_ASIDE;
use crate::ceilings::sockets::{Owner, Sockets, canonical};

/// How often to count connections. Reading the kernel's TCP table takes several milliseconds, so it
/// is not done on every check.
const COUNT_EVERY: Duration = Duration::from_millis(400);

/// A ceiling that the load exceeded.
#[derive(Debug, Clone, Serialize, Deserialize, thiserror::Error)]
#[error("{cause}; {remedy}, or ask the server's owner for a higher ceiling")]
pub struct Exceeded {
    /// Names the server, the ceiling and the measured value.
    pub cause: String,
    /// How to lower the load.
    pub remedy: String,
}

/// Checks the ceilings of one trial. Dropping it stops the proxies, which closes the drivers'
/// connections.
#[derive(Debug, Default)]
pub struct Guard {
    deployments: Vec<Deployment>,
    sockets: Sockets,
    last_counted: Option<Moment>,
    /// Whether the load has started. Before that, the meter still delays commands, but a delay does
    /// not count as exceeding the ceiling.
    load_started: bool,
    /// The first ceiling that was exceeded, with the measured value.
    exceeded: Option<Exceeded>,
}

#[derive(Debug)]
struct Deployment {
    meter: Arc<Meter>,
    nodes: BTreeSet<SocketAddr>,
    /// The proxy that drivers connect through.
    proxy: Option<CountingProxy>,
    /// The controller's connections to this deployment: those that it had when the proxy started,
    /// and those admitted since.
    connections_beside_proxy: u32,
    /// Whether a driver has bypassed the proxy and connected directly.
    bypassed: bool,
}

impl Guard {
    /// Starts monitoring the servers in `assignments` that have a ceiling. If there are `drivers`
    /// (given as process group ids), rewrites the lock server addresses to point at counting
    /// proxies.
    ///
    /// `nodes` are the real addresses of all servers. They are needed because an assignment may
    /// contain only the addresses of the proxies that inject latency and faults.
    pub async fn open(
        assignments: &mut [Assignment],
        nodes: &[ServerAddress],
        drivers: &[i32],
    ) -> Result<Self> {
        let mut guard = Self { sockets: Sockets::new(drivers), ..Self::default() };
        for assignment in assignments {
            // The resource store comes last. A database may also be the lock's server.
            let locks = assignment.addresses().count() - usize::from(assignment.witness.is_some());
            for (index, url) in assignment.addresses().enumerate() {
                let driver = !drivers.is_empty() && index < locks;
                let address = guard.route(&ServerAddress::new(&*url), nodes, driver).await?;
                address.reveal().clone_into(url);
            }
        }
        Ok(guard)
    }

    /// Creates a guard for the controller's own use of a lock, outside the load. If the lock has a
    /// `driver`, rewrites the addresses in `endpoints` that have a ceiling to point at counting
    /// proxies.
    pub async fn for_controller(endpoints: &mut [Endpoints], driver: bool) -> Result<Self> {
        let mut guard = Self::default();
        for Endpoints { redis, redis_quorum, services, .. } in endpoints {
            for address in redis.iter_mut().chain(redis_quorum).chain(services.values_mut()) {
                *address = guard.route(address, std::slice::from_ref(address), driver).await?;
            }
        }
        Ok(guard)
    }

    /// Starts monitoring `address` if it has a ceiling. Returns the address to connect to: that of
    /// a counting proxy for a `driver`, or else `address` itself.
    async fn route(
        &mut self,
        address: &ServerAddress,
        nodes: &[ServerAddress],
        driver: bool,
    ) -> Result<ServerAddress> {
        let Some(meter) = Meter::of(address)? else { return Ok(address.clone()) };
        let proxied = driver && counting::why_unsupported(address).is_none();
        let index = self.add(meter, address, nodes, proxied).await?;
        Ok(match &self.deployments[index].proxy {
            Some(proxy) if proxied => proxy.route(address)?,
            _ => address.clone(),
        })
    }

    /// Returns the index of the deployment that `meter` limits, and adds the deployment if it is
    /// new.
    async fn add(
        &mut self,
        meter: Arc<Meter>,
        address: &ServerAddress,
        nodes: &[ServerAddress],
        proxied: bool,
    ) -> Result<usize> {
        if let Some(known) = self.deployments.iter().position(|it| Arc::ptr_eq(&it.meter, &meter)) {
            return Ok(known);
        }

        let Allowance { place, share: (_, limit), .. } = meter.allowance();
        let is_member = |node: &&ServerAddress| {
            let allowance = Allowance::of(node).ok().flatten();
            allowance.is_some_and(|it| it.place == *place)
        };
        // `nodes` does not list Sentinels, so add them to count their connections too.
        let sentinels = address.is_sentinel().then_some(address);
        let nodes = resolve(nodes.iter().filter(is_member).chain(sentinels)).await;

        let mut proxy = None;
        let mut connections_beside_proxy = 0;
        if proxied {
            connections_beside_proxy = count(self.sockets.to(&nodes).iter());
            let started =
                CountingProxy::start(address, limit.saturating_sub(connections_beside_proxy));
            proxy = Some(started.with_context(|| format!("no proxy to {place}"))?);
        }

        self.deployments.push(Deployment {
            meter,
            nodes,
            proxy,
            connections_beside_proxy,
            bypassed: false,
        });
        Ok(self.deployments.len() - 1)
    }

    /// Waits until earlier commands no longer count against the rate limits, so that the load can
    /// use the whole ceiling.
    pub async fn start_load(&mut self) {
        let idle = self.deployments.iter().map(|it| it.meter.idle_at()).max();
        if let Some(wait) = idle.map(|it| it.since(Moment::now())).filter(|it| !it.is_zero()) {
            sleep(wait).await;
        }

        self.deployments.iter().for_each(|it| it.meter.reset_delays());
        self.load_started = true;
    }

    /// Allows the controller `more` connections to the deployment of `address`, unless that would
    /// bring the run close to its ceiling.
    pub fn admit(&mut self, address: &ServerAddress, more: u32) -> bool {
        let Ok(Some(meter)) = Meter::of(address) else { return true };
        let found = self.deployments.iter_mut().find(|it| Arc::ptr_eq(&it.meter, &meter));
        let Some(deployment) = found else { return true };

        let opened = deployment.connections(&self.sockets.to(&deployment.nodes));
        let (_, allowed) = meter.allowance().share;
        let fits = u64::from(opened) + u64::from(more) + CONNECTIONS_ASIDE <= allowed.into();
        if fits {
            deployment.connections_beside_proxy += more;
        }
        fits
    }

    /// Describes the first ceiling that was exceeded, if any. Cheap enough to poll, because it
    /// counts connections only every `COUNT_EVERY`.
    pub fn check(&mut self) -> Option<&Exceeded> {
        let due = self.last_counted.is_none_or(|at| at + COUNT_EVERY <= Moment::now());
        self.measure(due)
    }

    /// Like `check`, but always counts the connections.
    pub fn check_now(&mut self) -> Option<&Exceeded> {
        self.measure(true)
    }

    fn measure(&mut self, connections: bool) -> Option<&Exceeded> {
        if self.exceeded.is_none() && self.load_started {
            self.exceeded = self.deployments.iter().find_map(Deployment::too_many_commands);
        }

        if self.exceeded.is_none() && connections && !self.deployments.is_empty() {
            let nodes = self.deployments.iter().flat_map(|it| &it.nodes).copied().collect();
            let open = self.sockets.to(&nodes);
            self.exceeded =
                self.deployments.iter_mut().find_map(|it| it.too_many_connections(&open));
            self.last_counted = Some(Moment::now());
        }
        self.exceeded.as_ref()
    }

    /// Whether a meter has delayed commands of the load.
    pub fn has_delayed(&self) -> bool {
        self.deployments.iter().any(|it| it.meter.delays().is_some())
    }

    /// The warnings so far about commands that were delayed or could not be counted.
    pub fn warnings(&self) -> Vec<Message> {
        self.deployments.iter().filter_map(|it| it.warning(self.load_started)).collect()
    }

    /// Closes the drivers' proxied connections. Returns the exceeded ceiling, if any, and the
    /// warnings.
    pub fn close(mut self) -> (Option<Exceeded>, Vec<Message>) {
        self.measure(false);
        (self.exceeded.take(), self.warnings())
    }

    /// Replaces the proxy addresses in `text` with the real server addresses.
    pub fn in_real_names(&self, text: &str) -> String {
        let proxies = self.deployments.iter().filter_map(|it| it.proxy.as_ref());
        proxies.fold(text.to_owned(), |text, proxy| proxy.in_real_names(&text))
    }
}

impl Deployment {
    /// Describes how a driver exceeded the command rate, if it did. The built-in clients cannot
    /// exceed it: they wait at the meter, which causes only a warning.
    fn too_many_commands(&self) -> Option<Exceeded> {
        let (commands, time) = self.proxy.as_ref().and(self.meter.delays())?.burst;
        let Allowance { place, ceiling, share, .. } = self.meter.allowance();
        let seconds = time.as_secs_f64().max(0.001);
        let rate = commands as f64 / seconds;

        let what = text!("ceiling-of-rate", count = ceiling.0);
        let sent = text!(
            "ceiling-commands-exceeded",
            count = commands,
            seconds = format_args!("{seconds:.2}"),
            rate = format_args!("{rate:.0}"),
            what = limit(what, &format!("{:.0}/s", share.0), ceiling != share),
        );
        Some(Exceeded { cause: format!("{place}: {sent}"), remedy: text!("ceiling-send-less") })
    }

    /// Counts the run's connections to this deployment, and notes if a driver bypasses the proxy.
    fn connections(&mut self, open: &[(SocketAddr, Owner)]) -> u32 {
        let to_nodes = open.iter().filter(|(server, _)| self.nodes.contains(server));
        let direct = count(to_nodes.clone().filter(|(_, owner)| *owner == Owner::Driver));
        let opened = match &self.proxy {
            Some(proxy) => self.connections_beside_proxy + proxy.connections() + direct,
            None => count(to_nodes),
        };
        if self.proxy.is_some() && direct > 0 {
            self.bypassed = true;
        }
        opened
    }

    fn too_many_connections(&mut self, open: &[(SocketAddr, Owner)]) -> Option<Exceeded> {
        let opened = self.connections(open);
        let Allowance { place, ceiling, share, .. } = self.meter.allowance();
        let (_, allowed) = *share;
        if opened <= allowed {
            return None;
        }

        let what = text!("ceiling-of-connections", count = ceiling.1);
        let what = limit(what, &allowed.to_string(), ceiling != share);
        let opened = text!("ceiling-connections-exceeded", count = opened, what);
        Some(Exceeded {
            cause: format!("{place}: {opened}"),
            remedy: text!("ceiling-connect-less"),
        })
    }

    fn warning(&self, load_started: bool) -> Option<Message> {
        let Allowance { place, ceiling, .. } = self.meter.allowance();
        if self.bypassed {
            return Some(message!("labelled", name = place, what = message!("ceiling-bypassed")));
        }

        // With a proxy, a delay means that a driver exceeded the ceiling: see `too_many_commands`.
        let Delays { requests, longest, .. } = self.meter.delays()?;
        if !load_started || self.proxy.is_some() {
            return None;
        }
        let millis = longest.as_micros().div_ceil(1000);
        let delayed = message!("ceiling-delayed", rate = ceiling.0, count = requests, millis);
        Some(message!("labelled", name = place, what = delayed))
    }
}

/// Describes the limit that applies to this host: the whole `ceiling`, or its `share` of it.
fn limit(ceiling: String, share: &str, shared: bool) -> String {
    if shared { text!("ceiling-share", share, what = ceiling) } else { ceiling }
}

fn count<T>(items: impl Iterator<Item = T>) -> u32 {
    items.count().try_into().unwrap_or(u32::MAX)
}

/// Resolves the hosts of `addresses`. A name that does not resolve is skipped, because nothing can
/// be connected to it.
async fn resolve(addresses: impl Iterator<Item = &ServerAddress>) -> BTreeSet<SocketAddr> {
    let mut resolved = BTreeSet::new();
    for address in addresses {
        for (host, port) in address.hosts().map(split_host) {
            let found = lookup_host((host, port.unwrap_or_else(|| address.default_port()))).await;
            resolved.extend(found.into_iter().flatten().map(canonical));
        }
    }
    resolved
}
