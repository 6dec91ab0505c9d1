//! The backends that the instruments of a trial observe, and whether their ceilings allow it.

use agents::ceilings::estimate::{describe_excess, uses};
use agents::ceilings::guard::Guard;
use plan::Ceiling;
use plan::neighbour::Neighbour;
use plan::resolved::ResolvedCell;
use servers::backends::backend::Backend;
use servers::backends::redis::replicated::SENTINEL_PREFIX;
use strategies::net::ceiling::Allowance;
use strategies::strategy::{BackendKind, ServerAddress};

use crate::testbed::Testbed;
use crate::trial::instruments::pings::{Node, PERIOD};
use crate::trial::spec::TrialSpec;

/// The largest part of a ceiling's rate that pings may take.
const CEILING_SHARE_MAX: f64 = 0.05;

/// The most commands that a node gets in one second: a login, the pings before and under load, and
/// a reading of its statistics.
const PEAK_COMMANDS: f64 = 15.0;

/// What the controller asks of a ceiling.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Demand {
    Pings,
    /// Samples have a connection of their own, and need no more than the pings.
    PingsAndSamples,
}

/// A backend that a trial uses.
pub(crate) struct Target {
    pub(super) kind: BackendKind,
    /// The names of its servers in `trial.json`.
    pub(super) servers: Vec<String>,
    /// Its nodes, without Sentinels, which serve no lock.
    pub(super) nodes: Vec<Node>,
    pub(super) is_external: bool,
    /// Whether the controller pings it, and asks it for statistics even if it is external.
    pub(super) is_probed: bool,
}

impl Target {
    /// The backends of the lock, the resource or the application of `job`.
    pub(super) fn all(testbed: &Testbed, job: &TrialSpec) -> Vec<Self> {
        let is_used = |kind| {
            uses(&job.cell, kind) && (kind != BackendKind::Witness || job.cell.workload.register())
        };
        let used = testbed.backends().filter(|backend| is_used(backend.kind()));
        used.map(|backend| Self::of(backend, testbed, job)).collect()
    }

    fn of(backend: &dyn Backend, testbed: &Testbed, job: &TrialSpec) -> Self {
        let nodes = backend.nodes().into_iter().filter(|it| !it.0.starts_with(SENTINEL_PREFIX));
        let nodes = nodes.map(|(name, address)| Node {
            route: testbed.route(&name, &address, job.reach(0)),
            name,
            address,
        });

        let infos = backend.infos();
        Self {
            kind: backend.kind(),
            nodes: nodes.collect(),
            is_external: infos.values().any(|info| !info.managed),
            servers: infos.into_keys().collect(),
            is_probed: false,
        }
    }

    /// Whether it is a Redis under test, which counts reads from sockets instead of requests.
    pub(super) const fn counts_reads(&self) -> bool {
        use BackendKind::{Redis, RedisCluster, RedisQuorum, RedisReplicated};
        matches!(self.kind, Redis | RedisQuorum | RedisReplicated | RedisCluster)
    }

    /// The servers on which a survey can make the requests countable. Replication rules that out.
    pub(super) fn surveyed(&self) -> Vec<ServerAddress> {
        if self.is_external || !self.counts_reads() || self.kind == BackendKind::RedisReplicated {
            return Vec::new();
        }
        self.nodes.iter().map(|node| node.address.clone()).collect()
    }

    /// Whether its ceilings allow `demand` beside the load of `cell`. If so, `guard` counts one more
    /// connection to each node from now on.
    pub(super) fn has_room(
        &self,
        demand: Demand,
        cell: &ResolvedCell,
        neighbour: Option<Neighbour>,
        guard: &mut Guard,
    ) -> bool {
        // The nodes of a quorum have a ceiling each, and those of other backends share one.
        let allowance = |node: &Node| Allowance::of(&node.address).ok().flatten();
        let mut deployments = self.nodes.chunk_by(|one, next| allowance(one) == allowance(next));

        deployments.all(|nodes| {
            let Some(Allowance { ceiling: (operations, connections), .. }) = allowance(&nodes[0])
            else {
                return true;
            };
            let count = u32::try_from(nodes.len()).unwrap_or(u32::MAX);
            let mut rest = beside_pings(Ceiling { operations, connections }, count);
            if demand == Demand::PingsAndSamples {
                rest = rest.and_then(|rest| beside_pings(rest, count));
            }
            rest.is_some_and(|rest| describe_excess(neighbour, cell, self.kind, rest).is_none())
                && guard.admit(&nodes[0].address, count)
        })
    }
}

/// What pings to this many `nodes` leave of `ceiling`; `None` if they would take too much of it.
fn beside_pings(ceiling: Ceiling, nodes: u32) -> Option<Ceiling> {
    let rate = f64::from(nodes) / PERIOD.as_secs_f64();
    if rate > CEILING_SHARE_MAX * ceiling.operations {
        return None;
    }
    Some(Ceiling {
        operations: ceiling.operations - f64::from(nodes) * PEAK_COMMANDS,
        connections: ceiling.connections.checked_sub(nodes)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pings_take_no_noticeable_part_of_a_ceiling() {
        let ceiling = |operations, connections| Ceiling { operations, connections };
        assert_eq!(beside_pings(ceiling(200.0, 10), 1), Some(ceiling(185.0, 9)));
        assert_eq!(beside_pings(ceiling(200.0, 10), 3), None);
        assert_eq!(beside_pings(ceiling(9000.0, 2), 3), None);
    }
}
