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
    /// After this time, from an instant that only the driver knows.
    Fixed(Duration),
    /// This long after its last renewal.
    Renewed(Duration),
    /// With the session of its client, which may have a timeout.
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
    pub(super) fn fits_in(self, time: Nanos) -> bool {
        matches!(self, Self::Fixed(length) | Self::Renewed(length) | Self::Session(Some(length))
            if length <= Duration::from_nanos(time))
    }
}
