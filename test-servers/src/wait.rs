//! Waiting for a condition, with a deadline.
#![allow(clippy::disallowed_methods, reason = "tests wait in plain threads")]

use std::time::{Duration, Instant};

/// The default timeout of waits in tests.
pub const PATIENCE: Duration = Duration::from_mins(1);

/// Waits for a condition.
pub fn eventually(what: &str, condition: impl FnMut() -> bool) {
    within(PATIENCE, what, condition);
}

/// Waits for a condition, with the timeout `patience`.
pub fn within(patience: Duration, what: &str, mut condition: impl FnMut() -> bool) {
    let give_up = Instant::now() + patience;
    while !condition() {
        assert!(Instant::now() < give_up, "waited in vain until {what}");
        std::thread::sleep(Duration::from_millis(10));
    }
}
