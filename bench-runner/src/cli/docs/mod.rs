//! Reference text generated from the catalogues.

mod families;
pub mod generated_docs;
pub mod glossary;
mod markdown;
pub mod option_lines;
mod scenario_page;
