//! How far the load of a trial had come at each time.

use std::ops::Range;

use history::event::Nanos;

use crate::analysis::window::Window;
use crate::check::account::measured::Measured;

/// The number of parts in which a window is counted.
const PARTS: u64 = 1_000;

/// The work within some time.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Work {
    /// The acquisitions, or the requests to an application.
    pub(super) acquisitions: u64,
    /// The keys or items that were used for the first time.
    pub(super) new_keys: u64,
}

impl Work {
    /// How much of `amount` falls on 1,000 acquisitions, to six significant digits.
    pub(super) fn per_thousand(self, amount: u64) -> f64 {
        let rate = amount as f64 * 1e3 / self.acquisitions.max(1) as f64;
        format!("{rate:.5e}").parse().unwrap_or(rate)
    }

    fn add(&mut self, is_new_key: bool) {
        self.acquisitions += 1;
        self.new_keys += u64::from(is_new_key);
    }
}

/// The work of a trial, by time.
pub(super) struct Progress {
    pub(super) length: Nanos,
    parts: Vec<Work>,
    /// All of it, with the warm-up.
    pub(super) whole: Work,
}

impl Progress {
    pub(super) fn of(trial: &Measured<'_>) -> Self {
        if let Some(http) = trial.history.http_trial.as_deref() {
            Self::count(trial.window, http.requests.iter().map(|it| (it.item, it.sent)))
        } else {
            Self::count(trial.window, trial.history.holds().iter().map(|it| (it.key, it.start)))
        }
    }

    /// Counts `acquisitions`, which are keys with times, sorted by both.
    pub(super) fn count(
        window: Window<'_>,
        acquisitions: impl Iterator<Item = (u32, Nanos)>,
    ) -> Self {
        let parts = (0..=PARTS).map(|_| Work::default()).collect();
        let mut progress = Self { length: window.length(), parts, whole: Work::default() };

        let mut previous_key = None;
        for (key, at) in acquisitions {
            let is_new_key = previous_key.replace(key) != Some(key);
            progress.whole.add(is_new_key);

            // The lead-in of a slice counts too, because a driver grows during it.
            if (window.start..window.end).contains(&at) {
                let part = progress.part(window.offset(at));
                progress.parts[part].add(is_new_key);
            }
        }
        progress
    }

    fn part(&self, offset: Nanos) -> usize {
        let part = (offset / self.length.div_ceil(PARTS).max(1)).min(PARTS);
        usize::try_from(part).expect("the number of parts is small")
    }

    /// The work between two offsets in the window.
    pub(super) fn between(&self, offsets: Range<Nanos>) -> Work {
        let parts = self.parts.get(self.part(offsets.start)..self.part(offsets.end));
        parts.into_iter().flatten().fold(Work::default(), |sum, more| Work {
            acquisitions: sum.acquisitions + more.acquisitions,
            new_keys: sum.new_keys + more.new_keys,
        })
    }

    pub(super) fn second_half(&self) -> Work {
        self.between(self.length / 2..self.length)
    }
}
