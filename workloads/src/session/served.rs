//! Counts served operations, for a trial that ends after a number of them.

use std::sync::atomic::{AtomicU64, Ordering};

use strategies::clock::Moment;

/// The served operations of one instance. Another thread starts and reads the count.
#[derive(Debug)]
pub struct ServedCount {
    /// The earliest scheduled start that counts. Until `start` is called, none does.
    from: AtomicU64,
    count: AtomicU64,
}

impl Default for ServedCount {
    fn default() -> Self {
        Self { from: u64::MAX.into(), count: 0.into() }
    }
}

impl ServedCount {
    /// Counts the operations that are scheduled at `from` or later.
    pub fn start(&self, from: Moment) {
        self.from.store(from.0, Ordering::Relaxed);
    }

    /// The number so far.
    pub fn get(&self) -> u64 {
        self.count.load(Ordering::Relaxed)
    }

    pub(crate) fn note(&self, intended: u64) {
        if intended >= self.from.load(Ordering::Relaxed) {
            self.count.fetch_add(1, Ordering::Relaxed);
        }
    }
}
