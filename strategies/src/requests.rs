//! Counts the requests that locks send to Redis and SQL servers. The servers' own statistics cannot
//! be used, because they count commands and statements rather than requests.

use std::cell::Cell;

thread_local!(static SENT: Cell<u64> = const { Cell::new(0) });

#[inline]
pub(crate) fn record() {
    SENT.set(SENT.get() + 1);
}

/// The requests that locks on this thread have sent. A script or a pipeline is one.
pub fn sent() -> u64 {
    SENT.get()
}
