//! Finds periods in which clients were locked out of a key that every client reported as released.
//!
//! A hold that remains on the server shows in one of three ways: acquires fail although no client
//! holds the key (`idle`), one worker keeps re-entering it (`leftover`), or one worker keeps
//! skipping the queue of a FIFO lock (`monopoly`). Each search returns `Lockout`s, which say
//! whether such a hold is proved or only suspected.

pub(crate) mod idle;
pub(crate) mod leftover;
pub(crate) mod lockout;
pub(crate) mod monopoly;
