//! Violation A7 (see `docs/correctness.md`): more units were sold than were in stock.

use history::books::Pool;
use history::verdict::{Finding, ViolationKind};
use text::message::message;

use crate::analysis::checker::{Checker, History};
use crate::analysis::op_set::OpSet;
use crate::analysis::tally::{Tally, ended, granted};
use crate::checkers::application::findings;
use crate::http::balance::Anomaly;
use crate::workload::late_write;

/// The maximum number of excess sales shown as evidence.
const SHOWN: usize = 2;

/// Compares the sales of each pool (the stock of one item in one round of a sale) with its initial
/// stock. Each operation counts once. A client that died, was cancelled or got no reply can restore
/// sold stock with a late write; selling that stock again is not a violation.
///
/// The opportunities for a violation are the sales of pools that sold out, because no other pool
/// can be oversold.
pub(crate) struct Oversell;

impl Checker for Oversell {
    fn kind(&self) -> ViolationKind {
        ViolationKind::Oversell
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        if history.http_trial.is_some() {
            return findings::check(tally, history, Anomaly::Oversell);
        }
        let Some(pools) = &history.aftermath.pools else {
            return tally.undecided(history, &message!("unknown-resource-unreadable"));
        };

        for pool in pools {
            check_pool(history, pool, &mut tally);
        }
        tally.conclude_if_tried(history, &message!("unknown-not-sold-out"))
    }
}

fn check_pool(history: &History, pool: &Pool, tally: &mut Tally) {
    let initial = u64::try_from(pool.initial).unwrap_or(0);
    let mut seen = OpSet::default();
    let mut sold = 0;
    let mut excess = OpSet::default();
    for &op in pool.takings.iter().filter(|op| seen.insert(**op)) {
        sold += 1;
        if sold > initial {
            excess.insert(op);
        }
    }

    if pool.exhausted || sold >= initial {
        tally.add_opportunities(sold);
    }
    if sold <= initial {
        return;
    }

    let count = excess.len().saturating_sub(late_write::max_lost_decrements(history, pool));
    if count == 0 {
        return;
    }
    tally.violation(count, || {
        let what = message!("oversold", what_name = pool.name, count = sold, count_stock = initial);
        let late = history.holds().iter().filter(|hold| excess.contains(hold.op));
        let evidence = late.take(SHOWN).flat_map(|hold| [granted(hold), ended(hold)]);
        (what, evidence.collect())
    });
}
