//! `neighbour.json`: latencies of the neighbour probe, an unrelated client of the lock server.

use history::event::Nanos;
use serde::{Deserialize, Serialize};
use text::message::text;

use crate::run::NeighbourLatency;
use crate::run::wording::{NO_DATA, duration, point};
use crate::stats::percentiles::{Percentile, Percentiles};

/// Latencies of plain GETs on the lock server, each from its scheduled start.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NeighbourFacts {
    /// Latencies before the load began, in nanoseconds.
    pub quiet_ns: Vec<Nanos>,
    /// Latencies under load, within the measurement window, in nanoseconds.
    pub loaded_ns: Vec<Nanos>,
    /// The number of GETs that got no reply, both before and under load.
    pub failed: u64,
}

/// A one-line summary for reports.
pub fn remark(latency: &NeighbourLatency) -> String {
    let side = |side: Option<&Percentiles>| {
        let max = side.and_then(|side| side.max).map_or_else(|| NO_DATA.to_owned(), duration);
        let at = |percentile| point(side, percentile);
        let what_p50 = at(Percentile::P50);
        let what_p99 = at(Percentile::P99);
        text!("neighbour-latencies", what_p50, what_p99, what_max = max)
    };

    let what = side(latency.loaded.as_ref());
    let what2 = side(latency.quiet.as_ref());
    match latency.failed {
        0 => text!("neighbour-took", what, what2),
        count => text!("neighbour-took-or-failed", what, what2, count),
    }
}
