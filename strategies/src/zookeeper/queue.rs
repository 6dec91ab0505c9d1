//! The queue of a lock: its child nodes, sorted as Curator sorts them.

/// The children of a lock in the order of their sequence numbers.
#[derive(Debug)]
pub(crate) struct Queue {
    names: Vec<String>,
}

impl Queue {
    /// Sorts names by their sequence number: the text after the last occurrence of any marker in
    /// `kinds`, such as `lock-`. Like Curator, it compares text, not numbers.
    pub(crate) fn of(names: Vec<String>, kinds: &[&str]) -> Self {
        // Find the start of each sort key once, not in every comparison.
        let mut ranked: Vec<_> = names.into_iter().map(|name| (rank(&name, kinds), name)).collect();
        ranked.sort_by(|(one, left), (other, right)| left[*one..].cmp(&right[*other..]));
        Self { names: ranked.into_iter().map(|(_, name)| name).collect() }
    }

    /// The position of `name`, from 0.
    pub(crate) fn place(&self, name: &str) -> Option<usize> {
        self.names.iter().position(|other| other == name)
    }

    /// The number of nodes.
    pub(crate) fn len(&self) -> usize {
        self.names.len()
    }

    /// The name at position `place`.
    pub(crate) fn at(&self, place: usize) -> &str {
        &self.names[place]
    }

    /// The position of the first name that contains `kind`.
    pub(crate) fn first(&self, kind: &str) -> Option<usize> {
        self.names.iter().position(|name| name.contains(kind))
    }
}

/// The offset of the sort key in `name`, or 0 if it contains none of `kinds`.
fn rank(name: &str, kinds: &[&str]) -> usize {
    let ends = kinds.iter().filter_map(|kind| Some(name.rfind(kind)? + kind.len()));
    ends.max().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn queue(names: &[&str], kinds: &[&str]) -> Queue {
        Queue::of(names.iter().map(ToString::to_string).collect(), kinds)
    }

    #[test]
    fn nodes_are_sorted_by_sequence_number() {
        let queue = queue(&["_c_b-lock-0000000002", "_c_a-lock-0000000010"], &["lock-"]);
        assert_eq!(queue.place("_c_b-lock-0000000002"), Some(0));
        assert_eq!(queue.place("_c_a-lock-0000000010"), Some(1));
        assert_eq!(queue.place("_c_c-lock-0000000001"), None);
        assert_eq!(queue.at(0), "_c_b-lock-0000000002");
    }

    #[test]
    fn readers_and_writers_share_one_order() {
        let kinds = ["__READ__", "__WRIT__"];
        let names =
            ["_c_a-__WRIT__0000000003", "_c_b-__READ__0000000001", "_c_c-__WRIT__0000000002"];
        let queue = queue(&names, &kinds);
        assert_eq!(queue.place(names[1]), Some(0));
        assert_eq!(queue.first("__WRIT__"), Some(1));
        assert_eq!(queue.at(1), names[2]);
    }

    /// The sequence number is a signed 32-bit integer, and upstream compares it as text.
    #[test]
    fn the_order_breaks_where_the_counter_turns_negative() {
        let queue = queue(&["_c_a-lock-2147483647", "_c_b-lock--2147483648"], &["lock-"]);
        assert_eq!(queue.place("_c_b-lock--2147483648"), Some(0));
    }
}
