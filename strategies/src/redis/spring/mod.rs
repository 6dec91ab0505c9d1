//! The lock registry of Spring Integration.

pub(crate) mod notices;
pub(crate) mod registry;
