//! `application.json`: the terms of an application's trial, and what the controller saw of it.

use std::collections::BTreeMap;
use std::io::BufReader;
use std::path::Path;

use serde::{Deserialize, Serialize};
use text::message::Message;

use crate::fs::regular_file;
use crate::http::hold::{RequestCost, TracedHold};
use crate::http::invariants::InvariantLog;
use crate::http::quota::Quota;
use crate::http::rebuilds::CacheLog;
use crate::http::request::HttpRequest;
use crate::http::staleness::Updates;

/// The file of the record; present only in the trials of an application.
pub const RECORD_FILE: &str = "application.json";

/// What the controller knows about a trial.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Saved", into = "Saved")]
pub struct HttpRecord {
    /// The number that the application knows the first item by. The others follow it.
    pub first_item: u64,
    /// Why `log` is incomplete.
    pub error: Option<String>,
    /// The requests that the controller sent for an item whose write a fault held back.
    pub contenders: Vec<HttpRequest>,
    /// How recorded commands name the user with each number; empty without a users file.
    pub users: BTreeMap<u32, String>,
    /// Whether all requests went to one URL that is not known to have several instances.
    pub may_be_one_instance: bool,
    /// Present if a rule compares it with a base.
    pub cost: Option<RequestCost>,
    /// The part that depends on the kind of workload.
    pub log: Log,
}

/// The promise of an application, and what was seen besides its replies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Log {
    /// The log of `http-sale`.
    Sale(SaleLog),
    /// The quota of `http-rate-limit`, of which only replies are observed.
    Limiter(Quota),
    /// The log of `http-cache`.
    Cache(CacheLog),
    /// The log of `http-invariant`.
    Invariants(InvariantLog),
}

/// The terms and the rows of a sale.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SaleLog {
    /// The initial stock of each item.
    pub stock: u32,
    /// If the keys of a log chose the items, the initial stock of each, in place of `stock`.
    pub stocks: Vec<u32>,
    /// The most orders of one buyer for one item.
    pub per_user: Option<u32>,
    /// The rows of each item by its index; `None` if they were not read.
    pub rows: Option<BTreeMap<u32, Rows>>,
    /// For how long the rows had not changed, if they do not match the replies. `None` if they
    /// match, or were still changing.
    pub unchanged_ms: Option<u64>,
    /// A lower bound of how long after the last reply the rows were still being written; `None` if
    /// no late write was seen.
    pub lag_us: Option<u64>,
    /// What its requests showed without load, if they were timed.
    pub unloaded: Option<Unloaded>,
}

impl SaleLog {
    /// Whether the keys of a log chose the items, which were then all on sale at once.
    pub const fn has_logged_items(&self) -> bool {
        !self.stocks.is_empty()
    }

    /// The initial stock of the item with this `index`.
    pub fn stock_of(&self, index: u32) -> u32 {
        self.stocks.get(index as usize).copied().unwrap_or(self.stock)
    }
}

/// What the requests of a sale showed while each ran alone.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unloaded {
    /// The lock that the requests held, if the proxies saw one.
    pub hold: Option<TracedHold>,
    /// For how long after a reply its rows were written, at most.
    pub lag_us: u64,
    /// The requests for each item; `None` if all are for one.
    pub buyers: Option<u32>,
    /// The mean time of a reply that sold a unit; `None` in trials of 0.4.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reply_us: Option<u64>,
}

/// What is stored for one item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rows {
    /// The remaining stock; `None` if the query has no row for the item.
    pub remaining: Option<i64>,
    /// The buyer of each order, sorted; 0 for none, or for a user whom lockbench did not send.
    pub orders: Vec<u32>,
}

impl HttpRecord {
    /// The record of a trial that has not begun.
    pub const fn new(first_item: u64, log: Log) -> Self {
        Self {
            first_item,
            error: None,
            contenders: Vec::new(),
            users: BTreeMap::new(),
            may_be_one_instance: false,
            cost: None,
            log,
        }
    }

    /// Reads the record of the trial in `directory`; `None` if it has none that can be read.
    pub fn of_trial(directory: &Path) -> Option<Self> {
        let file = regular_file::open(&directory.join(RECORD_FILE)).ok()?;
        serde_json::from_reader(BufReader::new(file)).ok()
    }

