//! The unit to which a log rounds its times, and the spreading of rows over it.

use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use crate::error::{LogError, Result};
use crate::order::EXPORT_AS_TEXT;
use crate::rows::Row;
use crate::time::stamp::{DAY, HOUR, MINUTE, SECOND, Stamp};

/// The grain of times that are used as they are.
pub(super) const EXACT: i64 = 1;

/// With fewer different times, round values may be chance, and only their spelling counts.
const DIFFERENT_MIN: usize = 3;
/// A log of whole seconds may have a finer time in one of this many rows.
const ROWS_PER_FRACTION: u64 = 10;
/// The unit of epoch times that a spreadsheet has cut to six digits and then written in full.
const SIX_DIGITS: i64 = 10_000 * SECOND;

/// The largest unit of which `time` is a multiple.
pub(super) fn roundness(time: i64) -> i64 {
    if time % SECOND != 0 {
        return EXACT;
    }
    [DAY, HOUR, MINUTE].into_iter().find(|unit| time % unit == 0).unwrap_or(SECOND)
}

/// What the times of a log show about their rounding. Exports often pad them with zeros, so their
/// values count as well as their digits.
#[derive(Default)]
pub(super) struct Evidence {
    precision: i64,
    roundness: i64,
    has_six_digits: bool,
    different: Vec<i64>,
    rows: u64,
    /// The number of times that are not whole seconds.
    fractions: u64,
}

impl Evidence {
    pub(super) fn new() -> Self {
        Self { precision: DAY, roundness: DAY, has_six_digits: true, ..Self::default() }
    }

    pub(super) fn add(&mut self, stamp: Stamp) {
        self.precision = self.precision.min(stamp.precision);
        self.roundness = self.roundness.min(roundness(stamp.local));
        self.rows += 1;
        self.fractions += u64::from(stamp.local % SECOND != 0);
        self.has_six_digits &= stamp.local % SIX_DIGITS == 0;
        if self.different.len() < DIFFERENT_MIN && !self.different.contains(&stamp.local) {
            self.different.push(stamp.local);
        }
    }

    /// The time over which each row is spread, for the `column` of `file`.
    pub(super) fn grain(&self, file: &str, column: &str) -> Result<i64> {
        if self.has_six_digits && self.different.len() > 1 && self.precision <= SECOND {
            let problem = format!("the times in {column} of {file} were rounded to six digits");
            return Err(LogError::new("time", problem, EXPORT_AS_TEXT));
        }

        let shown = if self.different.len() < DIFFERENT_MIN {
            EXACT
        } else if self.fractions * ROWS_PER_FRACTION <= self.rows {
            self.roundness.max(SECOND)
        } else {
            self.roundness
        };
        match self.precision.max(shown) {
            ..SECOND => Ok(EXACT),
            DAY.. => {
                let problem = format!("the dates in {column} of {file} have no time of day");
                let remedy = "name another column, or join two with `time: date + time`";
                Err(LogError::new("time", problem, remedy))
            }
            grain => Ok(grain),
        }
    }
}

/// Moves each of the sorted `rows` to a random time within its `grain`, and sorts them again.
///
/// Even gaps would hide the collisions of real arrivals, and would keep the order of a file that is
/// sorted by key. The line is the seed, so a row has the same time in every window.
pub(super) fn spread(rows: &mut [Row], grain: i64) {
    if grain == EXACT {
        return;
    }

    for together in rows.chunk_by_mut(|one, next| one.time == next.time) {
        for row in &mut *together {
            row.time += SplitMix64::seed_from_u64(row.line.into()).random_range(0..grain);
        }
        together.sort_unstable_by_key(|row| (row.time, row.line));
    }
    // The grains of spreadsheet numbers can overlap. Otherwise, this only confirms the order.
    rows.sort_unstable_by_key(|row| (row.time, row.line));
}
