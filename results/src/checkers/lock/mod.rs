//! The checkers of the lock itself.
//!
//! Most of them sweep the holds and waits of one key at a time. A violation must be certain, so a
//! checker that compares the times of two operations allows for the error between their clocks. The
//! doc comment of each checker says what it counts as a violation and as an opportunity for one.

pub(super) mod false_release;
pub(super) mod fifo_inversion;
pub(super) mod grant_born_dead;
pub(crate) mod leak;
pub(super) mod loss_unnoticed;
pub(super) mod lost_wake_up;
pub(super) mod mutual_exclusion;
pub(super) mod non_owner_release;
pub(super) mod permit_over_issue;
pub(super) mod phantom_hold;
pub(super) mod reader_writer_overlap;
pub(super) mod split_grant;
pub(super) mod starvation;
pub(super) mod token_not_monotonic;
