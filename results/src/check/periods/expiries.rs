//! The expiries that the readers of a cache found.

use std::collections::HashMap;

use history::books::Rebuild;
use history::event::Nanos;
use history::paging::array::Paged;

use super::request::Request;
use crate::analysis::checker::History;
use crate::analysis::op_set::OpSet;

/// The misses of one entry until it was fresh again.
#[derive(Clone, Copy)]
pub(super) struct Expiry {
    pub(super) key: u32,
    /// The scheduled start of its first miss.
    pub(super) start: Nanos,
    /// When that read asked for the lock.
    pub(super) found: Nanos,
    /// When its last miss ended.
    pub(super) end: Nanos,
    /// When its first rebuild had been written.
    fresh: Nanos,
    pub(super) rebuilds: u32,
    /// When the expired value was last served.
    pub(super) last_stale: Option<Nanos>,
}

pub(super) fn rebuilds(history: &History) -> impl Iterator<Item = &Rebuild> {
    history.aftermath.cache.iter().flatten().flat_map(|entry| &entry.rebuilds)
}

/// The expiries of a trial, by their start.
pub(super) fn find(requests: &[Request], history: &History) -> Paged<Expiry> {
    let mut found = Paged::default();
    if history.aftermath.cache.is_none() {
        return found;
    }
    let rebuilders: OpSet = rebuilds(history).map(|it| it.op).collect();
    let writers: OpSet = rebuilds(history).filter(|it| it.written).map(|it| it.op).collect();

    let mut latest = HashMap::new();
    for miss in requests.iter().filter(|request| request.asked_for_lock()) {
        let new = Expiry {
            key: miss.key,
            start: miss.intended,
            found: miss.acquire_call,
            end: miss.ended,
            fresh: Nanos::MAX,
            rebuilds: 0,
            last_stale: None,
        };
        let expiry = latest.entry(miss.key).or_insert(new);
        if miss.taken > expiry.fresh {
            found.push(std::mem::replace(expiry, new));
        }

        expiry.end = expiry.end.max(miss.ended);
        expiry.rebuilds += u32::from(rebuilders.contains(miss.op));
        if writers.contains(miss.op) {
            expiry.fresh = expiry.fresh.min(miss.ended);
        }
        if miss.took_stale_value && miss.was_served {
            expiry.last_stale = expiry.last_stale.max(Some(miss.ended));
        }
    }
    found.extend(latest.into_values());
    found.sorted_by_key(|expiry| (expiry.start, expiry.key))
}
