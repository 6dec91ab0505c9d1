//! The reporters, one file each.

use crate::report::reporter::Entry;

mod csv;
mod json;
mod junit;
mod markdown;
mod openmetrics;
mod text;

/// Every reporter, the default first.
pub const REPORTERS: &[Entry] = &[
    text::ENTRY,
    markdown::ENTRY,
    csv::ENTRY,
    json::ENTRY,
    junit::ENTRY,
    openmetrics::ENTRY,
    crate::report::html::ENTRY,
];

#[cfg(test)]
mod tests;
