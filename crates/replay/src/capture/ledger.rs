//! Turns the holds and waiters of one node into requests, as they end.

use crate::capture::command::Owner;
use crate::capture::request::{Fate, Request, between};
use crate::capture::steps::Step;
use crate::capture::waiter::Waiter;

/// A hold has neared its lease if less than one part in this many was left.
const LEASE_PARTS: i64 = 5;
/// The owner of a hold that began before the capture, and so is no request.
pub(super) const STRANGER: u64 = 0;

#[derive(Clone, Copy)]
pub(super) struct Hold {
    pub(super) asked_us: i64,
    pub(super) acquired_us: i64,
    pub(super) owner: u64,
    pub(super) connection: u64,
    pub(super) lease_ms: Option<i64>,
    /// The first moment at which its lease has ended.
    pub(super) lease_end_us: i64,
    /// Whether the key may have had a holder from before the capture, who denied this one.
    pub(super) is_doubtful: bool,
    /// When its key was last read.
    pub(super) checked_us: i64,
}

impl Hold {
    /// The hold that begins with the last try of `waiter`, so far without a lease.
    pub(super) const fn of(waiter: &Waiter, owner: Owner, step: &Step<'_>) -> Self {
        Self {
            asked_us: waiter.asked_us,
            acquired_us: waiter.tried_us,
            owner: owner.id,
            connection: step.connection,
            lease_ms: None,
            lease_end_us: i64::MAX,
            is_doubtful: false,
            checked_us: 0,
        }
    }

    pub(super) fn set_lease(&mut self, lease_ms: i64, time_us: i64) {
        // Redis counts whole milliseconds, and a key lasts through that of its expiry.
        self.lease_ms = Some(lease_ms);
        self.lease_end_us = (time_us / 1_000 + 1).saturating_add(lease_ms).saturating_mul(1_000);
    }
}

/// The requests of one node, as they end.
pub(super) struct Ledger<'t> {
    pub(super) node: u8,
    pub(super) requests: &'t mut Vec<Request>,
}

impl Ledger<'_> {
    #[expect(clippy::cast_possible_truncation, reason = "it is a digest")]
    pub(super) fn add(
        &mut self,
        (key, owner): (u64, u64),
        family: u16,
        moments_us: [i64; 3],
        fate: Fate,
    ) {
        let [asked_us, tried_us, ended_us] = moments_us;
        let fate = if owner == STRANGER { Fate::Earlier } else { fate };
        self.requests.push(Request {
            key,
            asked_us,
            owner: owner as u32,
            wait_us: between(asked_us, tried_us),
            hold_us: between(tried_us, ended_us),
            family,
            node: self.node,
            fate,
        });
    }

    pub(super) fn deny(&mut self, who: (u64, u64), waiter: &Waiter) {
        let moments_us = [waiter.asked_us, waiter.tried_us, waiter.tried_us];
        self.add(who, waiter.family, moments_us, Fate::Denied);
    }

    pub(super) fn release(&mut self, key: u64, family: u16, hold: &Hold, time_us: i64) {
        let left_ms = hold.lease_end_us.saturating_sub(time_us) / 1_000;
        let fate = match hold.lease_ms {
            _ if time_us >= hold.lease_end_us => Fate::ReleasedLate,
            Some(lease_ms) if left_ms < lease_ms / LEASE_PARTS => Fate::ReleasedNarrowly,
            _ => Fate::Released,
        };
        self.add((key, hold.owner), family, [hold.asked_us, hold.acquired_us, time_us], fate);
    }

    /// Ends a `hold` whose release was not seen until `time_us`.
    pub(super) fn abandon(&mut self, key: u64, family: u16, hold: &Hold, time_us: i64) {
        let fate = if time_us >= hold.lease_end_us { Fate::Expired } else { Fate::Open };
        let moments_us = [hold.asked_us, hold.acquired_us, time_us.min(hold.lease_end_us)];
        self.add((key, hold.owner), family, moments_us, fate);
    }
}
