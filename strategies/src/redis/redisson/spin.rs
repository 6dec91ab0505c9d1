//! Backoff for waiters that poll instead of subscribing.

use std::time::Duration;

use rand::RngExt;

/// The maximum delay.
pub(crate) const LONGEST: Duration = Duration::from_millis(128);

/// The delays of one acquire. They start at 1 ms and double, plus a jitter of less than 1 ms per
/// delay so far.
#[derive(Debug)]
pub(crate) struct Spin {
    next: Duration,
    pauses: u64,
}

impl Default for Spin {
    fn default() -> Self {
        Self { next: Duration::from_millis(1), pauses: 0 }
    }
}

impl Spin {
    /// Returns the next delay.
    pub(crate) fn pause(&mut self) -> Duration {
        let pause = self.next;
        self.pauses += 1;
        let more = Duration::from_millis(rand::rng().random_range(0..self.pauses));
        self.next = (pause * 2 + more).min(LONGEST);
        pause
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_grow_to_the_maximum() {
        let mut spin = Spin::default();
        let pauses: Vec<_> = (0..20).map(|_| spin.pause()).collect();
        assert_eq!(pauses[0], Duration::from_millis(1));
        assert_eq!(pauses[1], Duration::from_millis(2));
        assert!(pauses[..8].is_sorted(), "{pauses:?}");
        assert!(pauses[8..].iter().all(|pause| *pause == LONGEST), "{pauses:?}");
    }
}
