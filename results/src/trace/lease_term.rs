//! Describes leases whose expiry the history does not record.

use std::time::Duration;

use crate::history::event::Nanos;

/// How a lock expires if it is not released.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum LeaseTerm {
    /// Not known.
    #[default]
    Unknown,
    /// It never expires.
    Endless,
    /// It expires after this time. Only the client library knows when the lease started.
    Fixed(Duration),
    /// It expires this long after its last renewal.
    Renewed(Duration),
    /// It expires with the session of its client, whose timeout is given if known.
    Session(Option<Duration>),
}

impl LeaseTerm {
    /// A noun phrase that follows "with" in a sentence.
    pub(super) fn words(self) -> String {
        match self {
            Self::Unknown => "an unrecorded lease".to_owned(),
            Self::Endless => "no expiry".to_owned(),
            Self::Fixed(length) => format!("a {length:?} lease"),
            Self::Renewed(length) => format!("a renewed {length:?} lease"),
            Self::Session(Some(length)) => format!("a {length:?} session timeout"),
            Self::Session(None) => "a session".to_owned(),
        }
    }

    /// Whether it can expire within `time`.
    pub(super) fn can_expire_within(self, time: Nanos) -> bool {
        matches!(self, Self::Fixed(length) | Self::Renewed(length) | Self::Session(Some(length))
            if length <= Duration::from_nanos(time))
    }
}
