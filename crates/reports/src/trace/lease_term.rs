//! Describes leases whose expiry the history does not record.

use std::time::Duration;

use history::event::Nanos;
use text::lang::{Lang, tr};

/// How a lock expires if it is not released.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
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
    /// Describes the lease, as a noun phrase that follows "with" in English, and as a clause in
    /// Chinese.
    pub(super) fn words(self, lang: Lang) -> String {
        match self {
            Self::Unknown => lang.pick("an unrecorded lease", "租约未记录").to_owned(),
            Self::Endless => lang.pick("no expiry", "永不过期").to_owned(),
            Self::Fixed(length) => tr!(lang, "a {length:?} lease", "租约 {length:?}"),
            Self::Renewed(length) => {
                tr!(lang, "a renewed {length:?} lease", "租约 {length:?} 且自动续期")
            }
            Self::Session(Some(length)) => {
                tr!(lang, "a {length:?} session timeout", "会话超时 {length:?}")
            }
            Self::Session(None) => lang.pick("a session", "随会话过期").to_owned(),
        }
    }

    /// Whether it can expire within `time`.
    pub(super) fn can_expire_within(self, time: Nanos) -> bool {
        matches!(self, Self::Fixed(length) | Self::Renewed(length) | Self::Session(Some(length))
            if length <= Duration::from_nanos(time))
    }
}
