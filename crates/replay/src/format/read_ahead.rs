//! Splits the lines of a log into records on a second thread, while the first interprets them.

use std::sync::mpsc::{Receiver, SyncSender, channel, sync_channel};

use crate::error::Result;
use crate::format::Log;
use crate::format::record::Record;

/// The records that are passed between the threads at once.
const BATCH_RECORDS: usize = 256;
/// A batch ends early when its records take this much memory.
const BATCH_BYTES: usize = 4 << 20;
/// The batches that may wait for the first thread.
const BATCHES_AHEAD: usize = 4;

impl Log {
    /// Passes each record to `visit`, in order, with a cell for each of the `wanted` columns.
    /// Returns the first error of either.
    pub(crate) fn visit_records(
        &self,
        wanted: &[usize],
        mut visit: impl FnMut(&Record) -> Result<()>,
    ) -> Result<()> {
        std::thread::scope(|scope| {
            let (filled, batches) = sync_channel(BATCHES_AHEAD);
            let (used, spare) = channel();
            let reader = scope.spawn(move || self.fill_batches(wanted, &spare, &filled));

            for batch in batches {
                batch.iter().try_for_each(&mut visit)?;
                // The reader may have ended, and then needs no spare batch.
                used.send(batch).ok();
            }
            reader.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }

    /// Sends all records as batches, until nobody receives them. It reuses the buffers of `spare`
    /// batches.
    fn fill_batches(
        &self,
        wanted: &[usize],
        spare: &Receiver<Vec<Record>>,
        filled: &SyncSender<Vec<Record>>,
    ) -> Result<()> {
        let mut records = self.records(wanted)?;
        loop {
            let mut batch = spare.try_recv().unwrap_or_default();
            batch.resize_with(BATCH_RECORDS, || Record::with_cells(wanted.len()));

            let (mut count, mut bytes) = (0, 0);
            let mut has_more = Ok(true);
            while count < BATCH_RECORDS && bytes < BATCH_BYTES {
                has_more = records.read().map(|record| record.is_some());
                if !matches!(has_more, Ok(true)) {
                    break;
                }
                bytes += records.record.size();
                std::mem::swap(&mut batch[count], &mut records.record);
                count += 1;
            }

            // The records before an error are sent too, because one of them may have an earlier one.
            batch.truncate(count);
            if filled.send(batch).is_err() || !has_more? {
                return Ok(());
            }
        }
    }
}
