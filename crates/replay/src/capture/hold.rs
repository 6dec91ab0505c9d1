//! A hold that has not ended yet.

use crate::capture::request::{Fate, Request, between};

/// A hold has neared its lease if less than one part in this many was left.
const LEASE_PARTS: i64 = 5;

#[derive(Clone, Copy)]
pub(super) struct Hold {
    /// The index of the try that began it.
    pub(super) index: usize,
    pub(super) owner: u64,
    pub(super) connection: u64,
    pub(super) lease_ms: Option<i64>,
    /// The first moment at which its lease has ended.
    pub(super) lease_end_us: i64,
    /// Whether its holder has shortened the lease, which is a way to release it.
    pub(super) is_let_go: bool,
    /// Whether the key may have had a holder from before the capture, who denied this one.
    pub(super) is_doubtful: bool,
    /// The connection that last watched its key.
    pub(super) watcher: Option<u64>,
}

impl Hold {
    pub(super) const fn new(index: usize, owner: u64, connection: u64) -> Self {
        Self {
            index,
            owner,
            connection,
            lease_ms: None,
            lease_end_us: i64::MAX,
            is_let_go: false,
            is_doubtful: false,
            watcher: None,
        }
    }

    pub(super) fn set_lease(&mut self, lease_ms: i64, time_us: i64) {
        // Redis counts whole milliseconds, and a key lasts through that of its expiry.
        let end_us = (time_us / 1_000 + 1).saturating_add(lease_ms).saturating_mul(1_000);
        self.is_let_go = self.lease_ms.is_some() && end_us < self.lease_end_us;
        self.lease_ms = Some(lease_ms);
        self.lease_end_us = end_us;
    }

    pub(super) fn release(&self, tries: &mut [Request], time_us: i64) {
        let left_ms = self.lease_end_us.saturating_sub(time_us) / 1_000;
        let fate = match self.lease_ms {
            _ if time_us >= self.lease_end_us => Fate::ReleasedLate,
            Some(lease_ms) if left_ms < lease_ms / LEASE_PARTS => Fate::ReleasedNarrowly,
            _ => Fate::Released,
        };
        self.end(tries, fate, time_us);
    }

    /// Ends it without a command, as it is at `time_us`.
    pub(super) fn abandon(&self, tries: &mut [Request], time_us: i64) {
        let fate = match time_us < self.lease_end_us {
            true => Fate::Open,
            false if self.is_let_go => Fate::Released,
            false => Fate::Expired,
        };
        self.end(tries, fate, time_us.min(self.lease_end_us - 1_000));
    }

    fn end(&self, tries: &mut [Request], fate: Fate, time_us: i64) {
        let own = &mut tries[self.index];
        (own.fate, own.hold_us) = (fate, between(own.asked_us, time_us));
    }
}
