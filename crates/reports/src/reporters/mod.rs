//! The reporters, one file each.

use crate::reporter::Entry;

mod csv;
mod json;
mod junit;
mod markdown;
mod openmetrics;
mod prometheus;
mod terminal;

/// Every reporter, the default first.
pub const REPORTERS: &[Entry] = &[
    terminal::ENTRY,
    markdown::ENTRY,
    csv::ENTRY,
    json::ENTRY,
    junit::ENTRY,
    openmetrics::ENTRY,
    prometheus::ENTRY,
    crate::html::ENTRY,
];

#[cfg(test)]
pub(super) mod tests;
