//! The tapped proxies of one instance, and the processes that are started with their addresses.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::sync::Arc;

use agents::drivers::process::DriverProcess;
use anyhow::{Context as _, Result};
use itertools::Itertools as _;
use proxy::adapter::Adapter;
use proxy::address::{host_and_port, with_hosts};
use proxy::condition::Condition;
use proxy::tap::Tap;
use proxy::tap::decoding::Decoding;
use proxy::{Order, Proxy};
use strategies::application::template::{Syntax, fill};
use strategies::net::address::split_host;
use strategies::net::protocol::{PROTOCOLS, Protocol};
use strategies::strategy::{BackendKind, ServerAddress};
use text::message::{Message, message, text};

use crate::process::launch::{Launch, MANAGED_PASSWORD};
use crate::process::redirect::{Dialled, Interposer, check_command};
use crate::process::variables;

/// A port that differs from the default of a product by less than this is taken for that product,
/// because further servers usually have the neighbouring ports.
const NEIGHBOURING_PORTS: u16 = 10;

/// The name of an instance in messages and timelines: `A`, `B` and so on.
pub fn name(number: usize) -> String {
    ('A'..='Z').nth(number).map_or_else(|| (number + 1).to_string(), String::from)
}

/// Which of the connections that bypass the proxies are suspected of going to a backend.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Suspects {
    /// Only connections to the usual port of a product.
    UsualPorts,
    /// Also any open connection, if a backend is unused.
    Open,
    /// Also any connection that failed or was closed, if a backend is unused.
    All,
}

/// The tapped proxy to one server.
struct Route {
    backend: BackendKind,
    proxy: Proxy,
    tap: Arc<Tap>,
    /// Whether the proxy keeps its clients out of other databases.
    confines: bool,
}

/// The routes from one instance to all of its servers.
pub struct Routes {
    pub(super) instance: usize,
    servers: Vec<(BackendKind, ServerAddress)>,
    tapped: Vec<Route>,
    interposer: Option<Interposer>,
    is_isolated: bool,
}

impl Routes {
    /// Starts the proxies to `servers`. One that cannot be proxied is reached directly.
    pub(crate) fn open(
        instance: usize,
        launch: &Launch,
        servers: Vec<(BackendKind, ServerAddress)>,
    ) -> Result<Self> {
        let mut tapped = Vec::new();
        for (backend, address) in servers.iter().filter(|(_, address)| address.socket().is_none()) {
            let nodes = address.hosts().map(|host| host_and_port(&with_hosts(address, host)));
            for server in nodes.collect::<Result<Vec<_>>>().unwrap_or_default() {
                tapped.push(Route::open(instance, launch, *backend, address, server)?);
            }
        }
        Ok(Self {
            instance,
            servers,
            tapped,
            interposer: Interposer::new(&launch.application.redirect)?,
            is_isolated: launch.application.is_isolated(),
        })
    }

    /// The address that a process is given for the backend `name`.
    pub(crate) fn address(&self, name: &str) -> Option<ServerAddress> {
        let (backend, address) = self.servers.iter().find(|(kind, _)| kind.name() == name)?;
        let routes = self.tapped.iter().filter(|route| route.backend == *backend);
        let hosts = routes.map(|route| format!("127.0.0.1:{}", route.proxy.port())).join(",");
        Some(if hosts.is_empty() { address.clone() } else { with_hosts(address, &hosts) })
    }

    /// Starts `command` with the variables, the environment and the redirects of the application.
    pub(crate) fn spawn(
        &self,
        launch: &Launch,
        command: &[String],
        port: u16,
        log: &str,
    ) -> Result<DriverProcess> {
        let filled = |text: &str| {
            fill(text, Syntax::Plain, |variable| self.value_of(variable, launch, port).into())
        };
        let command = command.iter().map(|word| filled(word)).collect_vec();
        let mut env: BTreeMap<String, OsString> = launch
            .application
            .env
            .iter()
            .map(|(name, text)| (name.clone(), filled(launch.expand(text)).into()))
            .collect();

        let targets = self.redirect_targets(launch)?;
        if !targets.is_empty() {
            check_command(&command)?;
        }
        if let Some(interposer) = &self.interposer {
            let preloaded = env.remove("LD_PRELOAD").or_else(|| std::env::var_os("LD_PRELOAD"));
            let variables = interposer.environment(&launch.application, &targets, preloaded);
            env.extend(variables.map(|(name, value)| (name.to_owned(), value)));
        }

        let log = launch.logs.join(format!("app-{log}.log"));
        let folder = launch.folder.clone();
        let mask = Arc::clone(&launch.mask);
        let start = move || {
            let env = env.iter().map(|(name, value)| (&**name, value.clone())).collect();
            DriverProcess::spawn(&command, env, &folder, log, mask)
        };
        match &launch.boundary {
            Some(boundary) => boundary.start(&self.given(), port, start),
            None => start(),
        }
    }

