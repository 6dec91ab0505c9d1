//! A directed agent: it generates no load, but acquires and releases when the controller says so.

pub(crate) mod handle;
pub(crate) mod protocol;
pub(super) mod server;
