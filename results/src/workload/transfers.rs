//! Account transfer results: lost updates, half-applied transfers and missing money.
//!
//! An operation is *interrupted* if its client died, was cancelled or got no reply.

use std::sync::Arc;

use history::books::{Account, Move};
use history::event::OpId;
use history::paging::array::Paged;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::workload::late_write::ReadableValues;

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
    /// Sums `parts`; `None` if there are none.
    pub(crate) fn sum(parts: impl Iterator<Item = Self>) -> Option<Self> {
        parts.reduce(|sum, part| Self {
            made: sum.made.saturating_add(part.made),
            overwritten: sum.overwritten.saturating_add(part.overwritten),
            torn: sum.torn.saturating_add(part.torn),
            missing: sum.missing.saturating_add(part.missing),
        })
    }
}

/// The transfer results of one trial; `None` if the workload has no accounts, or if they could not
/// be read.
pub(crate) fn transfers(history: &History) -> Option<Transfers> {
    let accounts = history.aftermath.accounts.as_ref().filter(|accounts| !accounts.is_empty())?;
    let review = Review::all(history);
    let missing = accounts.iter().map(|account| account.initial.saturating_sub(account.balance));
    Some(Transfers {
        made: review.made,
        overwritten: review.overwritten.len() as u64,
        torn: review.torn,
        missing: missing.fold(0, i64::saturating_add),
    })
}

/// The analysis of all accounts.
#[derive(Default)]
pub(crate) struct Review {
    made: u64,
    /// Balances that do not follow from the previous one. Excludes writes of interrupted
    /// operations.
    pub(crate) overwritten: Paged<Overwritten>,
    /// Uninterrupted operations that applied only one side of their transfer.
    pub(crate) halves: Paged<OpId>,
    /// Half-applied transfers of interrupted operations.
    pub(crate) torn: u64,
}

/// A balance of one account that does not follow from the previous one.
#[derive(Clone, Copy)]
pub(crate) struct Overwritten {
    /// Index of the account.
    pub(crate) account: usize,
    /// The write that was lost; `None` if it was the initial balance.
    pub(crate) before: Option<Move>,
    /// The write that ignored it; `None` if the mismatch is in the account's final balance.
    pub(crate) after: Option<Move>,
}

impl Review {
    pub(crate) fn all(history: &History) -> Arc<Self> {
        let accounts = history.aftermath.accounts.as_deref().unwrap_or_default();
        history.derived(|| Self::of(accounts, history))
    }

    fn of(accounts: &[Account], history: &History) -> Self {
        let mut review = Self::default();
        for (index, account) in accounts.iter().enumerate() {
            replay_writes(account, history, |before, after| {
                review.overwritten.push(Overwritten { account: index, before, after });
            });
        }

        // The two sides of a complete transfer cancel out.
        let moves = accounts.iter().flat_map(|account| &account.moves);
        let amounts: Paged<_> =
            moves.map(|write| (write.op, write.left.saturating_sub(write.seen))).collect();
        let amounts = amounts.sorted_by_key(|(op, _)| *op);
        for sides in amounts.chunk_by(|(op, _), (next_op, _)| op == next_op) {
            review.made += 1;
            let (op, _) = sides[0];
            let net = sides.iter().map(|(_, amount)| *amount).fold(0, i64::saturating_add);
            if net == 0 {
                continue;
            }

            if history.interrupted(op) {
                review.torn += 1;
            } else {
                review.halves.push(op);
            }
        }
        review
    }
}

/// Replays the writes of `account`, and calls `broken` for each balance that does not follow from
/// the previous one.
fn replay_writes(
    account: &Account,
    history: &History,
    mut broken: impl FnMut(Option<Move>, Option<Move>),
) {
    let mut current = ReadableValues::new(account.initial);
    let mut before = None;
    for step in &account.moves {
        if !current.record_write((step.seen, step.left), history.interrupted(step.op)) {
            broken(before, Some(*step));
        }
        before = Some(*step);
    }

    if before.map_or(account.initial, |last| last.left) != account.balance {
        broken(before, None);
    }
}
