//! The lock keys of a sale. An item's stock can be split into segments, each with its own lock key.
//! Keys are numbered by item, then by segment.

use std::sync::Arc;

use history::terms::segments::Segments;
use strategies::strategy::OptionError;

use super::settings::Options;

const KEYS_MAX: u32 = 1_000_000;

#[derive(Debug)]
pub(super) struct Layout {
    /// The first key of each item, followed by the total number of keys.
    pub(super) first_keys: Arc<[u32]>,
    stock: u32,
}

/// The place of a lock key in the sale.
struct Location {
    item: usize,
    /// The index of the segment within its item.
    segment: u32,
    /// The item's number of segments.
    segments: u32,
}

impl Layout {
    pub(super) fn new(options: &Options) -> Result<Self, OptionError> {
        let Options { items, stock, .. } = *options;
        let invalid = |message| Err(OptionError { path: "segments".into(), message });
        let segments = options.segments.as_ref().unwrap_or(&Segments::Each(1));
        if let Segments::First(counts) = segments
            && counts.len() > items as usize
        {
            return invalid(format!(
                "the list has {} numbers, but `items` is {items}: write at most one for each item",
                counts.len()
            ));
        }

        let mut first_keys = vec![0];
        let mut keys = 0_u32;
        for count in (0..items).map(|item| segments.of(item)) {
            if !(1..=stock).contains(&count) {
                return invalid(format!(
                    "{count} is out of range: each segment needs a unit of the stock, so use a number from 1 to {stock}"
                ));
            }
            keys = keys.saturating_add(count);
            first_keys.push(keys);
        }

        if keys > KEYS_MAX {
            return invalid(format!(
                "all items together have more than {KEYS_MAX} segments: split only the first items, as in [3, 2]"
            ));
        }
        Ok(Self { first_keys: first_keys.into(), stock })
    }

    pub(super) fn keys(&self) -> u32 {
        self.first_keys.last().copied().unwrap_or(0)
    }

    fn locate(&self, key: u32) -> Location {
        let items = &self.first_keys[..self.first_keys.len() - 1];
        let item = items.partition_point(|first| *first <= key) - 1;
        let first_key = items[item];
        Location { item, segment: key - first_key, segments: self.first_keys[item + 1] - first_key }
    }

    /// The initial stock of the segment `key`, restored whenever it sells out and a new round of
    /// the sale opens. The segments of an item add up to the item's stock.
    pub(super) fn stock(&self, key: u32) -> u32 {
        let Location { segment, segments, .. } = self.locate(key);
        let share = self.stock / segments;
        // The first segments get one unit of the remainder each.
        if segment < self.stock % segments { share + 1 } else { share }
    }

    /// The name of the stock of `key` in one round of the sale.
    pub(super) fn name(&self, key: u32, round: u32) -> String {
        match self.locate(key) {
            Location { item, segments: 1, .. } => format!("item {item}, round {round}"),
            Location { item, segment, .. } => {
                format!("item {item}, segment {segment}, round {round}")
            }
        }
    }
}
