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
