//! An example of each load, and the error that shows it when a required key is missing.

use crate::scenario::axes::Item;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::yaml::Node;

/// The name of each load, with an example for error messages.
pub(super) const LOADS: [(&str, &str); 7] = [
    ("closed", "closed: { think: 5ms }"),
    ("constant", "constant: { rate: 800/s }"),
    ("ramp", "ramp: { from: 100/s, to: 2000/s }"),
    ("spike", "spike: { base: 100/s, times: 100x, at: 1s, for: 2s }"),
    ("steps", "steps: { rates: [500/s, 1000/s, 2000/s], each: 5s }"),
    ("replay", "replay: { file: orders.csv, time: created_at, key: sku, hardest: 60s }"),
    ("crowd", "crowd: { users: 50000, within: 2s }"),
];

/// The value of a required key.
pub(super) fn required<'n>(
    fields: &mut Fields<'n>,
    item: &Item<'_>,
    key: &'static str,
) -> Option<&'n Node> {
    fields.need(key, || missing(item, key))
}

/// The error that `item` lacks `key`.
pub(super) fn missing(item: &Item<'_>, key: &str) -> ValidationError {
    let Item { name, place, .. } = item;
    ValidationError::at(*place, format!("{name} has no {key}"))
        .remedy(format!("write {}", example(name)))
}

/// How `load` is written.
pub(super) fn example(load: &str) -> &'static str {
    LOADS.iter().find(|(name, _)| *name == load).map_or("", |(_, example)| example)
}
