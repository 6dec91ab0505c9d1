//! Pairs the plain `DEL`s of a key with its holders, while one of them is beyond its lease.
//!
//! Such a `DEL` names no owner, and a pooled connection none either. It ends the current hold, because
//! the late holder may have died. A further `DEL` shows that it has not, and the holders then release in
//! the order of their acquisitions.

use crate::capture::hold::Hold;
use crate::capture::request::Request;

/// The most holds whose ends are kept open.
const UNSETTLED_MAX: usize = 64;

/// The holds that ended while a late holder remained, with their `DEL`s, in order.
#[derive(Default)]
pub(super) struct Unsettled(Vec<(Hold, i64)>);

impl Unsettled {
    pub(super) fn add(&mut self, hold: Hold, released_us: i64, tries: &mut [Request]) {
        self.0.push((hold, released_us));
        if self.0.len() > UNSETTLED_MAX {
            let (oldest, released_us) = self.0.remove(0);
            oldest.release(tries, released_us);
        }
    }

    /// The release of the `late` holder, given one more at `released_us`. Each later hold takes the next.
    pub(super) fn shift(&mut self, late: &Hold, mut released_us: i64) -> i64 {
        let later = self.0.iter_mut().rev().filter(|(hold, _)| hold.index > late.index);
        for (_, own_us) in later {
            std::mem::swap(own_us, &mut released_us);
        }
        released_us
    }

    pub(super) fn settle(&mut self, tries: &mut [Request]) {
        for (hold, released_us) in self.0.drain(..) {
            hold.release(tries, released_us);
        }
    }
}
