//! Reads the settings of a managed Redis Cluster.

use plan::{ClusterBackend, Persistence, Promotion};

use crate::scenario::backends::redis::persistence;
use crate::scenario::backends::replicated::managed;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::values::choice;
use crate::scenario::syntax::yaml::Node;

/// The default backend.
pub(crate) const MANAGED: ClusterBackend =
    ClusterBackend::Managed { promotion: Promotion::Automatic, persistence: Persistence::None };

/// Reads `backends.redis-cluster`. A managed Cluster always has three masters with one replica
/// each.
pub(crate) fn backend(node: &Node, errors: &mut Vec<ValidationError>) -> Option<ClusterBackend> {
    let mut fields = managed(node, "redis-cluster", errors)?;
    let choices = [Promotion::Automatic, Promotion::Operator].map(|it| (it.name(), it));
    let promotion = fields.take("promotion");
    let promotion = promotion
        .map_or(Some(Promotion::Automatic), |node| choice("promotion", &choices, node, errors));
    let persistence = persistence(&mut fields, errors);
    fields.finish(errors);

    Some(ClusterBackend::Managed { promotion: promotion?, persistence: persistence? })
}
