//! Reads the fields of a binary message. Each method returns `None` if too few bytes are left.

/// The bytes that have not been read yet.
#[derive(Debug, Clone, Copy)]
pub(super) struct Reader<'a>(pub(super) &'a [u8]);

impl<'a> Reader<'a> {
    pub(super) fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        self.0.split_off(..count)
    }

    pub(super) fn byte(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    /// A signed big-endian number of `size` bytes, from 1 to 8.
    pub(super) fn big(&mut self, size: usize) -> Option<i64> {
        let (first, rest) = self.take(size)?.split_first()?;
        Some(rest.iter().fold(first.cast_signed().into(), |sum, byte| sum << 8 | i64::from(*byte)))
    }

    /// An unsigned little-endian number of `size` bytes, up to 8.
    pub(super) fn little(&mut self, size: usize) -> Option<u64> {
        Some(self.take(size)?.iter().rfold(0, |sum, byte| sum << 8 | u64::from(*byte)))
    }

    /// Bytes that are preceded by their length, as a big-endian number of 32 bits.
    pub(super) fn counted(&mut self) -> Option<&'a [u8]> {
        let length = self.big(4)?.try_into().ok()?;
        self.take(length)
    }

    /// Text that ends with a zero byte.
    pub(super) fn terminated(&mut self) -> Option<&'a [u8]> {
        let text = self.take(self.0.iter().position(|byte| *byte == 0)?)?;
        self.byte().and(Some(text))
    }
}
