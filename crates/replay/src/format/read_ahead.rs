//! Splits the lines of a log into records on a second thread, while the first interprets them.

use std::sync::mpsc::{channel, sync_channel};

use crate::error::Result;
use crate::format::Records;
use crate::format::record::Record;

/// The batches that may wait for the first thread.
const BATCHES_AHEAD: usize = 4;

impl Records<'_> {
    /// Passes each record to `visit`, in order. Returns the first error of either.
    pub(crate) fn visit(mut self, mut visit: impl FnMut(&Record) -> Result<()>) -> Result<()> {
        std::thread::scope(|scope| {
            let (filled, batches) = sync_channel(BATCHES_AHEAD);
            let (used, spare) = channel();
            let reader = scope.spawn(move || {
                loop {
                    let batch = self.batch(spare.try_recv().unwrap_or_default())?;
                    if batch.is_empty() || filled.send(batch).is_err() {
                        return Ok(());
                    }
                }
            });

            for batch in batches {
                batch.iter().try_for_each(&mut visit)?;
                // The reader may have ended, and then needs no spare batch.
                used.send(batch).ok();
            }
            reader.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }
}
