//! What a client does aside, without anybody waiting for it.

use std::cell::RefCell;

use tokio::task::JoinSet;

/// Tasks of one instance. Dropping them ends them where they are.
#[derive(Debug, Default)]
pub(crate) struct Errands {
    tasks: RefCell<JoinSet<()>>,
}

impl Errands {
    /// Begins a task on this thread. Must be called within a `LocalSet`.
    pub(crate) fn send(&self, task: impl Future<Output = ()> + 'static) {
        let mut tasks = self.tasks.borrow_mut();
        while tasks.try_join_next().is_some() {}
        tasks.spawn_local(task);
    }

    /// Waits until all have come back.
    pub(crate) async fn finish(&self) {
        let mut tasks = self.tasks.take();
        while tasks.join_next().await.is_some() {}
    }
}
