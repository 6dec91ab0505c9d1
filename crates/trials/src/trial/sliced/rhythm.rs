//! How long the slices of a trial must be, judging by its workload and its earlier slices.

use std::time::Duration;

use itertools::Itertools as _;
use plan::Cell;
use plan::blocks::{SLICE_PER_SETTLING, settling_time};

/// How many of the latest slices the medians cover.
const RECENT_SLICES: usize = 9;

pub struct Rhythm {
    settling: Duration,
    tails: Vec<Tail>,
}

/// How long the operations in flight took to end after one slice.
struct Tail {
    /// From the end of the slice until the load was paused.
    under_load: Duration,
    /// From then until the last operation had ended.
    drain: Duration,
}

impl Rhythm {
    pub(super) fn of(cell: &Cell) -> Self {
        Self { settling: settling_time(cell).unwrap_or_default(), tails: Vec::new() }
    }

    pub(super) fn record(&mut self, under_load: Duration, drain: Duration) {
        self.tails.push(Tail { under_load, drain });
    }

    /// The medians of the last few tails, so that one stall of the host changes nothing.
    fn usual_tail(&self) -> Tail {
        let median = |part: fn(&Tail) -> Duration| {
            let mut recent = self.tails.iter().rev().take(RECENT_SLICES).map(part).sorted();
            recent.nth(recent.len().saturating_sub(1) / 2).unwrap_or_default()
        };
        Tail { under_load: median(|tail| tail.under_load), drain: median(|tail| tail.drain) }
    }

    /// The unmeasured load before a slice. Queues fill in about the time in which they drain.
    pub(super) fn lead_in(&self) -> Duration {
        self.settling.max(self.usual_tail().drain)
    }

    /// The shortest slice that is long compared with the response times and with the time that the
    /// workload needs to settle.
    pub fn shortest_slice(&self) -> Duration {
        let Tail { under_load, drain } = self.usual_tail();
        (self.settling * SLICE_PER_SETTLING).max(2 * (under_load + drain))
    }
}

/// The length that divides `left` into equal slices of at least `shortest`, or else all of it.
pub fn next_slice(left: Duration, shortest: Duration) -> Duration {
    let count = left.as_nanos() / shortest.as_nanos().max(1);
    left / u32::try_from(count).unwrap_or(u32::MAX).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn slow_responses_lengthen_the_slices_and_one_stall_does_not() {
        let mut rhythm = Rhythm { settling: 10 * MS, tails: Vec::new() };
        rhythm.record(MS, MS);
        rhythm.record(900 * MS, 900 * MS);
        assert_eq!((rhythm.lead_in(), rhythm.shortest_slice()), (10 * MS, 50 * MS));
        rhythm.record(100 * MS, 40 * MS);
        assert_eq!((rhythm.lead_in(), rhythm.shortest_slice()), (40 * MS, 280 * MS));
    }

    #[test]
    fn no_short_slice_is_left_over() {
        assert_eq!(
            [100, 110, 99, 20].map(|left| next_slice(left * MS, 50 * MS)),
            [50, 55, 99, 20].map(|length| length * MS)
        );
    }
}
