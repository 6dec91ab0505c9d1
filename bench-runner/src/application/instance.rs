//! One instance of an application: its process, and its own tapped proxy to each server.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use itertools::Itertools as _;
use nix::sys::signal::Signal;
use results::text::message::text;
use server_setup::port::free_port;
use strategies::clock::Moment;
use strategies::driver::secrets::Mask;
use strategies::internal::application::{Application, Syntax, fill};
use strategies::strategy::{BackendKind, ServerAddress};
use tokio::net::TcpStream;
use tokio::time::sleep;
use traffic::address::{host_and_port, with_hosts};
use traffic::internal::tap::{Decoding, hide_tls, observe, tap};
use traffic::proxy::adapter::Adapter;
use traffic::proxy::condition::Condition;
use traffic::proxy::tap::Tap;
use traffic::proxy::{Order, Proxy};

use crate::application::variables;
use crate::application::wire::Wire;
use crate::drivers::process::DriverProcess;
use crate::os::group_guard::GroupGuard;
use crate::os::local_ports;
use crate::os::process::{Process, cpu_us};

const POLL: Duration = Duration::from_millis(50);

/// An instance has finished starting if it uses less than a fiftieth of this time.
const QUIET: Duration = Duration::from_secs(3);

/// What all instances of an application are started with.
#[derive(Clone)]
pub(crate) struct Launch {
    pub(crate) application: Application,
    /// The values of its `env`, with environment variables expanded.
    pub(crate) expanded: BTreeMap<String, String>,
    pub(crate) mask: Arc<Mask>,
    pub(crate) wire: Wire,
    /// Whether the taps hide that a managed MySQL offers TLS, which drivers prefer.
    pub(crate) hides_tls: bool,
    /// A private folder, and that of the logs.
    pub(crate) folder: PathBuf,
    pub(crate) logs: PathBuf,
}

struct Route {
    backend: BackendKind,
    proxy: Proxy,
    tap: Arc<Tap>,
}

pub(crate) struct Instance {
    /// Dropped first, so that it does not log the end of its proxies.
    process: Option<DriverProcess>,
    /// Whether the process that listens is outside its group, and the group of that if it is a descendant.
    has_left_group: bool,
    stray: Option<GroupGuard>,
    number: usize,
    port: u16,
    pub(crate) url: String,
    /// The addresses that it is given, by the names of their backends.
    addresses: BTreeMap<&'static str, ServerAddress>,
    routes: Vec<Route>,
    /// The addresses that its routes lead to.
    servers: BTreeMap<&'static str, ServerAddress>,
}

/// The name of an instance in messages and timelines: `A`, `B` and so on.
pub(crate) fn name(number: usize) -> String {
    ('A'..='Z').nth(number).map_or_else(|| (number + 1).to_string(), String::from)
}

impl Instance {
    /// Starts the proxies to `servers`. One that cannot be proxied is reached directly.
    pub(super) fn new(
        number: usize,
        launch: &Launch,
        servers: Vec<(BackendKind, ServerAddress)>,
    ) -> Result<Self> {
        let (mut addresses, mut routes) = (BTreeMap::new(), Vec::new());
        for (backend, mut address) in servers.iter().cloned() {
            let nodes = address.hosts().map(|host| host_and_port(&with_hosts(&address, host)));
            if let Ok(nodes) = nodes.collect::<Result<Vec<_>>>()
                && address.socket().is_none()
            {
                let open = |server| Route::open(number, launch, backend, &address, server);
                let opened: Vec<_> = nodes.into_iter().map(open).try_collect()?;
                let hosts = opened
                    .iter()
                    .map(|route| format!("127.0.0.1:{}", route.proxy.port()))
                    .join(",");
                address = with_hosts(&address, &hosts);
                routes.extend(opened);
            }
            addresses.insert(backend.backend_name(), address);
        }
        Ok(Self {
            process: None,
            has_left_group: false,
            stray: None,
            number,
            port: free_port()?,
            url: String::new(),
            addresses,
            routes,
            servers: servers
                .into_iter()
                .map(|(backend, address)| (backend.backend_name(), address))
                .collect(),
        })
    }

