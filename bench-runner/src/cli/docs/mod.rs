//! Reference text generated from the catalogues.
//!
//! `glossary` makes a `Word` for every name that a scenario accepts, with the options that
//! `option_lines` reads from its JSON Schema. `lockbench list` and `lockbench explain` print these
//! words, and `generated_docs` renders the same words as the Markdown pages under `docs/`.
//! `account_pages` has the further pages of `explain`, on why a result is not faster.

pub(crate) mod account_pages;
mod causes;
mod families;
pub mod generated_docs;
pub(crate) mod glossary;
mod markdown;
pub(crate) mod option_lines;
mod scenario_page;
