//! A minimal SVG writer that escapes text and attributes.

use std::fmt::{Display, Write as _};

use crate::escape::xml;

/// The names and values of an element's attributes. Values are escaped when written.
pub type Attributes<'a> = &'a [(&'a str, &'a dyn Display)];

/// An SVG document under construction.
#[derive(Default)]
pub struct Svg {
    text: String,
    depth: usize,
}

impl Svg {
    /// An element without content.
    pub fn empty(&mut self, name: &str, attributes: Attributes<'_>) {
        self.begin(name, attributes);
        self.text.push_str("/>\n");
    }

    /// An element with `words` as its text.
    pub fn words(&mut self, name: &str, attributes: Attributes<'_>, words: &str) {
        self.begin(name, attributes);
        let words = xml(words);
        let _ = writeln!(self.text, ">{words}</{name}>"); // Writing to a string cannot fail.
    }

    /// An element whose children are drawn by `content`.
    pub fn group(
        &mut self,
        name: &str,
        attributes: Attributes<'_>,
        content: impl FnOnce(&mut Self),
    ) {
        self.begin(name, attributes);
        self.text.push_str(">\n");

        self.depth += 1;
        content(self);
        self.depth -= 1;

        self.indent();
        let _ = writeln!(self.text, "</{name}>");
    }

    pub fn line(&mut self, class: &str, from: (f64, f64), to: (f64, f64)) {
        let x1 = Px(from.0);
        let y1 = Px(from.1);
        let x2 = Px(to.0);
        let y2 = Px(to.1);
        let ends: Attributes<'_> =
            &[("class", &class), ("x1", &x1), ("y1", &y1), ("x2", &x2), ("y2", &y2)];
        self.empty("line", ends);
    }

    /// A rectangle with its upper left corner at `at`, and corner radius `round`.
    pub fn rect(&mut self, class: &str, at: (f64, f64), size: (f64, f64), round: u32) {
        let x = Px(at.0);
        let y = Px(at.1);
        let width = Px(size.0);
        let height = Px(size.1);
        let place: Attributes<'_> = &[
            ("class", &class),
            ("x", &x),
            ("y", &y),
            ("width", &width),
            ("height", &height),
            ("rx", &round),
        ];
        self.empty("rect", place);
    }

    pub fn circle(&mut self, class: &str, (x, y): (f64, f64), radius: u32) {
        self.empty("circle", &[("class", &class), ("cx", &Px(x)), ("cy", &Px(y)), ("r", &radius)]);
    }

    /// A line of text at a point. Its CSS class determines the anchor: start, middle or end.
    pub fn text(&mut self, class: &str, (x, y): (f64, f64), words: &str) {
        self.words("text", &[("class", &class), ("x", &Px(x)), ("y", &Px(y))], words);
    }

    /// Appends trusted markup without escaping it.
    pub fn verbatim(&mut self, text: &str) {
        self.text.push_str(text);
    }

    /// Returns the markup.
    pub fn finish(self) -> String {
        self.text
    }

    fn begin(&mut self, name: &str, attributes: Attributes<'_>) {
        self.indent();
        let _ = write!(self.text, "<{name}");
        for (attribute, value) in attributes {
            let value = xml(&value.to_string());
            let _ = write!(self.text, " {attribute}=\"{value}\"");
        }
    }

    fn indent(&mut self) {
        self.text.extend(std::iter::repeat_n("  ", self.depth));
    }
}

/// A coordinate, displayed to one decimal place.
pub struct Px(pub f64);

impl Display for Px {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let tenths = (self.0 * 10.0).round() / 10.0;
        // Adding zero turns -0.0 into 0.0, which prints without a sign.
        write!(f, "{}", tenths + 0.0)
    }
}
