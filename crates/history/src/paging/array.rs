//! A growable array that is in memory while it is small, and in a scratch file afterwards.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;
use std::fs::File;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::{fmt, io};

use itertools::Itertools as _;
use memmap2::{Advice, MmapRaw};

use crate::paging::parallel;
use crate::paging::scratch::Scratch;

/// Use this instead of a `Vec` for anything that has an item per operation, and access it roughly
/// in order. It stays in memory if the thread has no [`Scratch`], or if the disk is full.
pub struct Paged<T>(Storage<T>);

/// Where the items of a `Paged` array are.
enum Storage<T> {
    Memory(Vec<T>),
    File(Spilled),
}

/// Items in a memory-mapped scratch file.
struct Spilled {
    scratch: Arc<Scratch>,
    file: File,
    map: Arc<MmapRaw>,
    /// The number of items at the start of `map` that have been written.
    len: usize,
}

impl Spilled {
    #[allow(unsafe_code, reason = "the new map is larger than `items`, and aligned to a page")]
    fn of<T: Copy>(items: &[T], scratch: Arc<Scratch>) -> io::Result<Self> {
        let file = scratch.file()?;
        let map = scratch.map(&file, (0, size_of_val(items) + scratch.batch_bytes))?;
        unsafe { map.as_mut_ptr().cast::<T>().copy_from(items.as_ptr(), items.len()) };
        Ok(Self { scratch, file, map, len: items.len() })
    }

    fn grow(&mut self) -> io::Result<()> {
        let old = self.map.len();
        let more = self.scratch.batch_bytes;
        self.map = self.scratch.map(&self.file, (old, old + more))?;
        // Only an optimisation: one system call is faster than a fault for each page.
        let _ = self.map.advise_range(Advice::PopulateWrite, old, more);
        Ok(())
    }
}

impl<T: Copy> Paged<T> {
    #[inline]
    #[allow(unsafe_code, reason = "the item is within the map, which is aligned to a page")]
    pub fn push(&mut self, item: T) {
        loop {
            match &mut self.0 {
                Storage::Memory(items) if items.len() < items.capacity() => {
                    return items.push(item);
                }
                Storage::File(spilled)
                    if (spilled.len + 1) * size_of::<T>() <= spilled.map.len() =>
                {
                    unsafe { spilled.map.as_mut_ptr().cast::<T>().add(spilled.len).write(item) };
                    spilled.len += 1;
                    return;
                }
                _ => self.grow(),
            }
        }
    }

    /// Makes room for more items. The array moves to a file once it fills a batch, and back to
    /// memory if that file cannot grow.
    #[cold]
    fn grow(&mut self) {
        match &mut self.0 {
            Storage::Memory(items) => {
                let scratch = Scratch::current()
                    .filter(|scratch| size_of_val(&**items) >= scratch.batch_bytes);
                match scratch.and_then(|scratch| Spilled::of(items, scratch).ok()) {
                    Some(spilled) => self.0 = Storage::File(spilled),
                    None => items.reserve(1),
                }
            }
            Storage::File(spilled) => {
                if spilled.grow().is_err() {
                    self.0 = Storage::Memory(self.to_vec());
                }
            }
        }
    }
}

impl<T: Copy + Send> Paged<T> {
    /// A stable sort. It sorts one batch at a time, and merges the batches.
    #[must_use]
    pub fn sorted_by_key<K: Ord>(mut self, key: impl Fn(&T) -> K + Sync) -> Self {
        let Storage::File(spilled) = &self.0 else {
            sort(&mut self, &key);
            return self;
        };

        let batch = spilled.scratch.batch_bytes.div_ceil(size_of::<T>());
        parallel::map(self.chunks_mut(batch), |items| sort(items, &key));

        let mut boundaries = (batch..self.len()).step_by(batch);
        if boundaries.all(|at| merge_in_place(&mut self, at, batch, &key)) {
            return self;
        }
        merge(self.chunks(batch), key)
    }
}

/// The only call of the library's sort, because each one is compiled anew for every kind of item.
fn sort<T, K: Ord>(items: &mut [T], key: &impl Fn(&T) -> K) {
    items.sort_by_key(key);
}

/// Merges the two sorted batches that meet at index `at`, if only their ends overlap, as is the
/// case for items that arrived nearly in order. Returns whether it merged them.
fn merge_in_place<T, K: Ord>(
    items: &mut [T],
    at: usize,
    batch: usize,
    key: &impl Fn(&T) -> K,
) -> bool {
    let last = key(&items[at - 1]);
    let first = key(&items[at]);

    // Count the items on each side of the boundary that are out of order with the other side.
    let before = batch - items[at - batch..at].partition_point(|item| key(item) <= first);
    let after = items[at..items.len().min(at + batch)].partition_point(|item| key(item) < last);
    if before + after >= batch {
        return false;
    }

    sort(&mut items[at - before..at + after], key);
    true
}

