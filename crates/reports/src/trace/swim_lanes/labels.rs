//! Lays out the labels above a lane so that none overlap.

use text::order::Order;

use super::frame::{LEFT, RIGHT, ROWS, width_of};

/// The minimum gap between two labels in a row.
const GAP: f64 = 8.0;
/// The gap between a label and a leader line, the vertical line from a label to its marker.
const BESIDE: f64 = 4.0;

/// A label to be placed above `x`.
pub(super) struct Label {
    pub(super) x: f64,
    pub(super) text: String,
    pub(super) weight: u8,
}

/// A label with its final position.
#[derive(Clone)]
pub(super) struct Placed {
    /// The x coordinate that it points to.
    pub(super) x: f64,
    /// The left edge of its text.
    pub(super) from: f64,
    to: f64,
    /// Its row; 0 is the lowest.
    pub(super) row: u32,
    pub(super) text: String,
}

impl Placed {
    /// Whether the text or leader line of one label would overlap the text of the other.
    fn overlaps(&self, other: &Self) -> bool {
        let (lower, upper) = if self.row < other.row { (self, other) } else { (other, self) };
        if lower.row == upper.row {
            return self.from < other.to + GAP && other.from < self.to + GAP;
        }
        (lower.from - BESIDE..lower.to + BESIDE).contains(&upper.x)
    }
}

/// Places the labels in order of descending weight, avoiding the vertical line at `line`. Labels
/// that do not fit are dropped.
pub(super) fn place(mut wanted: Vec<Label>, line: Option<f64>) -> Vec<Placed> {
    wanted.order_by(|one, other| other.weight.cmp(&one.weight).then(one.x.total_cmp(&other.x)));

    let mut placed: Vec<Placed> = Vec::new();
    for label in wanted.iter().filter(|label| !label.text.is_empty()) {
        let width = width_of(&label.text);
        if width > RIGHT - LEFT {
            continue;
        }

        // Try the lowest row first, and in each row the centre, the right and the left.
        let sides = [label.x - width / 2.0, label.x + BESIDE, label.x - BESIDE - width];
        let spots = (0..ROWS).flat_map(|row| sides.map(|from| (row, from)));
        let found = spots.into_iter().find_map(|(row, from)| {
            let from = from.clamp(LEFT, RIGHT - width);
            let here = Placed { x: label.x, from, to: from + width, row, text: label.text.clone() };
            let crossed = line.is_some_and(|line| (here.from..here.to).contains(&line));
            (!crossed && placed.iter().all(|other| !here.overlaps(other))).then_some(here)
        });
        placed.extend(found);
    }
    placed
}

#[cfg(test)]
mod tests {
    use super::{Label, place};

    #[test]
    fn a_label_wider_than_the_diagram_is_dropped() {
        let label = |text: String| Label { x: 300.0, text, weight: 1 };
        let placed = place(vec![label("x".repeat(300)), label("short".to_owned())], None);
        assert_eq!(placed.iter().map(|it| &*it.text).collect::<Vec<_>>(), ["short"]);
    }

    #[test]
    fn crowded_labels_never_overlap() {
        let crowd = (0..30_u8).map(|place| Label {
            x: 300.0 + f64::from(place) * 17.0,
            text: "looks: good".to_owned(),
            weight: place % 5,
        });
        let placed = place(crowd.collect(), Some(500.0));
        assert!(placed.len() > 5, "only {} of 30 found a place", placed.len());
        for (number, one) in placed.iter().enumerate() {
            assert!(!(one.from..one.to).contains(&500.0), "{}", one.x);
            assert!(placed[..number].iter().all(|other| !one.overlaps(other)), "{}", one.x);
        }
    }
}
