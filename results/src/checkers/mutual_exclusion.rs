//! A1: two definite holds of one key intersect.

use crate::analysis::checker::{Checker, History};
use crate::analysis::overlaps;
use crate::history::verdict::{Finding, ViolationKind};

/// Counts the pairs of holds that [`overlaps`] finds, of a lock that everybody wants alone.
pub(crate) struct MutualExclusion;

impl Checker for MutualExclusion {
    fn kind(&self) -> ViolationKind {
        ViolationKind::MutualExclusion
    }

    fn check(&self, history: &History) -> Finding {
        overlaps::judge(self.kind(), history, "no contended acquisition")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::tally::UNCONTENDED;
    use crate::history::event::{OpId, flags};
    use crate::history::hold::Hold;

    #[test]
    fn whoever_never_looked_at_his_lease_is_not_said_to_have_been_alone() {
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