    pub(crate) fn is_running(&self) -> bool {
        self.process.as_ref().is_some_and(|process| process.ended().is_none())
    }

    /// Starts its process, and waits until that listens.
    pub(super) async fn start(&mut self, launch: &Launch) -> Result<()> {
        self.kill();
        self.release();
        for route in &self.routes {
            hide_tls(&route.tap, launch.hides_tls);
        }
        self.set(None, &Condition::default());
        let Launch { application, expanded, mask, folder, logs, .. } = launch;
        let value = |variable: &str| match variable.split_once('.') {
            Some((backend, part)) => variables::of_backend(&self.addresses[backend], part).into(),
            None if variable == "port" => self.port.to_string().into(),
            None => self.number.to_string().into(),
        };
        let filled = |text: &String| fill(text, Syntax::Plain, value);
        let command = application.command.iter().map(filled).collect_vec();
        let env = application.env.iter();
        let env = env.map(|(key, it)| (&**key, filled(expanded.get(it).unwrap_or(it)).into()));
        let log = logs.join(format!("app-{}.log", name(self.number)));
        let process = DriverProcess::spawn(&command, env.collect(), folder, log, Arc::clone(mask));
        self.process = Some(process?);
        match self.wait_until_listening(application.start_timeout.0).await {
            Ok(url) => self.url = url,
            Err(why) => bail!(self.with_log(&why.to_string()).await),
        }
        let listens = |process: &Process| {
            local_ports::to(0, *process).is_ok_and(|ports| ports.contains(&self.port))
        };
        self.has_left_group = !self.group().iter().any(listens);
        let mut others = self
            .group()
            .filter(|_| self.has_left_group)
            .into_iter()
            .flat_map(Process::groups_below);
        self.stray =
            others.find(listens).map(|leader| GroupGuard::new(leader.pid().unsigned_abs()));
        Ok(())
    }

    /// Fails if a signal to its group would miss the process that listens.
    pub(crate) fn ensure_in_group(&self) -> Result<()> {
        ensure!(!self.has_left_group, text!("app-left-group"));
        Ok(())
    }

    pub(crate) fn signal(&self, signal: Signal) -> Result<()> {
        self.ensure_in_group()?;
        Ok(self.group().map_or(Ok(()), |group| group.signal(signal))?)
    }

    pub(crate) fn is_on_jvm(&self) -> bool {
        let has_jvm = |pid| {
            std::fs::read_to_string(format!("/proc/{pid}/maps"))
                .is_ok_and(|maps| maps.contains("/libjvm.so"))
        };
        self.group().into_iter().flat_map(Process::members).any(has_jvm)
    }

    /// Its base URL.
    async fn wait_until_listening(&self, limit: Duration) -> Result<String> {
        let (began, count_port) = (Moment::now(), self.port);
        let (mut sampled, mut cpu) = (began, 0);
        loop {
            for host in ["127.0.0.1", "[::1]"].map(|ip| format!("{ip}:{count_port}")) {
                if TcpStream::connect(&host).await.is_ok() {
                    return Ok(format!("http://{host}"));
                }
            }
            if let Some(what) = self.exit() {
                let bypassed = self.silent_backends().next().is_some();
                bail!(if bypassed { text!("app-ended-unconnected", what) } else { what });
            }
            if Moment::now().since(sampled) > QUIET {
                let members = self.group().into_iter().flat_map(Process::members);
                let now: u64 = members.filter_map(|pid| cpu_us(pid.unsigned_abs())).sum();
                let is_quiet = Duration::from_micros(now.abs_diff(cpu)) < QUIET / 50;
                (sampled, cpu) = (Moment::now(), now);
                let ports = self.ports().0;
                if is_quiet && !ports.is_empty() {
                    bail!(text!("app-other-port", ports = ports.iter().join(", "), count_port));
                }
            }
            if Moment::now().since(began) > limit {
                bail!(text!("app-not-listening", count_port, count = limit.as_secs()));
            }
            sleep(POLL).await;
        }
    }

