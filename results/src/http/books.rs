//! `application.json`: the terms of an application's trial, and what the controller saw of it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::http::quota::Quota;
use crate::http::rebuilds::CacheLog;
use crate::http::request::HttpRequest;

/// The file of the books; present only in the trials of an application.
pub const BOOKS_FILE: &str = "application.json";

/// The terms of a trial. It is a sale unless it has a `quota` or a `cache`.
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
    /// The requests that the controller sent for an item whose write a fault held back.
    pub contenders: Vec<HttpRequest>,
    /// The promise of a rate limiter.
    pub quota: Option<Quota>,
    /// The expiries and rebuilds of a cache.
    pub cache: Option<CacheLog>,
}

impl Books {
    /// Whether they are those of a sale.
    pub const fn is_sale(&self) -> bool {
        self.quota.is_none() && self.cache.is_none()
    }
}

/// What is stored for one item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rows {
    /// Its stock; `None` if the query has no row for it.
    pub remaining: Option<i64>,
    /// The buyer of each order, sorted; 0 for a user whom lockbench did not send.
    pub orders: Vec<u32>,
}
