//! Runs an instrument on a thread that the controller's other work cannot delay, and that cannot
//! delay a fault.

use std::thread;

/// Runs `work` with a runtime of its own. Returns `None` if no thread can be started.
pub(super) fn spawn(name: &str, work: impl AsyncFnOnce() + Send + 'static) -> Option<()> {
    let run = move || {
        if let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() {
            runtime.block_on(work());
        }
    };
    thread::Builder::new().name(name.into()).spawn(run).ok().map(drop)
}
