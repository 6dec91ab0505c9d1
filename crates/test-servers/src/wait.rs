//! Waiting for a condition, with a deadline.
#![allow(clippy::disallowed_methods, reason = "tests wait in plain threads")]

use std::time::{Duration, Instant};

/// The default timeout of waits in tests.
pub const PATIENCE: Duration = Duration::from_mins(1);

/// Polls `condition` until it holds. Panics after the default timeout, naming `what`.
pub fn eventually(what: &str, condition: impl FnMut() -> bool) {
    within(PATIENCE, what, condition);
}

/// Polls `condition` until it holds. Panics after the timeout `patience`, naming `what`.
pub fn within(patience: Duration, what: &str, mut condition: impl FnMut() -> bool) {
    let deadline = Instant::now() + patience;
    while !condition() {
        assert!(Instant::now() < deadline, "timed out waiting until {what}");
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// The time that a test allows for something that must take less than `limit`.
///
/// The `timing` part of the test suite runs one test at a time and sets `LOCKBENCH_IN_TIME`, so it
/// gets `limit` itself. Elsewhere tests share the cores, so the limit is extended until only a hang
/// exceeds it.
pub fn time_limit(limit: Duration) -> Duration {
    if std::env::var_os("LOCKBENCH_IN_TIME").is_some() { limit } else { limit + PATIENCE }
}
