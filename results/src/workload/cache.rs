//! Cache results, computed from the operations and the final state of the resource.

use history::event::{Nanos, Outcome};
use history::http::request::HttpRequest;
use history::operation::Operation;
use history::paging::array::Paged;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::analysis::op_set::OpSet;
use crate::analysis::window::Window;
use crate::http::HttpTrial;
use crate::stats::percentiles::Percentiles;
use crate::workload::rebuilds::{Kind, duplicates};

/// Cache results over all trials. Reads cover the measured windows; rebuilds cover whole trials.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Cache {
    /// Reads that found the value fresh.
    pub hits: u64,
    /// Reads that missed and requested the lock.
    pub missed: u64,
    /// Hits / reads.
    pub hit_ratio: Option<f64>,
    /// Misses served with the expired value while another reader rebuilt it.
    pub served_stale: u64,
    /// Acquire latency of readers that then found the value already rebuilt.
    pub reader_wait_us: Option<Percentiles>,
    /// Rebuilds that began.
    pub rebuilds: u64,
    /// Rebuilds that began while another rebuild of the same expired value was definitely in
    /// progress.
    pub concurrent_duplicates: u64,
    /// Rebuilds that began after another rebuild of the same expired value had been written.
    pub serial_duplicates: u64,
    /// Rebuilds that began after all earlier rebuilds of the same expired value had produced no
    /// result or had no known end. They are not violations.
    pub excused_duplicates: u64,
    /// Values that were written over a newer one.
    pub stale_overwrites: u64,
}

/// Read counters. They are updated for every workload, but meaningful only for a cache.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Reads {
    /// Reads that were served without requesting the lock.
    hits: u64,
    /// Reads that requested the lock.
    missed: u64,
    /// Reads that were served although the lock was denied.
    stale: u64,
}

impl Reads {
    pub(crate) fn count(&mut self, operation: &Operation) {
        let served = operation.outcome == Outcome::Granted;
        if operation.acquire_call == 0 {
            if served {
                self.hits += 1;
            }
        } else {
            self.missed += 1;
            if served && operation.took_stale_value() {
                self.stale += 1;
            }
        }
    }
}

/// Returns the cache results, and the wait time of each reader within `window` that found the value
/// already rebuilt. `None` if the workload is not a cache, or if the resource could not be read.
pub(crate) fn cache(
    history: &History,
    reads: Reads,
    window: Window<'_>,
) -> Option<(Cache, Paged<Nanos>)> {
    if let Some(trial) = history.http_trial.as_deref() {
        return of_application(trial, window);
    }

    let entries = history.aftermath.cache.as_ref()?;
    let rebuilds = || entries.iter().flat_map(|entry| &entry.rebuilds);

    // A holder that rebuilt nothing found the value already rebuilt.
    let rebuilders: OpSet = rebuilds().map(|rebuild| rebuild.op).collect();
    let readers = history.holds().iter().filter(|hold| !rebuilders.contains(hold.op));
    let waits: Paged<Nanos> = readers
        .filter(|hold| window.holds(hold.wait_start()))
        .map(|hold| hold.start - hold.wait_start())
        .collect();

    let duplicates = entries.iter().flat_map(|entry| duplicates(entry, history));
    let kinds: Vec<Kind> = duplicates.map(|duplicate| duplicate.kind).collect();
    let count_of = |kind| kinds.iter().filter(|found| **found == kind).count() as u64;

    let cache = Cache {
        hits: reads.hits,
        missed: reads.missed,
        served_stale: reads.stale,
        rebuilds: rebuilds().count() as u64,
        concurrent_duplicates: count_of(Kind::Concurrent),
        serial_duplicates: count_of(Kind::Serial),
        excused_duplicates: count_of(Kind::Excused),
        stale_overwrites: rebuilds().filter(|rebuild| rebuild.overwrote).count() as u64,
        ..Cache::default()
    };
    Some((cache, waits))
}

/// The rebuilds that began within `window` and ended before its `end`, so that the readers of the
/// window met all of their delay. `None` if the workload is not the cache of a lock.
pub(crate) fn whole_rebuilds(history: &History, window: Window<'_>, end: Nanos) -> Option<u64> {
    let entries = history.aftermath.cache.as_ref()?;
    let rebuilders: OpSet = entries.iter().flat_map(|it| &it.rebuilds).map(|it| it.op).collect();
    let holds = history.holds().iter().filter(|hold| rebuilders.contains(hold.op));
    Some(holds.filter(|hold| window.holds(hold.start) && hold.end() < end).count() as u64)
}

/// Like [`cache`], for an application. A read counts as a miss if it was sent between an expiry and
/// the end of its first rebuild.
fn of_application(trial: &HttpTrial, window: Window<'_>) -> Option<(Cache, Paged<Nanos>)> {
    let log = trial.record.cache().filter(|log| !log.expiries.is_empty())?;
    let requests = trial.expired_item_requests();
    let is_read = |it: &&HttpRequest| it.outcome == Outcome::Granted && window.holds(it.sent);

    let mut cache = Cache::default();
    let mut waits = Paged::default();
    let mut last_sent = None;
    for epoch in log.epochs(requests) {
        // A slow rebuild may end after the next expiry, so that both epochs have the same readers.
        let readers = epoch.readers.iter().filter(|it| Some(it.sent) > last_sent);
        waits.extend(readers.filter(is_read).map(|it| it.ended - it.sent));
        last_sent = last_sent.max(epoch.readers.last().map(|it| it.sent));

        let late = epoch.rebuilds.iter().filter(|it| it.at > epoch.rebuilt).count() as u64;
        cache.serial_duplicates += late.min(epoch.duplicates);
        cache.concurrent_duplicates += epoch.duplicates.saturating_sub(late);
        cache.rebuilds += epoch.rebuilds.len() as u64;
    }

    cache.missed = waits.len() as u64;
    cache.hits = (requests.iter().filter(is_read).count() as u64).saturating_sub(cache.missed);
    Some((cache, waits))
}

impl Cache {
    /// Sums `caches` and computes the hit ratio. The caller fills in `reader_wait_us`.
    pub(crate) fn sum<'a>(caches: impl Iterator<Item = &'a Self>) -> Option<Self> {
        let sum = caches.copied().reduce(|sum, more| Self {
            hits: sum.hits.saturating_add(more.hits),
            missed: sum.missed.saturating_add(more.missed),
            served_stale: sum.served_stale.saturating_add(more.served_stale),
            rebuilds: sum.rebuilds.saturating_add(more.rebuilds),
            concurrent_duplicates: sum
                .concurrent_duplicates
                .saturating_add(more.concurrent_duplicates),
            serial_duplicates: sum.serial_duplicates.saturating_add(more.serial_duplicates),
            excused_duplicates: sum.excused_duplicates.saturating_add(more.excused_duplicates),
            stale_overwrites: sum.stale_overwrites.saturating_add(more.stale_overwrites),
            ..sum
        })?;

        let reads = sum.hits.saturating_add(sum.missed);
        let hit_ratio = (reads > 0).then(|| sum.hits as f64 / reads as f64);
        Some(Self { hit_ratio, ..sum })
    }
}
