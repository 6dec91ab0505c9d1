//! The locks that a capture of Redis shows.

pub use crate::report::profile::formats::{Format, write};
pub use crate::report::profile::{
    Client, Doubt, Durations, LockFamily, Profile, ReleaseBy, RetryDelay,
};
