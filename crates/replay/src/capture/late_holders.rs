//! Pairs the plain `DEL`s of a key with its holders, while one of them is beyond its lease.
//!
//! Such a `DEL` names no owner, and a pooled connection none either. It ends the current hold, because
//! the late holder may have died. A further `DEL` shows that it has not, and the holders then release in
//! the order of their acquisitions.

use crate::capture::ledger::{Hold, Ledger};

/// The most holds whose ends are kept open.
const UNSETTLED_MAX: usize = 64;

/// The holds that ended while a late holder remained, with their `DEL`s, in order.
#[derive(Default)]
pub(super) struct Unsettled(Vec<(Hold, i64)>);

impl Unsettled {
    /// Adds a hold, and returns the oldest if there are too many.
    pub(super) fn add(&mut self, hold: Hold, released_us: i64) -> Option<(Hold, i64)> {
        self.0.push((hold, released_us));
        (self.0.len() > UNSETTLED_MAX).then(|| self.0.remove(0))
    }

    /// The release of the `late` holder, given one more at `released_us`. Each later hold takes the next.
    pub(super) fn shift(&mut self, late: &Hold, mut released_us: i64) -> i64 {
        let later = self.0.iter_mut().rev().filter(|(hold, _)| hold.acquired_us > late.acquired_us);
        for (_, own_us) in later {
            std::mem::swap(own_us, &mut released_us);
        }
        released_us
    }

    pub(super) fn settle(&mut self, ledger: &mut Ledger<'_>, key: u64, family: u16) {
        for (hold, released_us) in self.0.drain(..) {
            ledger.release(key, family, &hold, released_us);
        }
    }
}
