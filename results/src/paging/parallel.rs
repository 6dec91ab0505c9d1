//! Runs parts of a check on other threads, which use the same place for scratch files.

use std::num::NonZero;
use std::panic::resume_unwind;
use std::sync::{Mutex, PoisonError};
use std::thread;

use itertools::Itertools as _;

use crate::paging::scratch::Scratch;

/// Runs `aside` on a new thread while `here` runs on this one.
pub(crate) fn join<A: Send, B>(
    aside: impl FnOnce() -> A + Send,
    here: impl FnOnce() -> B,
) -> (A, B) {
    let scratch = Scratch::current();
    thread::scope(|scope| {
        let aside = scope.spawn(|| Scratch::enter(scratch, aside));
        let here = here();
        (aside.join().unwrap_or_else(|panic| resume_unwind(panic)), here)
    })
}

/// Applies `work` to `items` on all cores. The results are in the order of the items.
pub(crate) fn map<T, R: Send>(
    items: impl ExactSizeIterator<Item = T> + Send,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    let threads = thread::available_parallelism().map_or(1, NonZero::get).min(items.len());
    let items = Mutex::new(items.enumerate());
    let next = || items.lock().unwrap_or_else(PoisonError::into_inner).next();
    let drain = || std::iter::from_fn(next).map(|(index, item)| (index, work(item))).collect();
    repeat(threads, &drain).into_iter().sorted_by_key(|it| it.0).map(|it| it.1).collect()
}

fn repeat<R: Send>(threads: usize, work: &(impl Fn() -> Vec<R> + Sync)) -> Vec<R> {
    if threads <= 1 {
        return work();
    }
    let (mut all, own) = join(|| repeat(threads - 1, work), work);
    all.extend(own);
    all
}
