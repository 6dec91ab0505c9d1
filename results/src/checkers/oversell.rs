//! A7: more sold than there was.

use std::collections::HashSet;

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Tally, ended, granted};
use crate::history::books::Pool;
use crate::history::event::OpId;
use crate::history::verdict::{Finding, ViolationKind};
use crate::workload::late_write;

/// How many of the takers that came too late are shown.
const SHOWN: usize = 2;

/// Compares the distinct takings of each pool with what there was; the same operation twice is one taking. What was there
/// again because the write of a caller that was cut short came late is held against nobody.
/// *Exposures* are the takings of pools that were exhausted: nothing can be oversold before.
pub(crate) struct Oversell;

impl Checker for Oversell {
    fn kind(&self) -> ViolationKind {
        ViolationKind::Oversell
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(pools) = &history.aftermath.pools else {
            return tally.undecided(history, "the protected resource could not be read");
        };
        for pool in pools {
            let takings = distinct(pool);
            let initial = usize::try_from(pool.initial).unwrap_or(0);
            if pool.exhausted || takings.len() >= initial {
                tally.expose(takings.len() as u64);
            }
            let Some(excess) = takings.get(initial..).filter(|excess| !excess.is_empty()) else {
                continue;
            };
            let count = (excess.len() as u64).saturating_sub(late_write::forgotten(history, pool));
            if count == 0 {
                continue;
            }
            tally.breach(count, || {
                let what =
                    format!("{}: {} sold from a stock of {}", pool.name, takings.len(), initial);
                let late = history.holds.iter().filter(|hold| excess.contains(&hold.op));
                let evidence = late.take(SHOWN).flat_map(|hold| [granted(hold), ended(hold)]);
                (what, evidence.collect())
            });
        }
        tally
            .conclude_if_tried(history, "stock never sold out: measure longer, or reduce the stock")
    }
}

/// The takings of `pool`, each once, in order of their first appearance.
fn distinct(pool: &Pool) -> Vec<OpId> {
    let mut seen = HashSet::with_capacity(pool.takings.len());
    pool.takings.iter().copied().filter(|op| seen.insert(*op)).collect()
}
