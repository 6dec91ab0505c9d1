//! Sorts holds by key, then by start, with almost no extra memory.

use zerocopy::FromZeros;

use crate::analysis::by_key::each_key;
use crate::analysis::populate::populate;
use crate::history::event::{Nanos, OpId};
use crate::history::hold::Hold;

/// The initial number of holds sorted at a time. Interleaved histories are out of order by about
/// this many.
const WINDOW: usize = 1024;

/// Holds are grouped by key, by moving them to a second array, only if there are at least this many
/// per key on average. With fewer, peak memory would grow, because each key would touch a page of
/// the new array long before as much of the old one is freed.
const HOLDS_PER_KEY: usize = 1024;

/// Memory is allocated and freed in batches of this many holds.
const BATCH: usize = 1 << 16;

/// Sorts holds incrementally by key, then by start.
///
/// It takes nearly linear time if the holds of each key arrive almost in order, as they do from
/// interleaved histories. Scratch space does not grow with the number of holds, which can be
/// millions.
#[derive(Default)]
pub(crate) struct Sorter {
    holds: Vec<Hold>,
    /// The length of the sorted prefix.
    sorted: usize,
}

impl Sorter {
    #[inline]
    pub(crate) fn push(&mut self, hold: Hold) {
        if self.holds.len().is_multiple_of(BATCH) {
            self.make_room();
        }
        self.holds.push(hold);
        // Sort each window while it is still in the CPU cache.
        if self.holds.len() - self.sorted == WINDOW
            && by_windows(&mut self.holds, self.sorted, WINDOW).is_ok()
        {
            self.sorted = self.holds.len();
        }
    }

    #[cold]
    fn make_room(&mut self) {
        // Small trials do not pre-fault a whole batch.
        if !self.holds.is_empty() {
            self.holds.reserve(BATCH);
            populate(self.holds.spare_capacity_mut()[..BATCH].as_mut_ptr_range());
        }
    }

    /// Returns all holds, sorted.
    pub(crate) fn finish(self) -> Vec<Hold> {
        let Self { mut holds, sorted } = self;
        match by_windows(&mut holds, sorted, WINDOW) {
            Ok(()) => {}
            Err(WindowError::Start) => by_start(&mut holds),
            Err(WindowError::Key) => {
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

/// Why sorting by windows failed.
enum WindowError {
    /// There are several keys.
    Key,
    /// Holds are out of order by more than a window.
    Start,
}

/// Sorts the holds after the `sorted` prefix one window at a time, and merges each window with the
/// overlapping end of the previous one. Fails at the first window for which that is not enough.
fn by_windows(holds: &mut [Hold], sorted: usize, window: usize) -> Result<(), WindowError> {
    for begin in (sorted..holds.len()).step_by(window) {
        let end = holds.len().min(begin + window);
        holds[begin..end].sort_by_key(order);
        let Some(last) = begin.checked_sub(1).map(|last| order(&holds[last])) else { continue };
        let first = order(&holds[begin]);
        if last <= first {
            continue;
        }
        if last.0 != first.0 {
            return Err(WindowError::Key);
        }
        let before = begin - window;
        let from = before + holds[before..begin].partition_point(|hold| order(hold) <= first);
        if from == before && before > 0 {
            return Err(WindowError::Start);
        }
        let to = begin + holds[begin..end].partition_point(|hold| order(hold) < last);
        holds[from..to].sort_by_key(order);
    }
    Ok(())
}

/// Groups the holds by key. Each key's holds keep their order, unless there are so few per key that
/// all are sorted directly.
fn grouped_by_key(mut holds: Vec<Hold>) -> Vec<Hold> {
    let Some(mut ends) = ends(&holds) else {
        holds.sort_unstable_by_key(order);
        return holds;
    };
    let mut sorted = Hold::new_vec_zeroed(holds.len()).expect("there was memory for as many");
    let next = BATCH / ends.len();
    while let Some(hold) = holds.pop() {
        let end = &mut ends[hold.key as usize];
        *end -= 1;
        sorted[*end] = hold;
        if holds.len().is_multiple_of(BATCH) {
            holds.shrink_to_fit();
            for &end in &ends {
                populate(sorted[end.saturating_sub(next)..end].as_mut_ptr_range());
            }
        }
    }
    sorted
}

/// The index at which each key's holds end once grouped; `None` if there are too many keys.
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

    /// Random holds of `keys` keys in time order, each displaced by up to `disorder` positions.
    fn holds(rng: &mut SplitMix64, count: u64, keys: u32, disorder: u64) -> Vec<Hold> {
        let hold = |n| {
            let start = n + rng.random_range(0..=disorder);
            Hold::begun(OpId(n), rng.random_range(0..keys), start)
        };
        (0..count).map(hold).collect()
    }

    #[test]
    fn result_matches_a_plain_sort() {
        let mut rng = SplitMix64::seed_from_u64(7);
        for (keys, disorder) in
            [(1, 0), (1, 500), (1, 5_000), (1, 1_000_000), (3, 0), (3, 5_000), (30_000, 0)]
        {
            let mut sorted = holds(&mut rng, 40_000, keys, disorder);
            let mut plain = sorted.clone();
            plain.sort_by_key(order);
            sorted = Sorter::from(sorted).finish();
            assert!(sorted == plain, "{keys} keys, {disorder} places");
            // Sorted input, then the worst case: shuffled input.
            sorted = Sorter::from(sorted).finish();
            assert!(sorted == plain, "{keys} keys, sorted");
            sorted.shuffle(&mut rng);
            sorted = Sorter::from(sorted).finish();
            assert!(sorted == plain, "{keys} keys, shuffled");
        }
    }
}
