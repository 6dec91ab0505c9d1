//! Who pays whom, and how much: bound to the operation.

use crate::chance::chance;
use crate::op::Op;

/// The most that one transfer moves.
const MOST: u64 = 10;

/// What one transfer is to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Order {
    /// The account that pays.
    pub(super) payer: u32,
    /// The account that receives; one of the other bank.
    pub(super) receiver: u32,
    /// How much.
    pub(super) amount: i64,
}

impl Order {
    /// The order of `op` among so many accounts.
    pub(super) fn of(op: &Op, accounts: u32) -> Self {
        let chance = chance(op.id);
        let bank = 1 - op.key % 2;
        let kept_there = u64::from((accounts + 1 - bank) / 2);
        let place = u32::try_from(chance % kept_there).expect("less than the number of accounts");
        let amount = i64::try_from(chance / kept_there % MOST).expect("less than the most") + 1;
        Self { payer: op.key, receiver: 2 * place + bank, amount }
    }

    /// The keys of its locks, the lower first.
    pub(super) fn in_order(self) -> [u32; 2] {
        [self.payer.min(self.receiver), self.payer.max(self.receiver)]
    }
}

#[cfg(test)]
mod tests {
    use results::history::event::OpId;

    use crate::op::Attempt;

    use super::*;

    #[test]
    fn every_transfer_goes_to_an_account_of_the_other_bank() {
        for accounts in [2, 3, 8] {
            for sequence in 0..200 {
                let key = u32::try_from(sequence).unwrap() % accounts;
                let id = OpId::new(1, sequence);
                let (arrival, attempt) = (sequence, Attempt::First);
                let order = Order::of(
                    &Op { id, arrival, attempt, key, intended: 0, released: 0, taken: 0 },
                    accounts,
                );
                assert_eq!(order.payer, key);
                assert!(order.receiver < accounts && order.receiver % 2 != key % 2, "{order:?}");
                assert!((1..=10).contains(&order.amount), "{order:?}");
                assert!(order.in_order()[0] < order.in_order()[1]);
            }
        }
    }
}
