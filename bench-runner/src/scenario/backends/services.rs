//! Where the servers of a service are.

use std::collections::BTreeMap;
use std::num::NonZeroU16;

use strategies::strategy::{BackendKind, ServerAddress};

use crate::backends::service::Entry;
use crate::plan::ServiceBackend;
use crate::scenario::backends::addresses::{Environment, Terms, Written, expand, written};
use crate::scenario::syntax::diagnostic::Complaint;
use crate::scenario::syntax::fields::{Fields, Placed};
use crate::scenario::syntax::values::{choice, is_loopback, scalar};
use crate::scenario::syntax::yaml::{Node, Shape};

/// What the servers of a service are if the scenario says nothing.
const fn managed(entry: &Entry) -> ServiceBackend {
    ServiceBackend::Managed { nodes: entry.size }
}

/// What a scenario that `names` these servers says of those of a service, or what goes without saying.
pub fn wanted_or_managed(
    names: &BTreeMap<BackendKind, Placed<ServiceBackend>>,
    entry: &Entry,
) -> ServiceBackend {
    let asked = names.get(&entry.kind);
    asked.map_or_else(|| managed(entry), |asked| asked.value.clone())
}

/// How to write where they are.
fn form(entry: &Entry) -> String {
    format!("write managed: {{ nodes: {} }} or address: {}", entry.size, entry.example)
}

/// The servers of one service.
pub fn backend(
    entry: &Entry,
    node: &Node,
    environment: Environment<'_>,
    complaints: &mut Vec<Complaint>,
) -> Option<ServiceBackend> {
    if let Shape::Scalar(scalar) = &node.shape {
        if scalar.text == "managed" {
            return Some(managed(entry));
        }
        return by_address(entry, (node, Terms::UNSAID), environment, complaints);
    }
    match written(node, &form(entry), complaints)? {
        Written::Managed(node) => managed_nodes(entry, node, complaints),
        Written::Address(node, terms) => by_address(entry, (node, terms), environment, complaints),
    }
}

/// How many servers are started.
fn managed_nodes(
    entry: &Entry,
    node: &Node,
    complaints: &mut Vec<Complaint>,
) -> Option<ServiceBackend> {
    let mut fields = Fields::open(node, "managed", complaints)?;
    let words: Vec<String> = entry.sizes.iter().map(ToString::to_string).collect();
    let choices: Vec<(&str, usize)> =
        words.iter().map(String::as_str).zip(entry.sizes.iter().copied()).collect();
    let asked = fields.take("nodes");
    let nodes = asked.map_or(Some(entry.size), |node| choice("nodes", &choices, node, complaints));
    fields.finish(complaints);
    Some(ServiceBackend::Managed { nodes: nodes? })
}

fn by_address(
    entry: &Entry,
    (node, terms): (&Node, Terms),
    environment: Environment<'_>,
    complaints: &mut Vec<Complaint>,
) -> Option<ServiceBackend> {
    let text = &scalar("address", "a URL", node, complaints)?.text;
    let address = ServerAddress::new(expand(text, node.place, environment, complaints)?);
    if !entry.schemes.contains(&address.scheme()) || address.servers().is_empty() {
        let message = format!("the address is not a {}:// URL", entry.schemes.join(":// or "));
        complaints.push(Complaint::at(node.place, message).remedy(form(entry)));
        return None;
    }
    if let Some(host) = address.hosts().find(|host| !has_good_port(host)) {
        let message = format!("{host} has no port from 1 to 65535");
        complaints.push(Complaint::at(node.place, message).remedy(form(entry)));
        return None;
    }
    let name = |host: &str| host.rsplit_once(':').map_or(host, |(name, _)| name).to_owned();
    let loopback = address.hosts().all(|host| is_loopback(&name(host)));
    if let Some(complaint) = terms.complaint(&address.to_string(), loopback, node.place) {
        complaints.push(complaint);
        return None;
    }
    let Terms { disposable, ceiling } = terms;
    Some(ServiceBackend::Address { address, disposable, ceiling })
}

/// Whether the port of a server is one; it may be left out.
fn has_good_port(host: &str) -> bool {
    // What follows the last colon of an address in brackets is a part of it.
    let port = host.rsplit_once(':').filter(|_| !host.ends_with(']'));
    port.is_none_or(|(_, port)| port.parse::<NonZeroU16>().is_ok())
}
