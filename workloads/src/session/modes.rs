//! Shared, semaphore and reentrant acquires.

use std::num::NonZeroU32;

use history::event::{Outcome, flags};
use strategies::lock::Mode;

use super::{AcquireParams, Held, Session};
use crate::op::Op;

impl Session {
    /// Acquires the lock of `op` for reading: shared if the lock supports that, otherwise
    /// exclusive. Fails like [`Session::acquire`].
    pub async fn acquire_to_read(&mut self, op: &Op) -> Result<Held, Outcome> {
        let (mode, flags) = if self.surroundings.terms.readers {
            (Mode::Shared, flags::READER | flags::SHARED)
        } else {
            (Mode::Exclusive, flags::READER)
        };
        self.acquire_with(op, AcquireParams { mode, flags, ..self.params(op.key) }).await
    }

    /// Acquires one permit of the semaphore of `op`, which has `of` permits. Fails like
    /// [`Session::acquire`].
    pub async fn acquire_permit(&mut self, op: &Op, of: NonZeroU32) -> Result<Held, Outcome> {
        let mode = Mode::Permit { of };
        let flags = flags::PERMIT;
        self.acquire_with(op, AcquireParams { mode, flags, ..self.params(op.key) }).await
    }

    /// Reentrantly acquires the lock that `op` already holds. Release the inner hold before the
    /// outer one.
    ///
    /// Fails like [`Session::acquire`]. A lock that is not reentrant denies it after the acquire
    /// timeout.
    pub async fn acquire_again(&mut self, op: &Op) -> Result<Held, Outcome> {
        self.acquire_with(op, AcquireParams { flags: flags::AGAIN, ..self.params(op.key) }).await
    }
}
