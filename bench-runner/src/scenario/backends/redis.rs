//! Reads the settings of standalone Redis servers: a single one, or the nodes of a quorum.

use plan::{Persistence, RedisBackend};
use redis::IntoConnectionInfo;
use servers::backends::redis::provider::Redis;

use crate::scenario::backends::addresses::{Environment, Terms, Written, written};
use crate::scenario::backends::external::Reader;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::fields::{Fields, Placed};
use crate::scenario::syntax::values::{choice, count};
use crate::scenario::syntax::yaml::{Node, Shape};

/// The default backend.
pub(crate) const MANAGED: RedisBackend = RedisBackend::Managed { persistence: Persistence::None };

/// The default number of quorum nodes.
pub(crate) const NODES: usize = 5;

/// The minimum and maximum number of quorum nodes.
const NODES_RANGE: (u64, u64) = (3, 9);

const FORM: &str = "write managed: { persistence: none } or address: redis://127.0.0.1:6379";

const QUORUM_FORM: &str = "write managed: { nodes: 5 }, or a list of addresses: \
    [redis://127.0.0.1:7001, redis://127.0.0.1:7002, redis://127.0.0.1:7003]";

/// Whether both are the same server, as far as their addresses tell.
pub(crate) fn same_server(one: &RedisBackend, other: &RedisBackend) -> bool {
    let server = |backend: &RedisBackend| match backend {
        RedisBackend::Address { address, .. } => address
            .with_login("", "")
            .reveal()
            .into_connection_info()
            .ok()
            .map(|info| info.addr().to_string()),
        RedisBackend::Managed { .. } => None,
    };
    matches!((server(one), server(other)), (Some(one), Some(other)) if one == other)
}

/// Reads one Redis server: managed, or an address.
pub(crate) fn backend(
    node: &Node,
    environment: Environment<'_>,
    errors: &mut Vec<ValidationError>,
) -> Option<RedisBackend> {
    if let Shape::Scalar(scalar) = &node.shape {
        if scalar.text == "managed" {
            return Some(MANAGED);
        }
        return by_address(node, Terms::UNSAID, environment, errors);
    }
    match written(node, FORM, errors)? {
        Written::Managed(node) => managed(node, errors),
        Written::Address(terms) => by_address(node, terms, environment, errors),
    }
}

fn managed(node: &Node, errors: &mut Vec<ValidationError>) -> Option<RedisBackend> {
    let mut fields = Fields::open(node, "managed", errors)?;
    let persistence = persistence(&mut fields, errors);
    fields.finish(errors);
    Some(RedisBackend::Managed { persistence: persistence? })
}

/// Reads the persistence mode of managed servers; the default is none.
pub(crate) fn persistence(
    fields: &mut Fields<'_>,
    errors: &mut Vec<ValidationError>,
) -> Option<Persistence> {
    let choices = [
        ("none", Persistence::None),
        ("aof-everysec", Persistence::AofEverysec),
        ("aof-always", Persistence::AofAlways),
    ];
    match fields.take("persistence") {
        Some(node) => choice("persistence", &choices, node, errors),
        None => Some(Persistence::None),
    }
}

/// A quorum of identical managed servers.
struct ManagedQuorum {
    nodes: usize,
    backend: RedisBackend,
}

/// The nodes of `redis-quorum`: managed, or one address each.
pub(crate) fn quorum(
    node: &Node,
    environment: Environment<'_>,
    errors: &mut Vec<ValidationError>,
) -> Vec<Placed<RedisBackend>> {
    let managed = |ManagedQuorum { nodes, backend }| {
        vec![Placed { value: backend, place: node.place }; nodes]
    };

    match &node.shape {
        Shape::Scalar(scalar) if scalar.text == "managed" => {
            managed(ManagedQuorum { nodes: NODES, backend: MANAGED })
        }
        Shape::List(items) => {
            let nodes = addresses(items, environment, errors);
            errors.extend(reject_size(items, node.place));
            nodes
        }
        Shape::Map(_) => managed_quorum(node, errors).map_or_default(managed),
        Shape::Scalar(_) => {
            errors.push(
                ValidationError::at(node.place, "a quorum needs more than one server")
                    .remedy(QUORUM_FORM),
            );
            Vec::new()
        }
    }
}

/// Returns a validation error if the number of `items` is not that of a valid quorum.
fn reject_size(items: &[Node], place: Place) -> Option<ValidationError> {
    let (least, most) = NODES_RANGE;
    if (least..=most).contains(&(items.len() as u64)) {
        return reject_even(items.len(), place);
    }
    let problem = format!("a quorum has {least} to {most} nodes, this one has {}", items.len());
    Some(ValidationError::at(place, problem))
}

/// Reads `redis-quorum` as a mapping, whose only key is `managed`.
fn managed_quorum(node: &Node, errors: &mut Vec<ValidationError>) -> Option<ManagedQuorum> {
    let mut fields = Fields::open(node, "redis-quorum", errors)?;
    let managed = fields.need("managed", || {
        let problem = "a quorum is either managed or has a list of addresses";
        ValidationError::at(node.place, problem).remedy(QUORUM_FORM)
    });
    let found = managed.and_then(|node| managed_nodes(node, errors));
    fields.finish(errors);
    found
}

/// Reads a list with one address per quorum node.
fn addresses(
    items: &[Node],
    environment: Environment<'_>,
    errors: &mut Vec<ValidationError>,
) -> Vec<Placed<RedisBackend>> {
    let nodes = items.iter().filter_map(|item| {
        let value = backend(item, environment, errors)?;
        if matches!(value, RedisBackend::Managed { .. }) {
            errors.push(
                ValidationError::at(item.place, "each node in the list must be an address")
                    .remedy(QUORUM_FORM),
            );
            return None;
        }
        Some(Placed { value, place: item.place })
    });
    nodes.collect()
}

/// Reads the node count and the settings of a managed quorum.
fn managed_nodes(node: &Node, errors: &mut Vec<ValidationError>) -> Option<ManagedQuorum> {
    let mut fields = Fields::open(node, "managed", errors)?;
    let nodes = match fields.take("nodes") {
        Some(node) => count("nodes", NODES_RANGE, node, errors),
        None => Some(NODES as u64),
    };
    let persistence = persistence(&mut fields, errors);
    fields.finish(errors);

    let nodes = usize::try_from(nodes?).ok()?;
    errors.extend(reject_even(nodes, node.place));
    Some(ManagedQuorum { nodes, backend: RedisBackend::Managed { persistence: persistence? } })
}

/// Returns a validation error if the number of nodes is even.
fn reject_even(nodes: usize, place: Place) -> Option<ValidationError> {
    if !nodes.is_multiple_of(2) {
        return None;
    }

    let less = nodes - 1;
    let words = format!("a quorum of {nodes} nodes tolerates no more failures than one of {less}");
    let remedy = format!("write {less} or {} nodes", nodes + 1);
    Some(ValidationError::at(place, words).remedy(remedy))
}

fn by_address(
    node: &Node,
    terms: Terms,
    environment: Environment<'_>,
    errors: &mut Vec<ValidationError>,
) -> Option<RedisBackend> {
    let form = "write redis://user:password@host:6379, rediss:// for TLS, or unix:///path";
    let address =
        Reader { provider: &Redis::Standalone, form, environment, errors }.read(node, terms)?;
    let Terms { disposable, ceiling } = terms;
    Some(RedisBackend::Address { address, disposable, ceiling })
}
