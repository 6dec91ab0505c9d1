//! Violation A1 (see `docs/correctness.md`): two clients certainly held one key at the same time.

use crate::analysis::checker::{Checker, History};
use crate::analysis::overlaps;
use crate::history::verdict::{Finding, ViolationKind};
use crate::text::message::text;

/// Counts the overlapping pairs of holds of an exclusive lock; see [`overlaps`].
pub(crate) struct MutualExclusion;

impl Checker for MutualExclusion {
    fn kind(&self) -> ViolationKind {
        ViolationKind::MutualExclusion
    }

    fn check(&self, history: &History) -> Finding {
        overlaps::check(self.kind(), history, &text!("unknown-no-contended-acquisition"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::tally::UNCONTENDED;
    use crate::history::event::{OpId, flags};
    use crate::history::hold::Hold;

    #[test]
    fn unchecked_lease_is_not_reported_as_lack_of_contention() {
        let reason = |flags: u16, contended: bool| {
            let mut history = History::default();
            let mut hold = Hold::begun(OpId::new(1, 0), 0, 10);
            (hold.flags, hold.contended) = (flags, contended);
            history.holds.push(hold);
            MutualExclusion.check(&history).reason.unwrap_or_default()
        };
        assert!(reason(flags::CHECKING_CALLER, false).ends_with(UNCONTENDED));
        assert!(!reason(flags::CHECKING_CALLER, true).ends_with(UNCONTENDED));
        assert!(reason(flags::CHECKING_CALLER, true).contains("did not check their lease"));
    }
}