    /// The value by which the application's commands refer to `request`: its user in a rate
    /// limiter, and otherwise its item.
    pub fn subject(&self, request: &HttpRequest) -> String {
        match self.log {
            Log::Limiter(_) => {
                self.users.get(&request.user).cloned().unwrap_or_else(|| request.user.to_string())
            }
            _ => self.first_item.saturating_add(request.item.into()).to_string(),
        }
    }

    /// The log, if the workload is a sale.
    pub const fn sale(&self) -> Option<&SaleLog> {
        if let Log::Sale(log) = &self.log { Some(log) } else { None }
    }

    /// The log, if the workload is `http-invariant`.
    pub const fn invariants(&self) -> Option<&InvariantLog> {
        if let Log::Invariants(log) = &self.log { Some(log) } else { None }
    }

    /// The first item that breaks an invariant after `requests`, with a description.
    pub fn broken_invariant(&self, requests: &[HttpRequest]) -> Option<(u32, Message)> {
        let log = self.invariants()?;
        let (result, item) = log.broken().next()?;
        Some((item, log.describe(result, self.first_item, item, requests)))
    }

    /// The quota, if the workload is a rate limiter.
    pub const fn quota(&self) -> Option<&Quota> {
        if let Log::Limiter(quota) = &self.log { Some(quota) } else { None }
    }

    /// The updates, if the workload is a cache with an `update` request.
    pub fn updates(&self) -> Option<&Updates> {
        self.cache()?.updates.as_ref()
    }

    /// The log, if the workload is a cache.
    pub const fn cache(&self) -> Option<&CacheLog> {
        if let Log::Cache(log) = &self.log { Some(log) } else { None }
    }
}

/// The released format of the file. It describes a sale unless it has a `quota`, a `cache` or
/// `invariants`.
#[derive(Default, Serialize, Deserialize)]
struct Saved {
    first_item: u64,
    stock: u32,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    stocks: Vec<u32>,
    per_user: Option<u32>,
    rows: Option<BTreeMap<u32, Rows>>,
    error: Option<String>,
    unchanged_ms: Option<u64>,
    contenders: Vec<HttpRequest>,
    quota: Option<Quota>,
    cache: Option<CacheLog>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    invariants: Option<InvariantLog>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    lag_us: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    unloaded: Option<Unloaded>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    users: BTreeMap<u32, String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    may_be_one_instance: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cost: Option<RequestCost>,
}

impl From<Saved> for HttpRecord {
    fn from(saved: Saved) -> Self {
        let Saved { stock, stocks, per_user, rows, unchanged_ms, lag_us, unloaded, .. } = saved;
        let log = match (saved.quota, saved.cache, saved.invariants) {
            (Some(quota), _, _) => Log::Limiter(quota),
            (_, Some(cache), _) => Log::Cache(cache),
            (_, _, Some(invariants)) => Log::Invariants(invariants),
            _ => {
                Log::Sale(SaleLog { stock, stocks, per_user, rows, unchanged_ms, lag_us, unloaded })
            }
        };

        let Saved { first_item, error, contenders, users, may_be_one_instance, cost, .. } = saved;
        Self { first_item, error, contenders, users, may_be_one_instance, cost, log }
    }
}

impl From<HttpRecord> for Saved {
    fn from(
        HttpRecord { first_item, error, contenders, users, may_be_one_instance, cost, log }: HttpRecord,
    ) -> Self {
        let common = Self {
            first_item,
            error,
            contenders,
            users,
            may_be_one_instance,
            cost,
            ..Self::default()
        };
        match log {
            Log::Sale(SaleLog {
                stock,
                stocks,
                per_user,
                rows,
                unchanged_ms,
                lag_us,
                unloaded,
            }) => Self { stock, stocks, per_user, rows, unchanged_ms, lag_us, unloaded, ..common },
            Log::Limiter(quota) => Self { quota: Some(quota), ..common },
            Log::Invariants(log) => Self { invariants: Some(log), ..common },
            Log::Cache(log) => Self { cache: Some(log), ..common },
        }
    }
}
