//! Violation A1 (see `docs/correctness.md`): two clients certainly held one key at the same time.

use history::verdict::{Finding, ViolationKind};
use text::message::message;

use crate::analysis::checker::{Checker, History};
use crate::analysis::overlaps;

/// Counts the overlapping pairs of holds of an exclusive lock; see [`overlaps`].
pub(crate) struct MutualExclusion;

impl Checker for MutualExclusion {
    fn kind(&self) -> ViolationKind {
        ViolationKind::MutualExclusion
    }

    fn check(&self, history: &History) -> Finding {
        overlaps::check(self.kind(), history, &message!("unknown-no-contended-acquisition"))
    }
}

#[cfg(test)]
mod tests {
    use history::event::{OpId, flags};
    use history::hold::Hold;

    use super::*;
    use crate::analysis::arrays::Arrays;

    #[test]
    fn unchecked_lease_is_not_reported_as_lack_of_contention() {
        let found = |flags: u16, contended: bool| {
            let mut hold = Hold::begun(OpId::new(1, 0), 0, 10);
            hold.flags = flags;
            hold.contended = contended;
            MutualExclusion.check(&History {
                arrays: Arrays { holds: vec![hold].into(), ..Arrays::default() },
                ..History::default()
            })
        };
        assert!(found(flags::CHECKING_CALLER, false).lacks_contention());
        let contended = found(flags::CHECKING_CALLER, true);
        assert!(!contended.lacks_contention());
        assert!(contended.reason.unwrap().contains("did not check their lease"));
    }
}
