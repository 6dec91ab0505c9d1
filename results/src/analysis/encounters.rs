//! Cross-checks the clients' histories against the protected resource. If the resource store saw
//! two clients in the critical section together (an *encounter*), their holds must also overlap in
//! the histories.
//!
//! The converse does not hold. Two clients can hold the same lock and never meet at the resource.

use std::collections::{HashMap, HashSet};

use history::event::{Nanos, OpId};
use history::hold::Hold;
use history::marks::late_reply::LateReply;
use history::paging::array::Paged;

/// The maximum number of encounters kept. A bug in lockbench would already show in the first ones.
const ENCOUNTERS_MAX: usize = 100_000;

/// A sale that was committed in a SQL store, which has no sequence numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct SqlSale {
    /// The stock that the seller read.
    pub(crate) stock: u64,
    /// The round of the sale.
    pub(crate) round: u64,
}

/// The operations that found other clients in the critical section, according to the resource
/// store.
#[derive(Debug, Clone, Default)]
pub struct Encounters {
    /// The key and operation of each encounter.
    met: HashSet<(u32, OpId)>,
    /// The earliest acquisition by a client that may never have left the critical section.
    may_remain_from: Option<Nanos>,
    /// In a SQL store: the operation that sold from each key, observed stock and round.
    sellers: HashMap<(u32, SqlSale), OpId>,
    /// For each key, the first two operations that sold from the same observed stock.
    same_stock: HashMap<u32, [OpId; 2]>,
    /// The late replies of the history, sorted by key, then by their arrival.
    pub(crate) late_replies: Paged<LateReply>,
}

impl Encounters {
    /// Records that `op` found other clients in the critical section of `key`.
    pub(crate) fn note(&mut self, key: u32, op: OpId) {
        if self.met.len() < ENCOUNTERS_MAX {
            self.met.insert((key, op));
        }
    }

    /// Records that a client which acquired its lock at `from` may never have left the critical
    /// section.
    pub(crate) fn may_remain_from(&mut self, from: Nanos) {
        self.may_remain_from = Some(self.may_remain_from.map_or(from, |first| first.min(from)));
    }

    /// Records that `op` committed a `sale` of `key`.
    pub(crate) fn note_sale(&mut self, key: u32, sale: SqlSale, op: OpId) {
        if self.sellers.len() >= ENCOUNTERS_MAX {
            self.sellers.clear();
        }
        if let Some(other) = self.sellers.insert((key, sale), op) {
            self.same_stock.entry(key).or_insert([other, op]);
        }
    }

    /// Two operations that read the same stock of `key` in a SQL store, and both committed.
    pub(crate) fn same_stock(&self, key: u32) -> Option<[OpId; 2]> {
        self.same_stock.get(&key).copied()
    }

    /// Returns the number of encounters that no overlap in `holds` explains, and the operation of
    /// the first; `None` if there are none. `holds` must be sorted by key, then by start. Times
    /// closer than `epsilon` count as simultaneous.
    ///
    /// A client enters the critical section after acquire returns and leaves before it calls
    /// release. A hold therefore lasts until the release call here, even if its lease has expired.
    pub(crate) fn unexplained(&self, holds: &[Hold], epsilon: Nanos) -> Option<(u64, OpId)> {
        if self.met.is_empty() {
            return None;
        }

        let mut count = 0;
        let mut first = None;
        for holds in holds.chunk_by(|one, other| one.key == other.key) {
            // The latest end among the earlier holds of the key.
            let mut others_until = 0;
            for (index, hold) in holds.iter().enumerate() {
                let end = hold.release_call().unwrap_or(Nanos::MAX).saturating_add(epsilon);
                let next_start = holds.get(index + 1).map(|next| next.start);
                let ends_before_others =
                    next_start.into_iter().chain(self.may_remain_from).all(|others| end < others);
                let was_alone = ends_before_others && others_until < hold.start;

                if was_alone && self.met.contains(&(hold.key, hold.op)) {
                    count += 1;
                    first.get_or_insert(hold.op);
                }
                others_until = others_until.max(end);
            }
        }
        Some((count, first?))
    }
}
