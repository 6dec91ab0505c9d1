//! The state transitions of an order.

use history::event::OpId;

use crate::keys::op_hash;

/// The state names, indexed by their number in the resource store. A new order has the first.
pub(super) const STATES: [&str; 5] = ["created", "paid", "shipped", "received", "cancelled"];

const CREATED: i64 = 0;
const PAID: i64 = 1;
const SHIPPED: i64 = 2;
const RECEIVED: i64 = 3;
const CANCELLED: i64 = 4;

/// One in this many operations cancels the order, if its state allows that.
const CANCEL_ONE_IN: u64 = 4;

/// One state transition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Pay,
    Ship,
    Receive,
    Cancel,
}

impl Action {
    /// The action that `op` takes on an order in `state`; `None` if the state is final.
    pub(super) fn wanted(state: i64, op: OpId) -> Option<Self> {
        let cancels = op_hash(op).is_multiple_of(CANCEL_ONE_IN);
        match state {
            CREATED | PAID if cancels => Some(Self::Cancel),
            CREATED => Some(Self::Pay),
            PAID => Some(Self::Ship),
            SHIPPED => Some(Self::Receive),
            _ => None,
        }
    }

    /// The states in which this action is allowed. The resource's Lua scripts always take two
    /// states, so a single state is listed twice.
    pub(super) const fn from(self) -> [i64; 2] {
        match self {
            Self::Pay => [CREATED, CREATED],
            Self::Ship => [PAID, PAID],
            Self::Receive => [SHIPPED, SHIPPED],
            Self::Cancel => [CREATED, PAID],
        }
    }

    /// The state after this action.
    pub(super) const fn to(self) -> i64 {
        match self {
            Self::Pay => PAID,
            Self::Ship => SHIPPED,
            Self::Receive => RECEIVED,
            Self::Cancel => CANCELLED,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chosen_actions_are_valid_transitions() {
        for state in 0..5 {
            for sequence in 0..100 {
                let wanted = Action::wanted(state, OpId::new(3, sequence));
                assert_eq!(wanted.is_none(), state >= RECEIVED);
                assert!(wanted.is_none_or(|action| action.from().contains(&state)));
            }
        }
    }

    #[test]
    fn one_in_four_cancels() {
        let wanted = |n| Action::wanted(CREATED, OpId::new(1, n));
        let cancelled = (0..1000).filter(|n| wanted(*n) == Some(Action::Cancel)).count();
        assert!((200..300).contains(&cancelled), "{cancelled} of 1000");
    }
}
