//! What callers may do to an order.

use results::history::event::OpId;

use crate::chance::chance;

/// The states, by their number at the register; the first is that of a new order.
pub(super) const STATES: [&str; 5] = ["created", "paid", "shipped", "received", "cancelled"];

const CREATED: i64 = 0;
const PAID: i64 = 1;
const SHIPPED: i64 = 2;
const RECEIVED: i64 = 3;
const CANCELLED: i64 = 4;

/// One in so many callers wants to cancel.
const CANCELS: u64 = 4;

/// One step of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Pay,
    Ship,
    Receive,
    Cancel,
}

impl Action {
    /// What the caller of `op` wants who sees an order in `state`; nothing if that is the end of it.
    pub(super) fn wanted(state: i64, op: OpId) -> Option<Self> {
        let cancels = chance(op).is_multiple_of(CANCELS);
        match state {
            CREATED | PAID if cancels => Some(Self::Cancel),
            CREATED => Some(Self::Pay),
            PAID => Some(Self::Ship),
            SHIPPED => Some(Self::Receive),
            _ => None,
        }
    }

    /// The states from which it is allowed; the same twice where there is one.
    pub(super) const fn from(self) -> [i64; 2] {
        match self {
            Self::Pay => [CREATED, CREATED],
            Self::Ship => [PAID, PAID],
            Self::Receive => [SHIPPED, SHIPPED],
            Self::Cancel => [CREATED, PAID],
        }
    }

    /// The state to which it leads.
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
    fn callers_want_only_what_is_allowed() {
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
