//! Reference text generated from the catalogues.

pub mod generated_docs;
pub mod glossary;
pub mod option_lines;
