//! Transfers between accounts: which writes overwrote another, which transfers are there by half, what is missing.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::history::books::{Account, Move};
use crate::history::event::OpId;
use crate::workload::late_write::Current;

/// Transfer results of all accounts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Transfers {
    /// Transfers with at least one side applied.
    pub made: u64,
    /// Balance writes inconsistent with the previous balance.
    pub overwritten: u64,
    /// Half-applied transfers by clients that died, were cancelled or got no reply; no lock can prevent them.
    pub torn: u64,
    /// Initial total balance minus final total balance; negative if the total grew.
    pub missing: i64,
}

impl Transfers {
    /// One for all of `parts`; `None` without any.
    pub(crate) fn sum(parts: impl Iterator<Item = Self>) -> Option<Self> {
        parts.reduce(|sum, part| Self {
            made: sum.made.saturating_add(part.made),
            overwritten: sum.overwritten.saturating_add(part.overwritten),
            torn: sum.torn.saturating_add(part.torn),
            missing: sum.missing.saturating_add(part.missing),
        })
    }
}

/// What became of the money; `None` for a workload without accounts, or if the registers could not be read.
pub(crate) fn transfers(history: &History) -> Option<Transfers> {
    let accounts = history.aftermath.accounts.as_ref().filter(|accounts| !accounts.is_empty())?;
    let review = Review::of(accounts, history);
    let missing = accounts.iter().map(|account| account.initial.saturating_sub(account.balance));
    Some(Transfers {
        made: review.made,
        overwritten: review.overwritten.len() as u64,
        torn: review.torn,
        missing: missing.fold(0, i64::saturating_add),
    })
}

/// A look at all accounts.
pub(crate) struct Review {
    made: u64,
    /// Breaks in the chain of balances, those by operations that did not come to their end apart.
    pub(crate) overwritten: Vec<Overwritten>,
    /// Operations that came to their end and made only one half of their transfer.
    pub(crate) halves: Vec<OpId>,
    /// Halves of operations that did not come to their end.
    pub(crate) torn: u64,
}

/// A break in the chain of balances of one account.
pub(crate) struct Overwritten {
    /// Place of the account.
    pub(crate) account: usize,
    /// The write whose balance was forgotten; `None` if it was the balance at the beginning.
    pub(crate) before: Option<Move>,
    /// The write that did not know of it; `None` if the register itself holds something else in the end.
    pub(crate) after: Option<Move>,
}

impl Review {
    pub(crate) fn of(accounts: &[Account], history: &History) -> Self {
        let mut overwritten = Vec::new();
        let mut sums: BTreeMap<OpId, i64> = BTreeMap::new();
        for (place, account) in accounts.iter().enumerate() {
            chain(account, history, |before, after| {
                overwritten.push(Overwritten { account: place, before, after });
            });
            for step in &account.moves {
                let sum = sums.entry(step.op).or_default();
                *sum = sum.saturating_add(step.left.saturating_sub(step.seen));
            }
        }
        let halves = sums.iter().filter(|(_, sum)| **sum != 0).map(|(op, _)| *op);
        let (torn, halves): (Vec<OpId>, Vec<OpId>) =
            halves.partition(|op| history.interrupted(*op));
        Self { made: sums.len() as u64, overwritten, halves, torn: torn.len() as u64 }
    }
}

/// Follows the balances of `account` and tells of each that does not follow from the one before.
fn chain(account: &Account, history: &History, mut broken: impl FnMut(Option<Move>, Option<Move>)) {
    let (mut current, mut before) = (Current::new(account.initial), None);
    for step in &account.moves {
        if !current.follows((step.seen, step.left), history.interrupted(step.op)) {
            broken(before, Some(*step));
        }
        before = Some(*step);
    }
    if before.map_or(account.initial, |last| last.left) != account.balance {
        broken(before, None);
    }
}
