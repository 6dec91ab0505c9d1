//! The reporters, one file each.

use crate::report::reporter::Entry;

mod csv;
mod json;
mod junit;
mod markdown;
mod openmetrics;
mod prometheus;
mod text;

/// Every reporter, the default first.
pub const REPORTERS: &[Entry] = &[
    text::ENTRY,
    markdown::ENTRY,
    csv::ENTRY,
    json::ENTRY,
    junit::ENTRY,
    openmetrics::ENTRY,
    prometheus::ENTRY,
    crate::report::html::ENTRY,
];

#[cfg(test)]
pub(super) mod tests;
