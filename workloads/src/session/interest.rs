//! The keys that the workers of a process hold or wait for. During a fault, the process's contender
//! (an extra client that tests whether the fault has freed a lock) tries to acquire these keys.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use strategies::clock::Moment;

/// The key that a worker holds or waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Interest {
    /// Index of the lock key.
    pub key: u32,
    /// Whether the worker holds the key, as opposed to waiting for it.
    pub held: bool,
    /// When the worker acquired the key, or began to wait.
    pub since: Moment,
}

/// One worker's entry in [`Interests`].
#[derive(Debug, Clone, Default)]
pub(super) struct Slot(Arc<Mutex<Option<Interest>>>);

impl Slot {
    /// Notes that the worker waits for `key` from now on.
    pub(super) fn set_awaited(&self, key: u32) {
        *lock(&self.0) = Some(Interest { key, held: false, since: Moment::now() });
    }

    /// Notes that the worker holds `key` from now on.
    pub(super) fn set_held(&self, key: u32) {
        *lock(&self.0) = Some(Interest { key, held: true, since: Moment::now() });
    }

    pub(super) fn clear(&self) {
        *lock(&self.0) = None;
    }
}

/// The interests of all workers of a process, shared by its threads.
#[derive(Debug, Clone, Default)]
pub struct Interests(Arc<Mutex<Vec<Slot>>>);

impl Interests {
    pub(super) fn add_slot(&self) -> Slot {
        lock(&self.0).push_mut(Slot::default()).clone()
    }

    /// The current interest of each worker that has one.
    pub fn current(&self) -> Vec<Interest> {
        lock(&self.0).iter().filter_map(|slot| *lock(&slot.0)).collect()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
