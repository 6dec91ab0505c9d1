//! Limits how many tests run JVMs at once: starting one keeps a core busy for seconds.
//!
//! The limit applies under `cargo test`, which runs tests as threads of one process. Under nextest,
//! the test group `jvm` does this job.

use std::sync::{Condvar, Mutex};
use std::thread;

static TAKEN: Mutex<usize> = Mutex::new(0);
static RELEASED: Condvar = Condvar::new();

struct Slot;

impl Slot {
    fn acquire() -> Self {
        let limit = thread::available_parallelism().map_or(1, usize::from) + 1;
        *RELEASED.wait_while(TAKEN.lock().unwrap(), |taken| *taken >= limit).unwrap() += 1;
        Self
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        *TAKEN.lock().unwrap() -= 1;
        RELEASED.notify_one();
    }
}

/// Waits until the calling test may start JVMs. It keeps its slot until it ends; further calls
/// return at once.
pub fn reserve_jvm_slot() {
    thread_local!(static SLOT: Slot = Slot::acquire());
    // A test's thread is named after its path. Helper threads are exempt: they could deadlock with
    // their own test.
    if thread::current().name().is_some_and(|name| name.contains("::")) {
        SLOT.with(|_| ());
    }
}
