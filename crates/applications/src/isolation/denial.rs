//! A connection that was denied, and the line of the scenario that would change that.

use std::net::Ipv4Addr;

use itertools::Itertools as _;
use strategies::application::Application;
use strategies::net::protocol::PROTOCOLS;
use system::connect_filter::Destination;
use system::listeners::canonical;
use text::message::text;

use super::sockets;

#[derive(Clone)]
pub(super) struct Denial {
    pub(super) program: String,
    /// `None` if the process could not be inspected.
    pub(super) destination: Option<Destination>,
    /// Whether `redirect` has the destination, so that the program must have avoided the preloaded
    /// library.
    pub(super) is_redirected: bool,
    /// Whether nothing listened there. The application may be waiting for a process of its own.
    pub(super) may_become_own: bool,
}

/// The server of a product that usually listens at some destination.
pub(super) struct Server {
    /// The key that the server would have in `redirect`.
    address: String,
    product: &'static str,
}

impl Denial {
    /// A denial for the thread `pid`, with an unknown destination.
    pub(super) fn of(pid: u32) -> Self {
        let executable = std::fs::read_link(format!("/proc/{pid}/exe")).ok();
        let program = match executable.as_ref().and_then(|path| path.file_name()) {
            Some(name) => name.to_string_lossy().into_owned(),
            None => std::fs::read_to_string(format!("/proc/{pid}/comm"))
                .unwrap_or_default()
                .trim()
                .to_owned(),
        };
        Self { program, destination: None, is_redirected: false, may_become_own: false }
    }
}

/// `destination` as `allow` takes it.
fn written(destination: &Destination) -> String {
    match destination {
        Destination::Tcp(address) if canonical(address.ip()) == Ipv4Addr::LOCALHOST => {
            format!("localhost:{}", address.port())
        }
        Destination::Tcp(address) => address.to_string(),
        Destination::Unix(path) => path.display().to_string(),
    }
}

/// Whether `destination` has the port of HTTP or HTTPS.
pub(super) const fn is_web(destination: &Destination) -> bool {
    matches!(destination, Destination::Tcp(address) if matches!(address.port(), 80 | 443))
}

fn allow_line(entries: &[String]) -> String {
    format!("allow: [{}]", entries.iter().unique().map(|entry| format!("{entry:?}")).join(", "))
}

/// Describes the `denials` of a build, which has no servers; `None` if there are none.
pub(super) fn describe_for_build(denials: &[Denial], application: &Application) -> Option<String> {
    let mut connections = Vec::new();
    let mut allow = application.allow.clone();
    for Denial { program, destination, .. } in denials {
        let address = destination.as_ref().map(written);
        connections.push(format!("{program} → {}", address.as_deref().unwrap_or("?")));
        allow.extend(address);
    }
    let connections = connections.join(", ");
    (!denials.is_empty()).then(|| text!("app-build-denied", connections, line = allow_line(&allow)))
}

/// The server that usually listens at `destination`, judging by its port or the name of its socket.
pub(super) fn server_at(application: &Application, destination: &Destination) -> Option<Server> {
    // No single server can take the place of a Sentinel.
    let mut plain = PROTOCOLS.iter().filter(|protocol| protocol.topology == protocol.product);
    match destination {
        Destination::Tcp(address) => {
            let protocol = plain.find(|protocol| protocol.default_port == address.port())?;
            Some(Server { address: written(destination), product: protocol.product })
        }
        Destination::Unix(path) => {
            let (product, port) = sockets::server_at(application, path)?;
            let port =
                port.unwrap_or(plain.find(|protocol| protocol.product == product)?.default_port);
            Some(Server { address: format!("localhost:{port}"), product })
        }
    }
}

/// One line for each kind of remedy that `denials` need; `None` if there are no denials.
pub(super) fn describe(denials: &[Denial], application: &Application) -> Option<String> {
    // A remedy repeats the existing entries of its option, so that it can replace the whole line.
    let mut lines = Vec::new();
    let mut to_servers = Vec::new();
    let mut to_others = Vec::new();
    let mut redirect = application.redirect.clone();
    let mut allow = application.allow.clone();

    for Denial { program: name, destination, is_redirected, .. } in denials {
        let Some(destination) = destination else {
            lines.push(text!("app-isolate-unreadable", name));
            continue;
        };
        let address = written(destination);
        if *is_redirected {
            lines.push(text!("app-redirect-missed", name, address));
        } else if let Some(server) = server_at(application, destination) {
            to_servers.push(format!("{name} → {address}"));
            redirect.insert(server.address, server.product.to_owned());
        } else {
            to_others.push(format!("{name} → {address}"));
            allow.push(address);
        }
    }

    if !to_servers.is_empty() {
        let entries =
            redirect.iter().map(|(address, product)| format!("{address:?}: {product}")).join(", ");
        let line = format!("redirect: {{ {entries} }}");
        lines.push(text!("app-isolate-needs-redirect", connections = to_servers.join(", "), line));
    }
    if !to_others.is_empty() {
        let line = allow_line(&allow);
        lines.push(text!("app-isolate-needs-allow", connections = to_others.join(", "), line));
    }
    if denials.iter().filter_map(|denial| denial.destination.as_ref()).any(is_web) {
        lines.push(text!("app-isolate-needs-build"));
    }
    (!lines.is_empty()).then(|| lines.join("\n"))
}
