//! The pauses of a waiter that hears no messages.

use std::time::Duration;

use rand::RngExt;

/// The longest pause.
pub(crate) const LONGEST: Duration = Duration::from_millis(128);

/// Pauses of one acquire: 1 ms, then twice as long each time and up to so many milliseconds more as there were pauses.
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
    /// How long to sleep now.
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
    fn pauses_grow_to_the_longest_and_stay() {
        let mut spin = Spin::default();
        let pauses: Vec<_> = (0..20).map(|_| spin.pause()).collect();
        assert_eq!(pauses[0], Duration::from_millis(1));
        assert_eq!(pauses[1], Duration::from_millis(2));
        assert!(pauses[..8].is_sorted(), "{pauses:?}");
        assert!(pauses[8..].iter().all(|pause| *pause == LONGEST), "{pauses:?}");
    }
}
