//! The open operations of one history file.

use crate::analysis::open_operation::OpenOperation;
use crate::history::event::Event;

/// The operations that are open in a file, at most one per worker.
#[derive(Default)]
pub(super) struct Workers {
    /// By worker, its place in `open` plus one; 0 if it has none.
    place: Vec<u32>,
    pub(super) open: Vec<OpenOperation>,
}

impl Workers {
    pub(super) fn numbers(&self) -> Vec<u32> {
        self.open.iter().map(|open| open.op().worker()).collect()
    }

    /// Where the operation of `worker` is; a new worker begins with `op`.
    #[inline]
    pub(super) fn of(&mut self, event: &Event) -> &mut OpenOperation {
        let worker = event.op.worker() as usize;
        if worker >= self.place.len() {
            self.place.resize(worker + 1, 0);
        }
        if self.place[worker] == 0 {
            self.open.push(OpenOperation::new(event));
            self.place[worker] = u32::try_from(self.open.len()).expect("workers have 24 bits");
        }
        &mut self.open[self.place[worker] as usize - 1]
    }
}
