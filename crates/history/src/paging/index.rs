//! Finds the items of a large array by a number.

use crate::paging::array::Paged;

/// Pairs of a number and a position in some array. Use it instead of a map with an entry per
/// operation.
pub struct Index(Paged<Entry>);

#[derive(Clone, Copy)]
struct Entry {
    number: u64,
    position: usize,
}

impl Index {
    /// Indexes the `items` that have a `number`.
    pub fn of<T>(items: &[T], number: impl Fn(&T) -> Option<u64>) -> Self {
        let entries = items
            .iter()
            .enumerate()
            .filter_map(|(position, item)| Some(Entry { number: number(item)?, position }));
        Self(entries.collect::<Paged<_>>().sorted_by_key(|entry| entry.number))
    }

    /// The position of the last item with `number`.
    pub fn last(&self, number: u64) -> Option<usize> {
        let up_to = &self.0[..self.0.partition_point(|entry| entry.number <= number)];
        up_to.last().filter(|entry| entry.number == number).map(|entry| entry.position)
    }

    /// All positions, by number and then by position.
    pub fn positions(&self) -> impl Iterator<Item = usize> {
        self.0.iter().map(|entry| entry.position)
    }

    /// The positions of each number.
    pub fn groups(&self) -> impl Iterator<Item = impl Iterator<Item = usize>> {
        let groups = self.0.chunk_by(|one, next| one.number == next.number);
        groups.map(|group| group.iter().map(|entry| entry.position))
    }
}

#[cfg(test)]
mod tests {
    use super::Index;

    #[test]
    fn equal_numbers_keep_their_order() {
        let index = Index::of(&[7, 3, 0, 7, 5], |it| Some(*it).filter(|it| *it != 0));
        let found = [0, 3, 4, 7, 8].map(|number| index.last(number));
        assert_eq!(found, [None, Some(1), None, Some(3), None]);
        let groups: Vec<Vec<usize>> = index.groups().map(Iterator::collect).collect();
        assert_eq!(groups, [vec![1], vec![4], vec![0, 3]]);
    }
}
