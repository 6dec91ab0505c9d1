//! `html`: one offline page. Its templates, style sheet and script are in `templates/`.

mod charts;
pub mod comparison;
mod lead;
mod over_time;
pub(super) mod page;
mod requirements;
mod run;
mod scatter;
mod stacks;

use crate::reporter::{Entry, Readable};

/// The entry of this format in `REPORTERS`.
pub const ENTRY: Entry = Entry {
    name: "html",
    summary: "one offline page with the conclusion, charts and violation timelines",
    extension: "html",
    reporter: &Readable(run::render),
};
