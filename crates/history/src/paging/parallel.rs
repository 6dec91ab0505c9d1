//! Runs parts of a check on other threads, which use the same place for scratch files.

use std::num::NonZero;
use std::panic::resume_unwind;
use std::sync::{Mutex, PoisonError};
use std::thread;

use crate::paging::scratch::Scratch;

/// Runs `aside` on a new thread while `here` runs on this one.
///
/// # Panics
///
/// If either of them does.
pub fn join<A: Send, B>(aside: impl FnOnce() -> A + Send, here: impl FnOnce() -> B) -> (A, B) {
    let mut first = None;
    let mut second = None;
    run_both(Box::new(|| first = Some(aside())), Box::new(|| second = Some(here())));
    first.zip(second).expect("both have run")
}

/// Applies `work` to `items` on all cores. The results are in the order of the items.
pub fn map<T, R: Send>(
    items: impl ExactSizeIterator<Item = T> + Send,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    let mut results: Vec<_> = (0..items.len()).map(|_| None).collect();
    let threads = thread::available_parallelism().map_or(1, NonZero::get).min(items.len());

    // Each thread takes the next item, together with the slot for its result, until none is left.
    let items = Mutex::new(items.zip(&mut results));
    let next = || items.lock().unwrap_or_else(PoisonError::into_inner).next();
    run_on_threads(threads, &|| {
        for (item, result) in std::iter::from_fn(next) {
            *result = Some(work(item));
        }
    });

    drop(items);
    results.into_iter().flatten().collect()
}

/// Runs `work` once on each of `threads` threads, one of which is the current thread.
fn run_on_threads(threads: usize, work: &(dyn Fn() + Sync)) {
    if threads <= 1 {
        return work();
    }
    run_both(Box::new(|| run_on_threads(threads - 1, work)), Box::new(work));
}

/// Runs `aside` on a new thread, which inherits the current [`Scratch`], and `here` on this one. A
/// panic of `aside` is resumed here.
fn run_both(aside: Box<dyn FnOnce() + Send + '_>, here: Box<dyn FnOnce() + '_>) {
    let scratch = Scratch::current();
    thread::scope(|scope| {
        let aside = scope.spawn(|| Scratch::enter(scratch, aside));
        here();
        aside.join().unwrap_or_else(|panic| resume_unwind(panic));
    });
}
