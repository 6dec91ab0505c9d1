//! A stop signal that all workers on one thread can wait for. It is cheaper than creating a channel
//! for each operation.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::task::{Context, Poll, Waker};

/// A one-shot signal, used on a single thread. Each worker waits in its own slot.
#[derive(Debug)]
pub struct Stop {
    raised: Cell<bool>,
    wakers: RefCell<Vec<Option<Waker>>>,
}

impl Stop {
    /// Creates an unraised signal for `slots` waiters.
    pub fn new(slots: u32) -> Self {
        Self { raised: Cell::new(false), wakers: RefCell::new(vec![None; slots as usize]) }
    }

    /// Whether it is raised.
    pub fn raised(&self) -> bool {
        self.raised.get()
    }

    /// Raises the signal and wakes all waiters.
    pub fn raise(&self) {
        self.raised.set(true);
        let wakers = std::mem::take(&mut *self.wakers.borrow_mut());
        wakers.into_iter().flatten().for_each(Waker::wake);
    }

    /// Returns `Ready` if the signal is raised; otherwise registers `cx` to be woken when it is.
    /// One waiter per slot.
    pub fn poll(&self, slot: u32, cx: &mut Context<'_>) -> Poll<()> {
        if self.raised.get() {
            return Poll::Ready(());
        }
        let mut wakers = self.wakers.borrow_mut();
        let waker = &mut wakers[slot as usize];
        // A worker is one task, so its waker stays the same and is cloned once.
        if !waker.as_ref().is_some_and(|known| known.will_wake(cx.waker())) {
            *waker = Some(cx.waker().clone());
        }
        Poll::Pending
    }

    /// Waits until it is raised. One waiter per slot.
    pub async fn wait(&self, slot: u32) {
        poll_fn(|cx| self.poll(slot, cx)).await;
    }
}
