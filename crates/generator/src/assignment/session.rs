//! The session timeout that a client requested, and the one that the servers granted.

use std::time::Duration;

use history::session_timeout::SessionTimeout;
use strategies::lock::LockInstance;
use strategies::strategy::Strategy;
use strategies::units::Period;

/// The requested and granted session timeout of an `instance` of `strategy`; `None` for a lock
/// without sessions.
pub fn granted(strategy: &dyn Strategy, instance: &dyn LockInstance) -> Option<SessionTimeout> {
    let micros = |length: Duration| u64::try_from(length.as_micros()).unwrap_or(u64::MAX);
    let granted_us = micros(instance.session_timeout()?);
    Some(SessionTimeout { granted_us, asked_us: micros(asked(strategy)?) })
}

/// The session timeout that `strategy` requests.
pub fn asked(strategy: &dyn Strategy) -> Option<Duration> {
    let option = strategy.options().get(strategy.session_option()?)?.clone();
    Some(serde_json::from_value::<Period>(option).ok()?.0)
}
