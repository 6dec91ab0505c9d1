//! Reads the settings of a managed Redis Cluster.

use crate::plan::{ClusterBackend, Persistence, Promotion};
use crate::scenario::backends::redis::persistence;
use crate::scenario::backends::replicated::managed;
use crate::scenario::syntax::diagnostic::Complaint;
use crate::scenario::syntax::values::choice;
use crate::scenario::syntax::yaml::Node;

/// The default backend.
pub const MANAGED: ClusterBackend =
    ClusterBackend::Managed { promotion: Promotion::Automatic, persistence: Persistence::None };

/// Three masters with a replica each.
pub fn backend(node: &Node, complaints: &mut Vec<Complaint>) -> Option<ClusterBackend> {
    let mut fields = managed(node, "redis-cluster", complaints)?;
    let choices = [Promotion::Automatic, Promotion::Operator].map(|it| (it.name(), it));
    let promotion = fields.take("promotion");
    let promotion = promotion.map_or(Some(Promotion::Automatic), |node| {
        choice("promotion", &choices, node, complaints)
    })?;
    let persistence = persistence(&mut fields, complaints)?;
    fields.finish(complaints);
    Some(ClusterBackend::Managed { promotion, persistence })
}
