//! Violation A19 (see `docs/correctness.md`): a key was owned on two servers at once.

use history::event::{Event, Nanos};
use history::hold::Hold;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::partition::{Partition, PartitionSide, is_split, owned_until};
use crate::analysis::tally::{Tally, ended, granted, named};

/// Counts pairs of holds that two servers honoured at the same time. A holder that merely ran past
/// its lease or session is not counted. The opportunities for a violation are the fault injections
/// that took effect.
pub(crate) struct SplitGrant;

impl Checker for SplitGrant {
    fn kind(&self) -> ViolationKind {
        ViolationKind::SplitGrant
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let effective = history.injections.iter().filter(|it| it.effective_at().is_some());
        tally.add_opportunities(effective.count() as u64);

        let mut minority_granted = false;
        for (holds, _) in by_key(history.holds(), history.waits()) {
            let mut partitions = history.injections.iter().filter_map(Partition::of);
            minority_granted |=
                partitions.any(|partition| partition.granted(holds, PartitionSide::Minority));

            for (index, earlier) in holds.iter().enumerate() {
                let until = owned_until(earlier, Nanos::MAX);
                let meanwhile = holds[index + 1..].iter().take_while(|later| later.start < until);
                for later in meanwhile.filter(|later| is_split(history, earlier, later)) {
                    tally.violation_at(later.start, || describe(earlier, later));
                }
            }
        }

        // A minority side that grants locks by itself could have granted one twice, even if no two
        // holds happened to overlap.
        if minority_granted {
            return tally.undecided(history, &message!("unknown-sides-did-not-overlap"));
        }
        tally.conclude(history, &message!("unknown-no-partition"))
    }
}

fn describe(earlier: &Hold, later: &Hold) -> (Message, Vec<Event>) {
    let what = message!(
        "split-grant",
        count_key = later.key,
        what = named(later.op),
        what2 = named(earlier.op)
    );
    (what, vec![granted(earlier), granted(later), ended(earlier), ended(later)])
}
