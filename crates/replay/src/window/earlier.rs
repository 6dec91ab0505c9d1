//! Keeps the rows before a window, for a rate limiter.

use std::collections::HashMap;

use history::arrivals::earlier::{Earlier, EarlierRows, USERS_MAX};

use crate::rows::Row;
use crate::time::stamp::MILLISECOND;

/// The most rows that are kept. Beyond that, the older half is dropped.
const ROWS_MAX: usize = 4_000_000;
/// The rows of one step differ in their age by at most one part in this many.
const PARTS: u64 = 50;
/// The most steps of all keys, which a recording has in one line.
const STEPS_MAX: usize = 40_000;

/// The times and the keys of the rows before a window.
#[derive(Default)]
pub(crate) struct Before {
    rows: Vec<(i64, u64)>,
    /// The time up to which rows were dropped.
    dropped: Option<i64>,
}

impl Before {
    pub(crate) fn add(&mut self, row: &Row) {
        self.rows.push((row.time, row.key));
        if self.rows.len() == ROWS_MAX {
            self.dropped = Some(self.rows.select_nth_unstable(ROWS_MAX / 2).1.0);
            self.rows.drain(..=ROWS_MAX / 2);
        }
    }

    /// The keys of the `rows` of the window, before they are numbered; none if no row precedes them.
    pub(crate) fn digests(&self, rows: &[Row]) -> Vec<u64> {
        rows.iter().take_while(|_| !self.rows.is_empty()).map(|row| row.key).collect()
    }

    /// What preceded the window from `start`. Its rows have these `digests`, and are now `numbered`.
    pub(crate) fn earlier(
        mut self,
        start: i64,
        digests: &[u64],
        numbered: Option<&[Row]>,
    ) -> Earlier {
        let mut keys = HashMap::new();
        for (index, digest) in digests.iter().enumerate() {
            let key = numbered.and_then(|rows| u32::try_from(rows[index].key).ok());
            if key.is_none_or(|key| (key as usize) < USERS_MAX) {
                keys.entry(digest)
                    .or_insert(EarlierRows { key, rows: 0, steps: Vec::new() })
                    .rows += 1;
            }
        }

        let age_ms = |time: i64| (start.abs_diff(time)).div_ceil(MILLISECOND.unsigned_abs());
        self.rows.sort_unstable();
        for (time, digest) in &self.rows {
            let Some(EarlierRows { steps, .. }) = keys.get_mut(digest) else { continue };
            match steps.last_mut() {
                Some((step_ms, rows)) if *step_ms - age_ms(*time) <= *step_ms / PARTS => *rows += 1,
                _ => steps.push((age_ms(*time), 1)),
            }
        }

        let mut keys: Vec<_> = keys.into_values().filter(|it| !it.steps.is_empty()).collect();
        keys.sort_unstable_by_key(|it| it.key);
        let mut steps = 0;
        keys.retain(|it| {
            steps += it.steps.len();
            steps <= STEPS_MAX
        });
        Earlier { start_ms: start / MILLISECOND, known_ms: self.dropped.map(age_ms), keys }
    }
}
