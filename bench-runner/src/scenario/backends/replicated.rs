//! Reads the settings of a managed Redis master with replicas.

use crate::plan::{Persistence, ReplicatedBackend};
use crate::scenario::backends::redis::persistence;
use crate::scenario::syntax::diagnostic::Complaint;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::{choice, count};
use crate::scenario::syntax::yaml::{Node, Shape};

/// The default backend.
pub const MANAGED: ReplicatedBackend =
    ReplicatedBackend::Managed { replicas: 1, sentinels: 3, persistence: Persistence::None };

/// The minimum and maximum number of replicas.
pub const REPLICAS: (u64, u64) = (1, 4);

/// A master and its replicas.
pub fn backend(node: &Node, complaints: &mut Vec<Complaint>) -> Option<ReplicatedBackend> {
    let mut fields = managed(node, "redis-replicated", complaints)?;
    let replicas = fields.take("replicas");
    let replicas =
        replicas.map_or(Some(1), |node| count("replicas", REPLICAS, node, complaints))?;
    let sentinels = fields.take("sentinels");
    let choices = [("0", 0), ("3", 3)];
    let sentinels =
        sentinels.map_or(Some(3), |node| choice("sentinels", &choices, node, complaints))?;
    let persistence = persistence(&mut fields, complaints)?;
    fields.finish(complaints);
    let replicas = usize::try_from(replicas).ok()?;
    Some(ReplicatedBackend::Managed { replicas, sentinels, persistence })
}

/// Opens the options under `managed`; the bare word `managed` has none.
pub fn managed<'n>(
    node: &'n Node,
    backend: &'static str,
    complaints: &mut Vec<Complaint>,
) -> Option<Fields<'n>> {
    const MANAGED: &str = "managed";
    if matches!(&node.shape, Shape::Scalar(scalar) if scalar.text == MANAGED) {
        return Some(Fields::nothing(MANAGED));
    }
    let mut block = Fields::open(node, backend, complaints)?;
    let managed = block.need(MANAGED, || {
        Complaint::at(node.place, format!("{backend} is neither managed nor has an address"))
            .remedy("write `managed`, or see docs/servers.md for external servers")
    });
    block.finish(complaints);
    Fields::open(managed?, MANAGED, complaints)
}
