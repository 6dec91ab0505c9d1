//! The buffered bytes of one direction of one connection, with their delivery times.

use std::collections::VecDeque;

use strategies::clock::Moment;

/// The buffer limit per direction and connection. Reading stops when it is reached, which applies
/// backpressure.
///
/// Enough for 160 MB/s with a delay of 100 ms, so that a delay never limits the throughput of a
/// lock.
const LIMIT: usize = 16 << 20;

/// A FIFO queue. Delivery times never decrease, so jitter cannot reorder data.
#[derive(Debug)]
pub(crate) struct Queue {
    bytes: VecDeque<u8>,
    /// The delivery time and length of each piece.
    pieces: VecDeque<(Moment, usize)>,
    /// The delivery time of the piece that was pushed last.
    last: Moment,
}

impl Default for Queue {
    fn default() -> Self {
        Self { bytes: VecDeque::new(), pieces: VecDeque::new(), last: Moment(0) }
    }
}

impl Queue {
    /// Appends a piece for delivery at `due`, or with the previous piece if that is later. An empty
    /// piece marks the end of the stream.
    pub(crate) fn push(&mut self, due: Moment, piece: &[u8]) {
        self.last = self.last.max(due);
        self.bytes.extend(piece);
        self.pieces.push_back((self.last, piece.len()));
    }

    /// When the next piece is due.
    pub(crate) fn next_due(&self) -> Option<Moment> {
        self.pieces.front().map(|(due, _)| *due)
    }

    /// Whether the buffer limit is reached.
    pub(crate) fn is_full(&self) -> bool {
        self.bytes.len() >= LIMIT
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pieces.is_empty()
    }

    /// The bytes that are due at `now`, or a contiguous prefix of them.
    pub(crate) fn due(&self, now: Moment) -> &[u8] {
        let due = self.pieces.iter().take_while(|(due, _)| *due <= now);
        let length: usize = due.map(|(_, length)| length).sum();
        let first = self.bytes.as_slices().0;
        &first[..length.min(first.len())]
    }

    /// Removes the first `count` bytes, which were forwarded, and any end marker that is then due.
    pub(crate) fn advance(&mut self, now: Moment, mut count: usize) {
        self.bytes.drain(..count);
        while let Some((due, length)) = self.pieces.front_mut() {
            if *length > count || *due > now {
                *length -= count;
                return;
            }
            count -= *length;
            self.pieces.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_come_out_in_order_and_not_before_they_are_due() {
        let mut queue = Queue::default();
        queue.push(Moment(10), b"one");
        queue.push(Moment(5), b"two");
        queue.push(Moment(20), b"three");
        queue.push(Moment(20), b"");
        assert_eq!(queue.due(Moment(9)), b"");
        assert_eq!(queue.due(Moment(10)), b"onetwo");
        queue.advance(Moment(10), 4);
        assert_eq!(queue.next_due(), Some(Moment(10)));
        queue.advance(Moment(10), 2);
        assert_eq!(queue.next_due(), Some(Moment(20)));
        queue.advance(Moment(20), 5);
        assert!(queue.is_empty());
    }
}
