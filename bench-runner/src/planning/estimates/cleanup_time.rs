//! Estimates how long it takes to read, check and delete the keys that a trial used.
//!
//! Here a *key* is a logical lock key, and a *name* is one of the server-side keys that it uses. A
//! *ceiling* is the rate limit of an external server.

use std::time::Duration;

use plan::checks::{PERMITS_COUNTED_MAX, PERMITS_COUNTED_WITHIN};
use plan::resolved::ResolvedCell;
use plan::{Backends, Cell};
use servers::backends::lock_objects::BATCH;
use strategies::strategy::BackendKind;
use workloads::workload::Demand;

use crate::planning::matrix::cells::planned_operations;

/// A rough estimate of the names that a server looks up or deletes per second, in batches.
const NAMES_PER_SECOND: f64 = 50_000.0;
/// A rough estimate of the sequential requests per second.
const ROUND_TRIPS_PER_SECOND: f64 = 5_000.0;
/// An upper bound on the commands that read the protected resource of one key.
const RESOURCE_READS: f64 = 5.0;
/// An upper bound on the names in the protected resource of one key.
const RESOURCE_NAMES: f64 = 7.0;

/// The cleanup time of one trial of `cell`, allowing for ceilings. It is rounded down to a tenth of
/// a second, because the general per-trial overhead covers the rest.
pub(crate) fn of(cell: &Cell, backends: &Backends) -> Duration {
    let seconds = cell.resolve().map_or(0.0, |cell| seconds(&cell, backends));
    Duration::try_from_secs_f64((seconds * 10.0).floor() / 10.0).unwrap_or_default()
}

fn seconds(cell: &ResolvedCell, backends: &Backends) -> f64 {
    let key_space = f64::from(cell.workload.keys(cell.clients.total()));
    // The expected number of distinct keys under a uniform choice. A skewed one uses fewer.
    let keys = key_space * (1.0 - (-planned_operations(cell) / key_space).exp());
    let batch = BATCH as f64;

    let external = |kind| backends.spec(kind).and_then(|it| it.external().first().cloned());
    // The time for `requests` requests under the ceiling of `kind`. Without a ceiling, they take
    // `unlimited` seconds.
    let time_for = |kind, requests: f64, unlimited: f64| {
        let ceiling = external(kind).and_then(|it| it.ceiling);
        ceiling.map_or(unlimited, |it| unlimited.max(requests / it.operations))
    };

    let mut seconds = 0.0;
    if cell.workload.register() && cell.workload.database().is_none() {
        let reads = keys * RESOURCE_READS;
        let names = keys * RESOURCE_NAMES;
        let unlimited = (reads + names) / NAMES_PER_SECOND;
        seconds += time_for(BackendKind::Witness, reads + names / batch, unlimited);
    }

    let Some(&kind) = cell.needs.first() else { return seconds };
    // Each name is looked up, then deleted.
    let names = 2.0 * keys * cell.strategy.objects("").len() as f64;
    let requests = if kind == BackendKind::RedisCluster { names } else { names / batch };
    seconds += time_for(kind, requests, names / NAMES_PER_SECOND);

    if let Demand::Permits(limit) = cell.workload.demand() {
        // The leak check acquires and releases every permit once more.
        let permits = keys * f64::from(limit.get());
        let requests = if permits <= PERMITS_COUNTED_MAX as f64 { 2.0 * permits } else { 0.0 };
        let counting = time_for(kind, requests, requests / ROUND_TRIPS_PER_SECOND);
        seconds += counting.min(PERMITS_COUNTED_WITHIN.as_secs_f64());
    }
    seconds
}

#[cfg(test)]
mod tests {
    use crate::planning;
    use crate::scenario::Scenario;

    #[test]
    fn the_estimate_follows_the_used_keys_and_the_ceiling() {
        let seconds = |items: u32, ceiling: u32| {
            let text = format!(
                "name: x\nstrategies: [redis-lua]\nworkloads: [seckill: {{ items: {items} }}]\nload: [constant: {{ rate: 10/s }}]\n\
                 warmup: 0s\nmeasure: 100s\ntrials: 1\ncontrols: false\n\
                 backends: {{ witness: {{ address: 'redis://127.0.0.1:1', ceiling: {{ operations: {ceiling}/s, connections: 99 }} }} }}"
            );
            let plan = planning::plan(&Scenario::parse("s.yaml", &text, &|_| None));
            planning::estimates::duration(&plan.expect("a plan"), 1).as_secs() - 100
        };
        assert_eq!([seconds(4, 500), seconds(100_000, 500), seconds(100_000, 50_000)], [0, 10, 0]);
    }
}