    /// How it exited; `None` while it is running, or after it was killed.
    pub(crate) fn exit(&self) -> Option<String> {
        Some(text!("app-ended", what = self.process.as_ref()?.ended()?))
    }

    /// `problem` with the name of this instance, and the lines of its log that may explain it.
    pub(crate) async fn with_log(&self, problem: &str) -> String {
        let Some(process) = &self.process else { return problem.to_owned() };
        let (name, path) = (name(self.number), process.log.display());
        text!("app-instance-failed", name, why = problem, path) + &process.logged_errors().await
    }

    /// Its process group.
    pub(crate) fn group(&self) -> Option<Process> {
        let process = self.process.as_ref()?;
        Some(Process::now(process.pid)?.with_group(Some(process.group())))
    }

    pub(crate) fn kill(&mut self) {
        (self.process, self.stray) = (None, None);
    }

    pub(crate) const fn has_taps(&self) -> bool {
        !self.routes.is_empty()
    }

    /// Stops it. From its next start on, it connects without taps.
    pub(crate) fn remove_taps(&mut self) {
        self.kill();
        self.routes.clear();
        self.addresses.clone_from(&self.servers);
    }

    /// The ports that it listens on, and those that it has connected to past its proxies.
    pub(super) fn ports(&self) -> (BTreeSet<u16>, BTreeSet<u16>) {
        let sockets = self.group().and_then(|group| local_ports::connections(group).ok());
        let sockets = sockets.unwrap_or_default();
        let listening = local_ports::select(0, &sockets);
        let is_known = |remote: u16| {
            sockets.iter().any(|(_, own)| *own == remote)
                || self.routes.iter().any(|route| route.proxy.port() == remote)
        };
        let outgoing = sockets.iter().filter(|(_, local)| !listening.contains(local));
        let direct = outgoing.map(|(remote, _)| *remote).filter(|port| !is_known(*port)).collect();
        (listening, direct)
    }

    /// The proxied backends that it has never connected to.
    pub(super) fn silent_backends(&self) -> impl Iterator<Item = BackendKind> {
        let is_used = |route: &&Route| route.proxy.counts().connections.accepted > 0;
        let used = self.routes.iter().filter(is_used).map(|route| route.backend).collect_vec();
        self.routes
            .iter()
            .map(|route| route.backend)
            .dedup()
            .filter(move |kind| !used.contains(kind))
    }

    /// Sets the condition of its proxies to `backend`, or to all.
    pub(crate) fn set(&self, backend: Option<BackendKind>, condition: &Condition) {
        for route in
            self.routes.iter().filter(|route| backend.is_none_or(|kind| kind == route.backend))
        {
            route.proxy.set(condition.clone());
        }
    }

    /// Delivers what its taps hold back.
    pub(crate) fn release(&self) {
        for route in &self.routes {
            route.tap.disarm();
        }
    }
}

impl Route {
    fn open(
        instance: usize,
        Launch { wire, mask, .. }: &Launch,
        backend: BackendKind,
        address: &ServerAddress,
        server: String,
    ) -> Result<Self> {
        let (decoding, client) = (Decoding::of(address), name(instance));
        let tap = tap(decoding, &client, backend.backend_name(), wire.sink(), Arc::clone(mask));
        observe(&tap, wire.observer(instance, backend));
        let order = Order { server, seed: 0, condition: Condition::default() };
        let proxy = Proxy::tapped(order, Adapter::default(), Some(Arc::clone(&tap)));
        Ok(Self { backend, proxy: proxy.context("could not start a proxy")?, tap })
    }
}
