//! The rows of a log, without their text.

use std::collections::HashMap;
use std::hash::BuildHasher as _;
use std::time::Duration;

use history::arrivals::visits::Visit;

/// The `work_us` of a row without work.
pub(super) const NO_WORK: u32 = u32::MAX;

/// One arrival. All rows of a log are in memory at once, so it has only 24 bytes.
#[derive(Clone, Copy)]
pub(super) struct Row {
    pub(super) time: i64,
    /// The [`digest`] of its key.
    pub(super) key: u64,
    pub(super) work_us: u32,
    /// Its line in the file.
    pub(super) line: u32,
}

impl Row {
    /// Its arrival in a window from `start`, once its key is a number.
    pub(super) fn visit(self, start: i64, has_key: bool) -> Visit {
        let key = if has_key { self.key.try_into().ok() } else { None };
        let work = (self.work_us != NO_WORK).then(|| Duration::from_micros(self.work_us.into()));
        Visit::new(self.time.abs_diff(start), key, work)
    }
}

/// One interval of a curve, which starts at the time of its `row`.
#[derive(Clone, Copy)]
pub(super) struct Point {
    pub(super) row: Row,
    pub(super) count: f64,
}

impl From<Row> for Point {
    fn from(row: Row) -> Self {
        Self { row, count: 1.0 }
    }
}

/// Stands for a key, whose name would take too much memory. Among ten million keys, two have the
/// same digest in one of 370,000 logs. It is never saved.
pub(super) fn digest(name: &[u8]) -> u64 {
    foldhash::quality::FixedState::default().hash_one(name)
}

/// A map that is asked for each row or command.
pub(super) type FastMap<K, V> = HashMap<K, V, foldhash::fast::FixedState>;
