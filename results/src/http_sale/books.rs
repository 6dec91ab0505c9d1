//! `sale.json`: the terms of an application's sale, and what its two queries returned.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The file of the books; present only in the trials of an application.
pub const BOOKS_FILE: &str = "sale.json";

/// The terms of a sale, and its stored rows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Books {
    /// The number that the application knows the first item by. The others follow it.
    pub first_item: u64,
    /// The initial stock of each item.
    pub stock: u32,
    /// The most orders of one buyer for one item.
    pub per_user: Option<u32>,
    /// The rows of each item by its index; `None` if they were not read.
    pub rows: Option<BTreeMap<u32, Rows>>,
    /// Why they could not be read.
    pub error: Option<String>,
    /// If something is missing from them: for how long they had not changed. `None` if they were
    /// still changing.
    pub unchanged_ms: Option<u64>,
}

/// What is stored for one item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rows {
    /// Its stock; `None` if the query has no row for it.
    pub remaining: Option<i64>,
    /// The buyer of each order, sorted; 0 for a user whom lockbench did not send.
    pub orders: Vec<u32>,
}
