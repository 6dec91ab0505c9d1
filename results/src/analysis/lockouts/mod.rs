//! Periods in which clients were shut out of a key although, by their own accounts, it was released.

pub(crate) mod idle;
pub(crate) mod leftover;
pub(crate) mod lockout;
pub(crate) mod monopoly;
