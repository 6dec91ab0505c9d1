//! Tells steady growth from noise, saw-teeth, single steps and levels.
//!
//! Only the *floor* of a series counts: at each sample, the lowest value from there to the end. What
//! was freed later is therefore no growth. The floor must rise with the acquisitions in each of the
//! last three quarters of the window. The first quarter is left to effects of the warm-up.

use super::progress::{Progress, Work};
use super::totals::Point;

/// The fewest samples that give a trend.
const SAMPLES_MIN: usize = 6;
/// Growth is steady if each quarter has at least this share of the mean rate.
const STEADY_SHARE: f64 = 1.0 / 3.0;
/// A first quarter with more than this multiple of the later rate is left out as warm-up.
const WARM_UP_FACTOR: f64 = 2.0;
/// The late rise ends this many samples before the last, whose floor is only its own value.
const UNCONFIRMED: usize = 2;

/// The rise of a floor between two samples.
#[derive(Debug, Clone, Copy)]
pub(super) struct Rise {
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) work: Work,
}

impl Rise {
    pub(super) const fn amount(self) -> u64 {
        self.to.saturating_sub(self.from)
    }

    pub(super) fn per_thousand(self) -> f64 {
        self.work.per_thousand(self.amount())
    }

    fn per_acquisition(self) -> f64 {
        self.amount() as f64 / self.work.acquisitions.max(1) as f64
    }
}

/// How a series developed.
#[derive(Debug, Clone, Copy)]
pub(super) struct Trend {
    /// Its growth, if that was steady.
    pub(super) steady: Option<Rise>,
    pub(super) whole: Rise,
    /// The rise in the second half, without the last samples.
    pub(super) late: Rise,
    /// The rise that later samples confirm, from the start and from the end of the first quarter.
    pub(super) confirmed: Rise,
    pub(super) confirmed_warm: Rise,
    /// The usual height of its noise or its saw-teeth.
    pub(super) noise: u64,
}

impl Trend {
    /// The trend of `points`; `None` if they are too few. A rise of up to `slack` is no growth.
    pub(super) fn of(points: &[Point], progress: &Progress, slack: u64) -> Option<Self> {
        if points.len() < SAMPLES_MIN {
            return None;
        }

        let mut floors: Vec<u64> = points.iter().map(|point| point.value).collect();
        for index in (1..floors.len()).rev() {
            floors[index - 1] = floors[index - 1].min(floors[index]);
        }
        let rise = |from: usize, to: usize| Rise {
            from: floors[from],
            to: floors[to],
            work: progress.between(points[from].offset..points[to].offset),
        };

        let last = points.len() - 1;
        let mut falls: Vec<_> =
            points.iter().zip(&floors).map(|(it, low)| it.value - low).collect();
        falls.sort_unstable();

        let quarter = |number: usize| rise(last * number / 4, last * (number + 1) / 4);
        let later = rise(last / 4, last);
        let mean = later.per_acquisition();
        // One tooth of a saw rises steadily too, but by no more than the previous one fell.
        let is_steady = later.amount() > slack.max(falls[last].saturating_mul(2))
            && (1..4).map(quarter).all(|rise| {
                rise.work.acquisitions > 0 && rise.per_acquisition() >= STEADY_SHARE * mean
            });
        let has_warm_up = quarter(0).per_acquisition() > WARM_UP_FACTOR * mean;

        // The floor of a series that also falls needs a quarter of the window to be seen.
        let confirmed_end = if falls[last] == 0 { last } else { last * 3 / 4 };
        let whole = rise(0, last);
        Some(Self {
            steady: is_steady.then_some(if has_warm_up { later } else { whole }),
            whole,
            late: rise((last - UNCONFIRMED) / 2, last - UNCONFIRMED),
            confirmed: rise(0, confirmed_end),
            confirmed_warm: rise(last / 4, confirmed_end),
            noise: falls[last * 3 / 4].saturating_mul(2),
        })
    }
}
