//! A stable sort for short lists, such as those of a report.
//!
//! The library's sort is compiled anew for each call, which would be a sixth of this crate's machine
//! code. These methods share one copy of it, and are slower for that.

use std::cmp::Ordering;
use std::vec::IntoIter;

/// The counterparts of `sorted`, `sorted_by` and `sorted_by_key` of `Itertools`.
pub trait Ordered: Iterator + Sized {
    fn ordered(self) -> IntoIter<Self::Item>
    where
        Self::Item: Ord,
    {
        self.ordered_by(Ord::cmp)
    }

    fn ordered_by_key<K: Ord>(self, key: impl Fn(&Self::Item) -> K) -> IntoIter<Self::Item> {
        self.ordered_by(|a, b| key(a).cmp(&key(b)))
    }

    fn ordered_by(
        self,
        compare: impl Fn(&Self::Item, &Self::Item) -> Ordering,
    ) -> IntoIter<Self::Item> {
        let mut items: Vec<_> = self.collect();
        items.order_by(compare);
        items.into_iter()
    }
}

impl<I: Iterator> Ordered for I {}

/// The counterparts of `sort_by` and `sort_by_key` of slices.
pub trait Order<T> {
    fn order_by(&mut self, compare: impl Fn(&T, &T) -> Ordering);

    fn order_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        self.order_by(|a, b| key(a).cmp(&key(b)));
    }
}

impl<T> Order<T> for [T] {
    fn order_by(&mut self, compare: impl Fn(&T, &T) -> Ordering) {
        for (a, b) in swaps(self.len(), &|a, b| compare(&self[a], &self[b])) {
            self.swap(a, b);
        }
    }
}

/// The swaps that sort `length` items, which `compare` knows by their original indices.
#[inline(never)]
fn swaps(length: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    let mut sources: Vec<usize> = (0..length).collect();
    sources.sort_by(|a, b| compare(*a, *b));

    // Follow each cycle of the permutation. A place that has its item becomes its own source.
    let mut swaps = Vec::new();
    for start in 0..length {
        let mut place = start;
        loop {
            let source = std::mem::replace(&mut sources[place], place);
            if source == start {
                break;
            }
            swaps.push((place, source));
            place = source;
        }
    }
    swaps
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn it_equals_the_stable_sort_of_the_library(keys in vec(0..8_u8, 0..50)) {
            let items = || keys.iter().enumerate();
            prop_assert_eq!(
                items().ordered_by_key(|(_, key)| *key).collect_vec(),
                items().sorted_by_key(|(_, key)| *key).collect_vec()
            );
        }
    }
}
