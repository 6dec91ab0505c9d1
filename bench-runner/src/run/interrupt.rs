//! Lets the user interrupt a step that has nothing to save.

use anyhow::anyhow;
use results::text::message::text;

use crate::failure::Failure;
use crate::os::signals::Signals;

/// The result of `work`, unless the user interrupts first.
pub(super) async fn interruptible<T>(
    mut signals: Signals,
    before: &str,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    tokio::select! {
        biased;
        done = Box::pin(work) => done,
        exit = signals.stop() => Err(Failure { exit, error: anyhow!(text!("stopped-before", what = before)) }),
    }
}
