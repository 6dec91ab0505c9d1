//! What a scenario asks to read from a log.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// The keys of a `replay` block that determine its recording, as the scenario wrote them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct Query {
    /// The log.
    pub file: Files,
    /// The `log_format` of nginx or the `LogFormat` of Apache that wrote it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_format: Option<String>,
    /// The column with the time of each row.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// Which moment of a request that time is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_at: Option<TimeAt>,
    /// The column with the time from the arrival of a request to that of its row.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duration: Option<String>,
    /// The values that the columns of a row must have.
    #[serde(rename = "where", skip_serializing_if = "BTreeMap::is_empty")]
    pub filter: BTreeMap<String, String>,
    /// The column with the key, or the pattern that selects rows and finds their keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The column that this pattern is matched against.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_in: Option<String>,
    /// The families of a capture that are replayed together.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub families: Vec<String>,
    /// What the denied tries of a capture are.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub denied: Option<Denied>,
    /// The column with the time under the lock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub work: Option<String>,
    /// The column with the number of arrivals, if each row is an interval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<String>,
    /// The length of the window with the most arrivals, in seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub busiest: Option<u64>,
    /// The length of the window with the most arrivals for one key, in seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hardest: Option<u64>,
    /// The start of the window.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The exclusive end of the window.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// The order of day and month, for dates that do not prove it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dates: Option<DateOrder>,
    /// The decimal mark, for numbers that do not prove it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decimal: Option<DecimalMark>,
    /// The unit of work that is a plain number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub work_unit: Option<WorkUnit>,
    /// The unit of a duration that is a plain number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duration_unit: Option<WorkUnit>,
    /// What a count refers to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count_per: Option<CountPer>,
    /// The length of the interval of each count, in seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interval: Option<u64>,
}

/// The paths of a log, which may have wildcards.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Files {
    /// One path.
    One(String),
    /// A list of them.
    Several(Vec<String>),
}

impl Files {
    /// The paths as they were written.
    pub fn names(&self) -> &[String] {
        match self {
            Self::One(name) => std::slice::from_ref(name),
            Self::Several(names) => names,
        }
    }
}

impl Default for Files {
    fn default() -> Self {
        Self::Several(Vec::new())
    }
}

impl fmt::Display for Files {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.names().join(" + "))
    }
}

/// The moment of a request that a log records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TimeAt {
    /// Its arrival.
    Start,
    /// Its response.
    End,
}

impl TimeAt {
    /// The values by their names in a scenario.
    pub const NAMED: &[(&str, Self)] = &[("start", Self::Start), ("end", Self::End)];
}

/// What a denied try for a lock is, if a capture does not tell.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Denied {
    /// A request that gave up.
    Requests,
    /// A part of a request that gets the lock later.
    Retries,
    /// A request that was served without the lock, as with the old value of a cache.
    Served,
}

impl Denied {
    /// The values by their names in a scenario.
    pub const NAMED: &[(&str, Self)] =
        &[("requests", Self::Requests), ("retries", Self::Retries), ("served", Self::Served)];
}

/// How a date of three numbers is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DateOrder {
    /// `31/12/24`.
    DayFirst,
    /// `12/31/24`.
    MonthFirst,
    /// `24/12/31`.
    YearFirst,
}

impl DateOrder {
    /// The values by their names in a scenario.
    pub const NAMED: &[(&str, Self)] = &[
        ("day-first", Self::DayFirst),
        ("month-first", Self::MonthFirst),
        ("year-first", Self::YearFirst),
    ];
}

/// The sign before the fraction of a number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DecimalMark {
    /// `1,234.5`.
    Point,
    /// `1.234,5`.
    Comma,
}

impl DecimalMark {
    /// The values by their names in a scenario.
    pub const NAMED: &[(&str, Self)] = &[("point", Self::Point), ("comma", Self::Comma)];
}

/// The unit of a duration in a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorkUnit {
    /// Seconds.
    S,
    /// Milliseconds.
    Ms,
    /// Microseconds.
    Us,
    /// Nanoseconds.
    Ns,
}

impl WorkUnit {
    /// The values by their names in a scenario.
    pub const NAMED: &[(&str, Self)] =
        &[("s", Self::S), ("ms", Self::Ms), ("us", Self::Us), ("ns", Self::Ns)];
}

/// The time in which a count of a log arrives.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CountPer {
    /// The interval of its row.
    Interval,
    /// Each second of that interval.
    Second,
    /// Each minute of that interval.
    Minute,
}

impl CountPer {
    /// The values by their names in a scenario.
    pub const NAMED: &[(&str, Self)] =
        &[("interval", Self::Interval), ("second", Self::Second), ("minute", Self::Minute)];
}
