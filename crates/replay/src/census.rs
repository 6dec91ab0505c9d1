//! Counts the rows of each key in a whole log, for a sample of its keys.

use history::arrivals::scaling::popularity::WholeLog;
use itertools::Itertools as _;

use crate::rows::FastMap;

/// The sample is halved when it has this many keys.
const KEYS_MAX: usize = 1 << 15;

#[derive(Default)]
pub(super) struct Census {
    rows: u64,
    /// The sample has the keys whose digest begins with this many zeros.
    zeros: u32,
    counts: FastMap<u64, u32>,
}

impl Census {
    /// Counts a row of the key with this `digest`.
    pub(super) fn add(&mut self, digest: u64) {
        self.rows += 1;
        if digest.leading_zeros() < self.zeros {
            return;
        }

        let count = self.counts.entry(digest).or_default();
        *count = count.saturating_add(1);
        if self.counts.len() >= KEYS_MAX {
            self.zeros += 1;
            self.counts.retain(|digest, _| digest.leading_zeros() >= self.zeros);
        }
    }

    pub(super) fn whole_log(&self) -> WholeLog {
        let sorted = self.counts.values().copied().sorted_unstable().dedup_with_count();
        let counts = sorted.map(|(keys, rows)| (rows, keys.try_into().unwrap_or(u32::MAX)));
        WholeLog { rows: self.rows, counts: counts.collect() }
    }
}
