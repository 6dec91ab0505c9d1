//! Decides which connections of an application are permitted, and keeps those that were not.

use std::collections::{BTreeSet, HashSet};
use std::net::{Ipv4Addr, SocketAddr, ToSocketAddrs as _};
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use strategies::application::Application;
use strategies::net::address::split_host;
use strategies::strategy::ServerAddress;
use system::connect_filter::{Call, Destination, Judge};
use system::listeners;
use system::listeners::canonical;

use super::denial::{Denial, describe, describe_for_build, is_web, server_at};
use super::sockets;
use crate::redirect_address::RedirectAddress;

/// Where the C library asks for users and hosts, and sends its log, and where PostgreSQL's client
/// asks for Kerberos tickets.
const SYSTEM_SOCKETS: [&str; 8] = [
    "/dev/log",
    "/run/.heim_org.h5l.kcm-socket",
    "/run/avahi-daemon",
    "/run/dbus",
    "/run/nscd",
    "/run/nslcd",
    "/run/systemd",
    "/var/lib/sss/pipes",
];

/// The most destinations that an error names.
const DENIALS_MAX: usize = 8;

/// The variables in which build tools look for a proxy.
const PROXY_VARIABLES: [&str; 4] = ["http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"];

/// What the processes of an application are doing.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// They build it, and may download.
    Build,
    /// They prepare its servers, or are part of it.
    Run,
}

pub(super) struct Policy {
    application: Application,
    stage: Stage,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The entries of `allow`, and the servers of the run in the same form.
    permitted: BTreeSet<String>,
    /// The destinations that were permitted before. They are cached because an application may
    /// connect for every request.
    known: HashSet<Destination>,
    /// The inodes of the sockets on which the application listens.
    own_listeners: HashSet<u64>,
    denials: Vec<Denial>,
}

/// Whether `entry`, which is `host:port`, is `address`. A name is resolved anew, because its
/// addresses may change.
fn resolves_to(entry: &str, address: SocketAddr) -> bool {
    let (host, port) = split_host(entry);
    port == Some(address.port())
        && (host, 0).to_socket_addrs().is_ok_and(|mut resolved| {
            resolved.any(|found| canonical(found.ip()) == canonical(address.ip()))
        })
}

/// The `host:port` in the `url` of a proxy, which may have a scheme and a login.
fn server_of(url: &str) -> &str {
    url.trim_end_matches('/').rsplit(['/', '@']).next().unwrap_or_default()
}

/// The inodes of the sockets that listen at `destination`; `None` if it is on another host.
fn listeners_at(destination: &Destination) -> Option<Vec<u64>> {
    match destination {
        Destination::Tcp(address) => {
            listeners::is_local(address.ip()).then(|| listeners::at_address(*address))
        }
        Destination::Unix(path) => Some(listeners::at_path(path)),
    }
}

impl State {
    fn is_permitted(&self, destination: &Destination) -> bool {
        match destination {
            Destination::Tcp(address) => {
                self.permitted.iter().any(|entry| resolves_to(entry, *address))
            }
            Destination::Unix(path) => {
                let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
                let target = real(path);
                self.permitted.iter().any(|entry| real(entry.as_ref()) == target)
                    || SYSTEM_SOCKETS.iter().any(|system| target.starts_with(system))
            }
        }
    }

    /// Whether these `listeners` exist, and all belong to the application.
    fn are_own(&self, listeners: &[u64]) -> bool {
        !listeners.is_empty() && listeners.iter().all(|inode| self.own_listeners.contains(inode))
    }

    fn deny(&mut self, denial: Denial) {
        let is_new = self.denials.iter().all(|earlier| earlier.destination != denial.destination);
        if is_new && self.denials.len() < DENIALS_MAX {
            self.denials.push(denial);
        }
    }
}

