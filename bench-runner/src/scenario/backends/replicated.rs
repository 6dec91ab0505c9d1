//! Reads the settings of a managed Redis master with replicas.

use plan::{Persistence, ReplicatedBackend};

use crate::scenario::backends::redis::persistence;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{choice, count};
use crate::scenario::syntax::yaml::{Node, Shape};

/// The default backend.
pub(crate) const MANAGED: ReplicatedBackend =
    ReplicatedBackend::Managed { replicas: 1, sentinels: 3, persistence: Persistence::None };

/// The minimum and maximum number of replicas.
pub(crate) const REPLICAS: (u64, u64) = (1, 4);

/// Reads `backends.redis-replicated`.
pub(crate) fn backend(node: &Node, errors: &mut Vec<ValidationError>) -> Option<ReplicatedBackend> {
    let mut fields = managed(node, "redis-replicated", errors)?;
    let replicas = fields.take("replicas");
    let replicas = replicas.map_or(Some(1), |node| count("replicas", REPLICAS, node, errors));
    let sentinels = fields.take("sentinels");
    let choices = [("0", 0), ("3", 3)];
    let sentinels = sentinels.map_or(Some(3), |node| choice("sentinels", &choices, node, errors));
    let persistence = persistence(&mut fields, errors);
    fields.finish(errors);

    let replicas = usize::try_from(replicas?).ok()?;
    Some(ReplicatedBackend::Managed { replicas, sentinels: sentinels?, persistence: persistence? })
}

/// Returns the options under the `managed` key of `node`, which are empty if `node` is just the
/// word `managed`.
pub(crate) fn managed<'n>(
    node: &'n Node,
    backend: &'static str,
    errors: &mut Vec<ValidationError>,
) -> Option<Fields<'n>> {
    const MANAGED: &str = "managed";
    if matches!(&node.shape, Shape::Scalar(scalar) if scalar.text == MANAGED) {
        return Some(Fields::nothing(MANAGED));
    }

    let mut block = Fields::open(node, backend, errors)?;
    let managed = block.need(MANAGED, || {
        ValidationError::at(node.place, format!("{backend} is neither managed nor has an address"))
            .remedy("write `managed`, or see docs/servers.md for external servers")
    });
    block.finish(errors);
    Fields::open(managed?, MANAGED, errors)
}
