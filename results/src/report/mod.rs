//! Renders the result of a run.

pub(crate) mod business_columns;
pub(crate) mod column;
pub mod columns;
pub mod exposition;
pub(crate) mod footnote;
pub(crate) mod legend;
pub(crate) mod matrix;
pub(crate) mod remarks;
pub mod reporter;
pub mod reporters;
pub(crate) mod summary_lines;
