//! Reads the settings of a service: a backend other than Redis.

use std::collections::BTreeMap;

use plan::ServiceBackend;
use servers::backends::catalog;
use servers::backends::service::Entry;
use strategies::strategy::BackendKind;

use crate::scenario::backends::addresses::{Environment, Terms, Written, written};
use crate::scenario::backends::external::Reader;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::{Fields, Placed, left_out};
use crate::scenario::syntax::values::choice;
use crate::scenario::syntax::yaml::{Node, Shape};

/// The default backend of a service.
const fn managed(entry: &Entry) -> ServiceBackend {
    ServiceBackend::Managed { nodes: entry.size }
}

/// The backend for the service `entry`: the one that the scenario configures in `names`, or else
/// the managed default.
pub(crate) fn wanted_or_managed(
    names: &BTreeMap<BackendKind, Placed<ServiceBackend>>,
    entry: &Entry,
) -> ServiceBackend {
    let asked = names.get(&entry.kind);
    asked.map_or_else(|| managed(entry), |asked| asked.value.clone())
}

/// The syntax hint for errors.
fn form(entry: &Entry) -> String {
    format!("write managed: {{ nodes: {} }} or address: {}", entry.size, entry.example)
}

/// Reads the servers of one service: managed, or an address.
pub(crate) fn backend(
    entry: &Entry,
    node: &Node,
    environment: Environment<'_>,
    errors: &mut Vec<ValidationError>,
) -> Option<ServiceBackend> {
    if let Shape::Scalar(scalar) = &node.shape {
        if scalar.text == "managed" {
            return Some(managed(entry));
        }
        return by_address(entry, node, Terms::UNSAID, environment, errors);
    }
    match written(node, &form(entry), errors)? {
        Written::Managed(node) => managed_nodes(entry, node, errors),
        Written::Address(terms) => by_address(entry, node, terms, environment, errors),
    }
}

/// Reads the node count of a managed service.
fn managed_nodes(
    entry: &Entry,
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> Option<ServiceBackend> {
    let mut fields = Fields::open(node, "managed", errors)?;
    let words: Vec<String> = entry.sizes.iter().map(ToString::to_string).collect();
    let choices: Vec<(&str, usize)> =
        words.iter().map(String::as_str).zip(entry.sizes.iter().copied()).collect();
    let asked = fields.take("nodes");
    let nodes = asked.map_or(Some(entry.size), |node| choice("nodes", &choices, node, errors));
    fields.finish(errors);
    Some(ServiceBackend::Managed { nodes: nodes? })
}

fn by_address(
    entry: &Entry,
    node: &Node,
    terms: Terms,
    environment: Environment<'_>,
    errors: &mut Vec<ValidationError>,
) -> Option<ServiceBackend> {
    let Some(provider) = catalog::provider(entry.kind) else {
        errors.push(left_out(node.place, entry.kind.name(), entry.kind.name()));
        return None;
    };
    let address = Reader { provider, form: &form(entry), environment, errors }.read(node, terms)?;
    let Terms { disposable, ceiling } = terms;
    Some(ServiceBackend::Address { address, disposable, ceiling })
}
