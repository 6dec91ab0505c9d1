//! Runs parts of a check on other threads, which use the same place for scratch files.

use std::num::NonZero;
use std::panic::resume_unwind;
use std::sync::{Mutex, PoisonError};
use std::thread;

use crate::paging::scratch::Scratch;

/// Runs `aside` on a new thread while `here` runs on this one.
pub(crate) fn join<A: Send, B>(
    aside: impl FnOnce() -> A + Send,
    here: impl FnOnce() -> B,
) -> (A, B) {
    let mut first = None;
    let mut second = None;
    both(Box::new(|| first = Some(aside())), Box::new(|| second = Some(here())));
    first.zip(second).expect("both have run")
}

/// Applies `work` to `items` on all cores. The results are in the order of the items.
pub(crate) fn map<T, R: Send>(
    items: impl ExactSizeIterator<Item = T> + Send,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    let mut results: Vec<_> = (0..items.len()).map(|_| None).collect();
    let threads = thread::available_parallelism().map_or(1, NonZero::get).min(items.len());
    let items = Mutex::new(items.zip(&mut results));
    let next = || items.lock().unwrap_or_else(PoisonError::into_inner).next();
    repeat(threads, &|| std::iter::from_fn(next).for_each(|(it, result)| *result = Some(work(it))));
    drop(items);
    results.into_iter().flatten().collect()
}

fn repeat(threads: usize, work: &(dyn Fn() + Sync)) {
    if threads <= 1 {
        return work();
    }
    both(Box::new(|| repeat(threads - 1, work)), Box::new(work));
}

fn both(aside: Box<dyn FnOnce() + Send + '_>, here: Box<dyn FnOnce() + '_>) {
    let scratch = Scratch::current();
    thread::scope(|scope| {
        let aside = scope.spawn(|| Scratch::enter(scratch, aside));
        here();
        aside.join().unwrap_or_else(|panic| resume_unwind(panic));
    });
}
