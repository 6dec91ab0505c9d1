//! What the staging of a trial says about one entry of the cache.

use std::time::Duration;

use history::period::Staging;

use crate::session::Session;

/// A TTL that outlasts every trial, and is still exact in Lua, in microseconds.
const FOREVER_US: i64 = 1 << 50;

/// An entry of a staged cache, at this moment.
#[derive(Clone, Copy)]
pub(super) struct StagedEntry {
    /// The time that its initial value has left.
    pub(super) initial_us: i64,
    /// The number of the staged expiry that a read may find, from 1; 0 for none.
    pub(super) expiry: i64,
    /// The time of a rebuild, if the staging sets it.
    pub(super) rebuild: Option<Duration>,
    /// The TTL of a rebuilt value, if the staging sets it.
    pub(super) ttl_us: Option<i64>,
    /// Whether the initial value only served the warm-up, and is gone once it has expired.
    pub(super) is_cold: bool,
}

impl StagedEntry {
    /// `None` if the cache starts empty with the warm-up.
    #[expect(clippy::cast_possible_truncation, reason = "it saturates")]
    pub(super) fn of(key: u32, session: &Session) -> Option<Self> {
        let period = session.period.as_deref()?;
        let Staging::Cache(cache) = &period.staging else { return None };
        let now = period.now();

        let ttl_us = cache.is_staged(key).then_some(FOREVER_US);
        let left = cache.first_expiry(key, *period.shares.get(key as usize)?) - now;
        let expiry = cache.expiry_of(key, now);
        Some(Self {
            initial_us: ttl_us.unwrap_or((left.max(0.0) * 1e6) as i64),
            expiry: expiry.and_then(|(index, _)| i64::try_from(index + 1).ok()).unwrap_or(0),
            rebuild: expiry.and_then(|(_, expiry)| expiry.rebuild),
            ttl_us,
            is_cold: cache.is_cold(),
        })
    }
}
