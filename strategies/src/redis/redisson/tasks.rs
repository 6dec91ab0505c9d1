//! Background tasks of a client.

use std::cell::RefCell;

use tokio::task::JoinSet;

/// The background tasks of one instance. Dropping this aborts them.
#[derive(Debug, Default)]
pub(crate) struct Tasks {
    tasks: RefCell<JoinSet<()>>,
}

impl Tasks {
    /// Spawns a task on this thread. Must be called within a `LocalSet`.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        let mut tasks = self.tasks.borrow_mut();
        // A finished task stays in the set until it is joined.
        while tasks.try_join_next().is_some() {}
        tasks.spawn_local(task);
    }

    /// Waits for all tasks to finish.
    pub(crate) async fn finish(&self) {
        let mut tasks = self.tasks.take();
        while tasks.join_next().await.is_some() {}
    }
}
