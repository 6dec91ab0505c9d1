//! The accounts and amount of a transfer, derived deterministically from its operation.

use crate::keys::op_hash;
use crate::op::Op;

/// The maximum amount of one transfer.
const MAX_AMOUNT: u64 = 10;

/// The parameters of one transfer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Order {
    /// The account that pays.
    pub(super) payer: u32,
    /// The account that receives. It is always at the other bank.
    pub(super) receiver: u32,
    /// The amount, from 1 to [`MAX_AMOUNT`].
    pub(super) amount: i64,
}

impl Order {
    /// Derives the transfer of `op`, given the total number of `accounts`.
    pub(super) fn of(op: &Op, accounts: u32) -> Self {
        let hash = op_hash(op.id);

        // The receiver is at the other bank. Bank 0 has the even accounts, and bank 1 the odd ones.
        let bank = 1 - op.key % 2;
        let bank_accounts = u64::from((accounts + 1 - bank) / 2);
        let index = u32::try_from(hash % bank_accounts).expect("less than the number of accounts");

        let amount =
            i64::try_from(hash / bank_accounts % MAX_AMOUNT).expect("less than the most") + 1;
        Self { payer: op.key, receiver: 2 * index + bank, amount }
    }

    /// The lock keys of both accounts in acquisition order: the lower first, to avoid deadlock.
    pub(super) fn lock_order(self) -> [u32; 2] {
        [self.payer.min(self.receiver), self.payer.max(self.receiver)]
    }
}

#[cfg(test)]
mod tests {
    use history::event::OpId;

    use super::*;
    use crate::op::Attempt;

    #[test]
    fn every_transfer_goes_to_an_account_of_the_other_bank() {
        for accounts in [2, 3, 8] {
            for sequence in 0..200 {
                let key = u32::try_from(sequence).unwrap() % accounts;
                let id = OpId::new(1, sequence);
                let arrival = sequence;
                let attempt = Attempt::First;
                let order = Order::of(
                    &Op { id, arrival, attempt, key, intended: 0, released: 0, taken: 0 },
                    accounts,
                );
                assert_eq!(order.payer, key);
                assert!(order.receiver < accounts && order.receiver % 2 != key % 2, "{order:?}");
                assert!((1..=10).contains(&order.amount), "{order:?}");
                assert!(order.lock_order()[0] < order.lock_order()[1]);
            }
        }
    }
}
