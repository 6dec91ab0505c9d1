//! The FIFO queue of an instance's operations that are due and waiting for a worker.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;

use tokio::sync::Notify;
use workloads::op::Attempt;

/// An operation that has been dispatched, or a retry that is scheduled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Due {
    /// The index of its arrival in the schedule.
    pub arrival: u64,
    /// Whether it is a first attempt, a retry or a duplicate submission.
    pub attempt: Attempt,
    /// Its scheduled start, in nanoseconds of `CLOCK_MONOTONIC`.
    pub intended: u64,
    /// When it was dispatched, in nanoseconds of `CLOCK_MONOTONIC`.
    pub released: u64,
}

/// How many operations may wait in one instance. A full queue takes about 32 MiB.
pub const CAPACITY: usize = 1 << 20;

/// The operation queue of one instance. Used only on its thread.
#[derive(Debug)]
pub struct Queue {
    waiting: RefCell<VecDeque<Due>>,
    capacity: usize,
    closed: Cell<bool>,
    changed: Notify,
    /// The operations that workers have taken and not yet finished.
    running: Cell<u32>,
}

/// Counts one operation as running until it is dropped.
pub(super) struct Running<'a>(&'a Cell<u32>);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.update(|running| running - 1);
    }
}

impl Queue {
    /// Creates a queue that holds up to `capacity` operations.
    pub fn new(capacity: usize) -> Self {
        Self {
            waiting: RefCell::default(),
            capacity,
            closed: Cell::new(false),
            changed: Notify::new(),
            running: Cell::new(0),
        }
    }

    /// Appends `due` and wakes the worker that has been idle longest. Returns `due` as the error if
    /// the queue is full.
    pub fn push(&self, due: Due) -> Result<(), Due> {
        let mut waiting = self.waiting.borrow_mut();
        if waiting.len() >= self.capacity {
            return Err(due);
        }
        waiting.push_back(due);
        self.changed.notify_one();
        Ok(())
    }

    /// Waits for an operation and removes the oldest; `None` once the queue is closed and empty.
    pub async fn take(&self) -> Option<Due> {
        loop {
            if let Some(due) = self.pop() {
                return Some(due);
            }
            if self.closed.get() {
                return None;
            }
            self.changed.notified().await;
        }
    }

    /// Removes the oldest operation, if any.
    pub fn pop(&self) -> Option<Due> {
        self.waiting.borrow_mut().pop_front()
    }

    /// Notes that a worker has begun an operation.
    pub(super) fn run(&self) -> Running<'_> {
        self.running.update(|running| running + 1);
        Running(&self.running)
    }

    /// Whether no operation waits or runs.
    pub(super) fn is_idle(&self) -> bool {
        self.running.get() == 0 && self.waiting.borrow().is_empty()
    }

    /// Closes the queue and wakes all idle workers.
    pub fn close(&self) {
        self.closed.set(true);
        self.changed.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::{Attempt, Due, Queue};

    fn due(arrival: u64) -> Due {
        Due { arrival, attempt: Attempt::First, intended: 0, released: 0 }
    }

    #[tokio::test(flavor = "current_thread")]
    async fn first_in_is_first_out() {
        let queue = Queue::new(8);
        (0..3).for_each(|n| queue.push(due(n)).expect("there is room"));
        queue.close();
        for n in 0..3 {
            assert_eq!(queue.take().await, Some(due(n)));
        }
        assert_eq!(queue.take().await, None);
    }

    #[test]
    fn full_queue_rejects_a_push() {
        let queue = Queue::new(1);
        assert_eq!(queue.push(due(0)), Ok(()));
        assert_eq!(queue.push(due(1)), Err(due(1)));
    }

    #[tokio::test(flavor = "current_thread")]
    async fn every_idle_worker_gets_an_operation_or_sees_the_close() {
        let queue = Rc::new(Queue::new(8));
        let set = tokio::task::LocalSet::new();
        let mut workers = tokio::task::JoinSet::new();
        for _ in 0..4 {
            let queue = Rc::clone(&queue);
            workers.spawn_local_on(async move { queue.take().await }, &set);
        }
        set.run_until(async {
            tokio::task::yield_now().await;
            (0..3).for_each(|n| queue.push(due(n)).expect("there is room"));
            tokio::task::yield_now().await;
            queue.close();
            let mut got = workers.join_all().await;
            got.sort_by_key(|due| due.map(|due| due.arrival));
            assert_eq!(got, [None, Some(due(0)), Some(due(1)), Some(due(2))]);
        })
        .await;
    }
}
