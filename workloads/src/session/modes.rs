//! Asking for a lock in another way than alone and once.

use std::num::NonZeroU32;

use results::history::event::{Outcome, flags};
use strategies::lock::Mode;

use super::{Held, Session, Wish};
use crate::op::Op;

impl Session {
    /// Takes the lock of `op` for one who only reads: together with other readers, or alone where the lock has none.
    ///
    /// # Errors
    ///
    /// As [`Session::acquire`].
    pub async fn acquire_to_read(&mut self, op: &Op) -> Result<Held, Outcome> {
        let (mode, marks) = if self.around.terms.readers {
            (Mode::Shared, flags::READER | flags::SHARED)
        } else {
            (Mode::Exclusive, flags::READER)
        };
        self.ask(op, Wish { mode, marks, ..self.wish(op.key) }).await
    }

    /// Takes one permit of the lock of `op`, which has as many as `of`.
    ///
    /// # Errors
    ///
    /// As [`Session::acquire`].
    pub async fn acquire_permit(&mut self, op: &Op, of: NonZeroU32) -> Result<Held, Outcome> {
        let (mode, marks) = (Mode::Permit { of }, flags::PERMIT);
        self.ask(op, Wish { mode, marks, ..self.wish(op.key) }).await
    }

    /// Takes the lock of `op` once more, which it holds, as code does that calls other code under the same lock. What comes
    /// of it must be released before the first one.
    ///
    /// # Errors
    ///
    /// As [`Session::acquire`]: denied, if the lock does not know its own holder and patience ran out.
    pub async fn acquire_again(&mut self, op: &Op) -> Result<Held, Outcome> {
        self.ask(op, Wish { marks: flags::AGAIN, ..self.wish(op.key) }).await
    }
}
