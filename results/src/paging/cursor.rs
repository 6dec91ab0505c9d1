//! Repeated searches in a large array.

/// Searches one sorted slice many times. It is fast if each result is near the previous one.
#[derive(Default)]
pub(crate) struct Cursor(usize);

impl Cursor {
    /// Like `partition_point` of a slice.
    #[inline]
    pub(crate) fn partition_point<T>(&mut self, items: &[T], before: impl Fn(&T) -> bool) -> usize {
        let from = self.0.saturating_sub(16);
        let to = items.len().min(self.0 + 16);
        let near = items[..from].last().is_none_or(&before) && !items.get(to).is_some_and(&before);
        self.0 = if near {
            from + items[from..to].partition_point(before)
        } else {
            items.partition_point(before)
        };
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::Cursor;

    #[test]
    fn result_is_that_of_a_binary_search() {
        let items: Vec<usize> = (0..100).collect();
        let mut cursor: _ = Cursor::default();
        for limit in [0, 1, 17, 34, 18, 1, 99, 100, 200, 84, 67, 0] {
            assert_eq!(cursor.partition_point(&items, |it| *it < limit), limit.min(100));
        }
    }
}
