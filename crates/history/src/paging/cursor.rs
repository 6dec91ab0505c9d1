//! Repeated searches in a large array.

/// How many items on each side of the previous result are searched first.
const NEARBY: usize = 16;

/// Searches one sorted slice many times. It is fast if each result is near the previous one.
#[derive(Default)]
pub struct Cursor {
    /// The result of the previous search.
    position: usize,
}

impl Cursor {
    /// Like `partition_point` of a slice.
    #[inline]
    pub fn partition_point<T>(&mut self, items: &[T], before: impl Fn(&T) -> bool) -> usize {
        let from = self.position.saturating_sub(NEARBY);
        let to = items.len().min(self.position + NEARBY);
        let is_nearby =
            items[..from].last().is_none_or(&before) && !items.get(to).is_some_and(&before);

        self.position = if is_nearby {
            from + items[from..to].partition_point(before)
        } else {
            items.partition_point(before)
        };
        self.position
    }
}

#[cfg(test)]
mod tests {
    use super::Cursor;

    #[test]
    fn result_equals_a_binary_search() {
        let items: Vec<usize> = (0..100).collect();
        let mut cursor = Cursor::default();
        for limit in [0, 1, 17, 34, 18, 1, 99, 100, 200, 84, 67, 0] {
            assert_eq!(cursor.partition_point(&items, |it| *it < limit), limit.min(100));
        }
    }
}