impl Policy {
    pub(super) fn new(application: Application, stage: Stage) -> Self {
        let mut permitted: BTreeSet<_> = application.allow.iter().cloned().collect();
        if stage == Stage::Build {
            let proxies = PROXY_VARIABLES.iter().filter_map(|name| std::env::var(name).ok());
            permitted.extend(proxies.map(|url| server_of(&url).to_owned()));
        }
        Self { application, stage, state: Mutex::new(State { permitted, ..State::default() }) }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Permits connections to the `port` that a process is told to listen on.
    pub(super) fn permit_port(&self, port: u16) {
        self.state().permitted.insert(format!("{}:{port}", Ipv4Addr::LOCALHOST));
    }

    pub(super) fn permit(&self, servers: &[ServerAddress]) {
        let mut state = self.state();
        for server in servers {
            state.permitted.extend(server.socket());
            for (host, port) in server.hosts().map(split_host) {
                state
                    .permitted
                    .insert(format!("[{host}]:{}", port.unwrap_or(server.default_port())));
            }
        }
    }

    /// The denials so far, except those at whose destination the application has since begun to
    /// listen.
    pub(super) fn denials(&self) -> Vec<Denial> {
        let mut state = self.state();
        let mut denials = std::mem::take(&mut state.denials);
        denials.retain(|denial| {
            if !denial.may_become_own {
                return true;
            }
            let listeners = denial.destination.as_ref().and_then(listeners_at);
            !listeners.is_some_and(|listeners| state.are_own(&listeners))
        });
        state.denials.clone_from(&denials);
        denials
    }

    /// Describes the denials so far, with their remedy; `None` if there are none.
    pub(super) fn describe_denials(&self) -> Option<String> {
        match self.stage {
            Stage::Build => describe_for_build(&self.denials(), &self.application),
            Stage::Run => describe(&self.denials(), &self.application),
        }
    }

    /// Whether `redirect` should have replaced `destination`.
    fn is_redirected(&self, destination: &Destination) -> bool {
        match destination {
            Destination::Tcp(address) => self.application.redirect.keys().any(|entry| {
                let redirected = RedirectAddress::parse(entry);
                // As in the preloaded library, a name matches its port on every host.
                redirected.port == Some(address.port())
                    && redirected.ip().is_none_or(|ip| canonical(ip) == canonical(address.ip()))
            }),
            Destination::Unix(path) => {
                sockets::redirected(&self.application).iter().any(|(_, socket)| socket.is_at(path))
            }
        }
    }

    /// Decides whether the thread `pid` may connect to `destination`, and records a denial if not.
    fn permits_connection(&self, pid: u32, destination: Destination) -> bool {
        let mut state = self.state();
        if state.known.contains(&destination) {
            return true;
        }

        let is_redirected = self.is_redirected(&destination);
        let is_download = self.stage == Stage::Build && is_web(&destination);
        let is_unrestricted = !self.application.is_isolated() && !is_redirected;
        if is_unrestricted || is_download || state.is_permitted(&destination) {
            state.known.insert(destination);
            return true;
        }

        // A connection that will fail anyway is harmless, unless it was meant for a server.
        let is_of_server = is_redirected || server_at(&self.application, &destination).is_some();
        let leads_nowhere = match &destination {
            // Redirected names resolve to such an address.
            Destination::Tcp(address) => address.ip().is_multicast(),
            // Libraries try the sockets of many optional services.
            Destination::Unix(path) => path.is_absolute() && !path.exists(),
        };
        if leads_nowhere && !is_of_server {
            return true;
        }

        // The processes of an application may connect to each other.
        let listeners = listeners_at(&destination);
        if listeners.as_ref().is_some_and(|listeners| state.are_own(listeners)) {
            state.denials.retain(|denial| denial.destination.as_ref() != Some(&destination));
            state.known.insert(destination);
            return true;
        }

        let may_become_own =
            !is_of_server && listeners.is_some_and(|listeners| listeners.is_empty());
        state.deny(Denial {
            destination: Some(destination),
            is_redirected,
            may_become_own,
            ..Denial::of(pid)
        });
        false
    }
}

impl Judge for Policy {
    fn permits(&self, pid: u32, call: Call) -> bool {
        match call {
            Call::Connect(destination) => self.permits_connection(pid, destination),
            Call::Listen(inode) => {
                self.state().own_listeners.insert(inode);
                true
            }
            Call::Unreadable if self.application.is_isolated() => {
                self.state().deny(Denial::of(pid));
                false
            }
            Call::Unreadable | Call::Other => true,
        }
    }
}