/// Merges sorted `batches` into a new array. Items with equal keys keep the order of their batches.
fn merge<'a, T: Copy + 'a, K: Ord>(
    batches: impl Iterator<Item = &'a [T]>,
    key: impl Fn(&T) -> K,
) -> Paged<T> {
    // Copy a few items at a time, or the page of each would be evicted before the next is read.
    let read = |batch: &'a [T]| batch.chunks(128).flat_map(<[T]>::to_vec).peekable();
    let mut batches = batches.map(read).collect_vec();

    // The heap has the next key of each batch that has items left, and the index of that batch.
    let heads = batches.iter_mut().enumerate();
    let mut heads: BinaryHeap<_> =
        heads.filter_map(|(index, batch)| Some(Reverse((key(batch.peek()?), index)))).collect();

    let mut merged = Paged::default();
    while let Some(mut head) = heads.peek_mut() {
        let Reverse((_, index)) = *head;
        let batch = &mut batches[index];
        merged.extend(batch.next());
        match batch.peek() {
            Some(next) => *head = Reverse((key(next), index)),
            None => drop(PeekMut::pop(head)),
        }
    }
    merged
}

#[allow(unsafe_code, reason = "`len` items were written, and only this array maps the file")]
impl<T> Deref for Paged<T> {
    type Target = [T];

    #[inline]
    fn deref(&self) -> &[T] {
        match &self.0 {
            Storage::Memory(items) => items,
            Storage::File(spilled) => unsafe {
                std::slice::from_raw_parts(spilled.map.as_ptr().cast(), spilled.len)
            },
        }
    }
}

#[allow(unsafe_code, reason = "`len` items were written, and only this array maps the file")]
impl<T> DerefMut for Paged<T> {
    #[inline]
    fn deref_mut(&mut self) -> &mut [T] {
        match &mut self.0 {
            Storage::Memory(items) => items,
            Storage::File(spilled) => unsafe {
                std::slice::from_raw_parts_mut(spilled.map.as_mut_ptr().cast(), spilled.len)
            },
        }
    }
}

impl<T> Default for Paged<T> {
    fn default() -> Self {
        Vec::new().into()
    }
}

impl<T> From<Vec<T>> for Paged<T> {
    fn from(items: Vec<T>) -> Self {
        Self(Storage::Memory(items))
    }
}

impl<T: Copy> Extend<T> for Paged<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        items.into_iter().for_each(|item| self.push(item));
    }
}

impl<T: Copy> FromIterator<T> for Paged<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        let mut array = Self::default();
        array.extend(items);
        array
    }
}

impl<T: Copy> Clone for Paged<T> {
    fn clone(&self) -> Self {
        self.iter().copied().collect()
    }
}

impl<T: fmt::Debug> fmt::Debug for Paged<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};
    use rand_xoshiro::SplitMix64;

    use super::*;

    #[test]
    fn sort_of_a_file_equals_a_stable_sort_in_memory() {
        let directory = tempfile::tempdir().unwrap();
        let mut rng = SplitMix64::seed_from_u64(7);
        Scratch::enter(Some(Scratch::with_batch(directory.path(), 4096)), || {
            for (count, disorder) in
                [512, 513, 10_000].into_iter().cartesian_product([0, 9, 200, 300, 99_999])
            {
                let item = |index: u64| ((index + rng.random_range(0..=disorder)) / 3, index);
                let mut plain = (0..count).map(item).collect_vec();
                let paged: Paged<_> = plain.iter().copied().collect();
                assert!(matches!(paged.0, Storage::File(_)));
                plain.sort_by_key(|it| it.0);
                assert!(*paged.sorted_by_key(|it| it.0) == plain, "{count} items, {disorder}");
            }
        });
        assert_eq!(directory.path().read_dir().unwrap().count(), 0);
    }

    #[test]
    fn array_moves_to_memory_if_its_file_cannot_grow() {
        let directory = tempfile::tempdir().unwrap();
        Scratch::enter(Some(Scratch::with_batch(directory.path(), 4096)), || {
            let mut paged: Paged<u64> = (0..1_000).collect();
            let Storage::File(spilled) = &mut paged.0 else { panic!("still in memory") };
            spilled.file = File::open("/dev/full").unwrap();
            paged.extend(1_000..5_000);
            assert!(paged.iter().copied().eq(0..5_000));
        });
    }
}
