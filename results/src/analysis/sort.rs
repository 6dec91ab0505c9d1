//! Sorts holds by key, then by start, with hardly more memory than they take.

use zerocopy::FromZeros;

use crate::analysis::by_key::each_key;
use crate::analysis::populate::populate;
use crate::history::event::{Nanos, OpId};
use crate::history::hold::Hold;

/// How many holds are sorted together at first: about what histories read side by side are out of order by.
const WINDOW: usize = 1024;

/// With fewer holds per key than this, keys are not put apart first: each would touch a page of the memory that its holds
/// come to lie in, long before as much of that in which they lay is given back.
const HOLDS_PER_KEY: usize = 1024;

/// Memory is asked for and given back for so many holds at once.
const AT_ONCE: usize = 1 << 16;

/// Holds that are sorted by key, then by start, while they come.
///
/// With little more than looking at them where those of each key come nearly in order, as from histories that are read side
/// by side; and without scratch that grows with them, because there are millions.
#[derive(Default)]
pub(crate) struct Sorter {
    holds: Vec<Hold>,
    /// How many of the first are in order already.
    sorted: usize,
}

impl Sorter {
    #[inline]
    pub(crate) fn push(&mut self, hold: Hold) {
        if self.holds.len().is_multiple_of(AT_ONCE) {
            self.make_room();
        }
        self.holds.push(hold);
        // While they are in the cache still.
        if self.holds.len() - self.sorted == WINDOW
            && by_windows(&mut self.holds, self.sorted, WINDOW).is_ok()
        {
            self.sorted = self.holds.len();
        }
    }

    #[cold]
    fn make_room(&mut self) {
        // A trial with few of them needs no more than what is written.
        if !self.holds.is_empty() {
            self.holds.reserve(AT_ONCE);
            populate(self.holds.spare_capacity_mut()[..AT_ONCE].as_mut_ptr_range());
        }
    }

    /// All of them, in order.
    pub(crate) fn finish(self) -> Vec<Hold> {
        let Self { mut holds, sorted } = self;
        match by_windows(&mut holds, sorted, WINDOW) {
            Ok(()) => {}
            Err(Misfit::Start) => by_start(&mut holds),
            Err(Misfit::Key) => {
                holds = grouped_by_key(holds);
                each_key(&mut holds, by_start);
            }
        }
        holds
    }
}

impl From<Vec<Hold>> for Sorter {
    fn from(holds: Vec<Hold>) -> Self {
        Self { holds, sorted: 0 }
    }
}

/// Sorts the holds of one key.
fn by_start(holds: &mut [Hold]) {
    let mut window = WINDOW;
    while by_windows(holds, 0, window).is_err() {
        window *= 8;
        if window > holds.len() / 8 {
            holds.sort_unstable_by_key(order);
            return;
        }
    }
}

/// Why windows were too narrow.
enum Misfit {
    /// There are several keys.
    Key,
    /// Holds are further out of order.
    Start,
}

/// Sorts the holds behind those that are `sorted`, one window after the other, and of it and the last one those again that
/// belong among each other. Stops at the first that was too narrow.
fn by_windows(holds: &mut [Hold], sorted: usize, window: usize) -> Result<(), Misfit> {
    for begin in (sorted..holds.len()).step_by(window) {
        let end = holds.len().min(begin + window);
        holds[begin..end].sort_by_key(order);
        let Some(last) = begin.checked_sub(1).map(|last| order(&holds[last])) else { continue };
        let first = order(&holds[begin]);
        if last <= first {
            continue;
        }
        if last.0 != first.0 {
            return Err(Misfit::Key);
        }
        let before = begin - window;
        let from = before + holds[before..begin].partition_point(|hold| order(hold) <= first);
        if from == before && before > 0 {
            return Err(Misfit::Start);
        }
        let to = begin + holds[begin..end].partition_point(|hold| order(hold) < last);
        holds[from..to].sort_by_key(order);
    }
    Ok(())
}

/// Puts the holds of each key together. Those of a key keep their order if there are many.
fn grouped_by_key(mut holds: Vec<Hold>) -> Vec<Hold> {
    let Some(mut ends) = ends(&holds) else {
        holds.sort_unstable_by_key(order);
        return holds;
    };
    let mut sorted = Hold::new_vec_zeroed(holds.len()).expect("there was memory for as many");
    let next = AT_ONCE / ends.len();
    while let Some(hold) = holds.pop() {
        let end = &mut ends[hold.key as usize];
        *end -= 1;
        sorted[*end] = hold;
        if holds.len().is_multiple_of(AT_ONCE) {
            holds.shrink_to_fit();
            for &end in &ends {
                populate(sorted[end.saturating_sub(next)..end].as_mut_ptr_range());
            }
        }
    }
    sorted
}

/// For each key, how many holds it and those before it have; `None` if there are too many keys.
fn ends(holds: &[Hold]) -> Option<Vec<usize>> {
    let mut ends = vec![0; holds.len() / HOLDS_PER_KEY];
    for hold in holds {
        *ends.get_mut(hold.key as usize)? += 1;
    }
    while ends.pop_if(|count| *count == 0).is_some() {}
    let mut end = 0;
    for count in &mut ends {
        end += *count;
        *count = end;
    }
    Some(ends)
}

const fn order(hold: &Hold) -> (u32, Nanos, OpId) {
    (hold.key, hold.start, hold.op)
}

#[cfg(test)]
mod tests {
    use rand::RngExt as _;
    use rand::SeedableRng as _;
    use rand::seq::SliceRandom as _;
    use rand_xoshiro::SplitMix64;

    use super::*;

    /// Holds of `keys` in order of time, each shifted by up to `disorder` places.
    fn holds(rng: &mut SplitMix64, count: u64, keys: u32, disorder: u64) -> Vec<Hold> {
        let hold = |n| {
            let start = n + rng.random_range(0..=disorder);
            Hold::begun(OpId(n), rng.random_range(0..keys), start)
        };
        (0..count).map(hold).collect()
    }

    #[test]
    fn any_order_is_sorted_as_by_a_plain_sort() {
        let mut rng = SplitMix64::seed_from_u64(7);
        for (keys, disorder) in
            [(1, 0), (1, 500), (1, 5_000), (1, 1_000_000), (3, 0), (3, 5_000), (30_000, 0)]
        {
            let mut sorted = holds(&mut rng, 40_000, keys, disorder);
            let mut plain = sorted.clone();
            plain.sort_by_key(order);
            sorted = Sorter::from(sorted).finish();
            assert!(sorted == plain, "{keys} keys, {disorder} places");
            // Already sorted, and the worst: all mixed.
            sorted = Sorter::from(sorted).finish();
            assert!(sorted == plain, "{keys} keys, sorted");
            sorted.shuffle(&mut rng);
            sorted = Sorter::from(sorted).finish();
            assert!(sorted == plain, "{keys} keys, shuffled");
        }
    }
}
