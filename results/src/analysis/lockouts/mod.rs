//! Finds periods in which clients were locked out of a key that every client reported as released.

pub(crate) mod idle;
pub(crate) mod leftover;
pub(crate) mod lockout;
pub(crate) mod monopoly;
