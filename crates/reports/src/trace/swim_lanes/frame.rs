//! The geometry of the diagram, in pixels.

use history::event::Nanos;
use textwrap::core::display_width;
use textwrap::{Options, WordSeparator, WordSplitter, WrapAlgorithm};

/// Width of the diagram.
pub(super) const WIDTH: f64 = 1200.0;
/// The outer margin.
pub(super) const MARGIN: f64 = 28.0;
/// The left end of the time axis. Lane names are to the left of it.
pub(super) const LEFT: f64 = 196.0;
/// The right end of the time axis.
pub(super) const RIGHT: f64 = WIDTH - MARGIN;
/// Height of the bar of a hold.
pub(super) const BAR: f64 = 22.0;
/// Height of a hold, lease included.
pub(super) const HOLD: f64 = 46.0;
/// Height of a row of labels.
pub(super) const ROW: f64 = 15.0;
/// The most rows of labels above the bars of a lane.
pub(super) const ROWS: u32 = 4;
/// The approximate width of one character of a label.
const COLUMN_WIDTH: f64 = 6.1;

/// Maps the displayed time range to x coordinates.
#[derive(Clone, Copy)]
pub(super) struct Frame {
    from: Nanos,
    to: Nanos,
}

impl Frame {
    /// A frame that covers the given time range, plus padding.
    pub(super) fn around((from, to): (Nanos, Nanos)) -> Self {
        let more = ((to - from) / 24).max(1_000);
        Self { from: from.saturating_sub(more), to: to.saturating_add(more) }
    }

    /// The displayed time range.
    pub(super) const fn span(&self) -> (Nanos, Nanos) {
        (self.from, self.to)
    }

    /// Whether `at` is within the displayed range.
    pub(super) fn shows(&self, at: Nanos) -> bool {
        (self.from..=self.to).contains(&at)
    }

    /// The x coordinate of `at`, clamped to the axis.
    pub(super) fn x(&self, at: Nanos) -> f64 {
        let at = at.clamp(self.from, self.to);
        LEFT + (at - self.from) as f64 / (self.to - self.from) as f64 * (RIGHT - LEFT)
    }
}

/// The approximate width of `text` in the label font.
pub(super) fn width_of(text: &str) -> f64 {
    display_width(text) as f64 * COLUMN_WIDTH
}

/// Wraps `text` into lines of at most `most` columns, breaking at spaces where possible.
pub(super) fn wrapped(text: &str, most: usize) -> Vec<String> {
    let options = Options::new(most)
        .wrap_algorithm(WrapAlgorithm::FirstFit)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation);
    textwrap::wrap(text, options).into_iter().map(String::from).collect()
}

#[cfg(test)]
mod tests {
    use super::wrapped;

    #[test]
    fn lines_break_at_spaces_and_long_words_anywhere() {
        assert_eq!(wrapped("one two three", 7), ["one two", "three"]);
        assert_eq!(wrapped("abcdefghij", 8), ["abcdefgh", "ij"]);
        assert_eq!(wrapped("", 8), [""]);
    }
}