    /// The value of a `variable` such as `redis.host`, for a process that is to listen on `port`.
    fn value_of(&self, variable: &str, launch: &Launch, port: u16) -> String {
        match variable.split_once('.') {
            Some((backend, "password"))
                if backend == BackendKind::Redis.name()
                    && launch.managed.contains(&BackendKind::Redis) =>
            {
                MANAGED_PASSWORD.to_owned()
            }
            Some((backend, field)) => self
                .address(backend)
                .map_or_default(|address| variables::of_backend(&address, field)),
            None if variable == "port" => port.to_string(),
            None => self.instance.to_string(),
        }
    }

    /// The port on 127.0.0.1 that takes the place of each address in `redirect`.
    fn redirect_targets<'a>(&self, launch: &'a Launch) -> Result<BTreeMap<&'a str, u16>> {
        let mut targets = BTreeMap::new();
        for (address, name) in &launch.application.redirect {
            let target = self
                .address(name)
                .and_then(|server| server.hosts().next()?.strip_prefix("127.0.0.1:")?.parse().ok());
            targets
                .insert(&**address, target.with_context(|| text!("app-redirect-no-proxy", name))?);
        }
        Ok(targets)
    }

    /// The addresses that a process is given for all backends.
    fn given(&self) -> Vec<ServerAddress> {
        self.servers.iter().filter_map(|(kind, _)| self.address(kind.name())).collect()
    }

    /// Ends all faults before a start.
    pub(super) fn restore(&self, launch: &Launch) {
        self.release();
        for route in &self.tapped {
            route.tap.hide_tls(launch.hides_tls);
        }
        self.set(None, &Condition::default());
    }

    /// Stops the proxies that are not needed to reach a server. The proxy of Redis stays if
    /// `keeps_redis`, because it accepts a password that the server does not have. So does a proxy
    /// through which a redirect reaches an external server, or which protects its other databases.
    pub(crate) fn remove_taps(&mut self, launch: &Launch, keeps_redis: bool) {
        self.tapped.retain(|Route { backend, confines, .. }| {
            let is_redirected =
                launch.application.redirect.values().any(|name| name == backend.name());
            *confines
                || keeps_redis && *backend == BackendKind::Redis
                || is_redirected && !launch.managed.contains(backend)
        });
    }

    /// A warning for each backend that still has a proxy.
    pub(crate) fn latency_warnings(&self) -> Vec<Message> {
        let warning = |route: &Route| {
            let name = route.backend.name();
            if route.confines {
                message!("app-isolate-keeps-proxy", name, line = r#"other-databases: ["*"]"#)
            } else {
                message!("app-keeps-proxy", name)
            }
        };
        self.tapped.iter().map(warning).dedup().collect()
    }

    pub(crate) fn has_accepted_password(&self) -> bool {
        self.taps().any(Tap::has_accepted_password)
    }

    /// The backends that have a proxy.
    pub(crate) fn backends(&self) -> impl Iterator<Item = BackendKind> {
        self.tapped.iter().map(|route| route.backend).dedup()
    }

    /// The backends whose proxies no process has connected to.
    pub(crate) fn silent_backends(&self) -> impl Iterator<Item = BackendKind> {
        self.backends().filter(|backend| {
            self.tapped.iter().all(|route| {
                route.backend != *backend || route.proxy.counts().connections.accepted == 0
            })
        })
    }

    /// Says which `redirect` is missing, if a process has bypassed the proxies to reach what seems
    /// to be a backend. `connected` has the remote ports of its open connections.
    pub(super) fn bypass(&self, connected: &[u16], suspects: Suspects) -> Option<String> {
        let silent = self.silent_backends().next().map(BackendKind::name);

        // The entries for `redirect`, by how their product was guessed.
        let mut by_port = Vec::new();
        let mut by_silence = Vec::new();
        for Dialled { host, port, .. } in self.foreign_addresses(connected) {
            let entry = |protocol: &Protocol| {
                let port = port.unwrap_or(protocol.default_port);
                format!("\"{host}:{port}\": {}", protocol.product)
            };
            let usual = PROTOCOLS.iter().find(|protocol| {
                port.is_some_and(|port| port.abs_diff(protocol.default_port) < NEIGHBOURING_PORTS)
            });
            let is_suspect = match suspects {
                Suspects::UsualPorts => false,
                Suspects::Open => port.is_some_and(|port| connected.contains(&port)),
                Suspects::All => true,
            };

            if let Some(protocol) = usual {
                by_port.push(entry(protocol));
            } else if is_suspect
                && let Some(protocol) =
                    PROTOCOLS.iter().find(|protocol| Some(protocol.product) == silent)
            {
                by_silence.push(entry(protocol));
            }
        }

        // A usual port is the better evidence.
        let entries = if by_port.is_empty() { by_silence } else { by_port };
        if entries.is_empty() {
            return None;
        }
        let entries = entries.join(", ");
        Some(text!("app-needs-redirect", line = format!("redirect: {{ {entries} }}")))
    }

    /// The addresses that the processes have dialled or are `connected` to, other than those that
    /// they were given. Each port is listed once.
    fn foreign_addresses(&self, connected: &[u16]) -> Vec<Dialled> {
        let mut given_ports = Vec::new();
        for address in self.given() {
            let ports =
                address.hosts().map(|host| split_host(host).1.unwrap_or(address.default_port()));
            given_ports.extend(ports);
        }

        let open = connected.iter().map(|&port| Dialled {
            host: "HOST".to_owned(),
            port: Some(port),
            is_unresolved: false,
        });
        let dialled = self.interposer.iter().flat_map(Interposer::dialled).chain(open);

        // Under `isolate`, any connection that was tried is in `allow` or has a denial of its own.
        dialled
            .filter(|dialled| dialled.is_unresolved || !self.is_isolated)
            .unique_by(|dialled| dialled.port)
            .filter(|dialled| dialled.port.is_none_or(|port| !given_ports.contains(&port)))
            .collect()
    }

    /// Sets the condition of the proxies to `backend`, or to all.
    pub fn set(&self, backend: Option<BackendKind>, condition: &Condition) {
        for route in
            self.tapped.iter().filter(|route| backend.is_none_or(|kind| kind == route.backend))
        {
            route.proxy.set(condition.clone());
        }
    }

    pub fn taps(&self) -> impl Iterator<Item = &Tap> {
        self.tapped.iter().map(|route| &*route.tap)
    }

    /// Delivers what the taps hold back.
    pub fn release(&self) {
        for route in &self.tapped {
            route.tap.disarm();
        }
    }
}

impl Route {
    fn open(
        instance: usize,
        Launch { wire, mask, redactor, managed, boundary, .. }: &Launch,
        backend: BackendKind,
        address: &ServerAddress,
        server: String,
    ) -> Result<Self> {
        let decoding = Decoding::of(address);
        let client = name(instance);
        let tap = Tap::new(decoding, &client, backend.name(), wire.sink(), Arc::clone(mask));
        tap.redact(Arc::clone(redactor));
        tap.observe(wire.observer(instance, backend));
        if managed.contains(&backend) {
            tap.accept_passwords();
        }

        let confinement = boundary.as_ref().and_then(|boundary| boundary.confinement(backend));
        let confines = confinement.is_some();
        if let Some(confinement) = confinement {
            tap.confine(confinement);
        }

        let order = Order { server, seed: 0, condition: Condition::default() };
        let proxy = Proxy::start(order, Adapter::default(), Some(Arc::clone(&tap)));
        Ok(Self { backend, proxy: proxy.context("could not start a proxy")?, tap, confines })
    }
}
