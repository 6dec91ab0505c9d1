//! The decision matrix in `run.json`: a table that compares the strategies of a run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::metrics::impact::Span;
use crate::run::gate_result::GateOutcome;

/// The strategies of a run side by side. Derived from its cells and gates.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Decision {
    /// The columns.
    pub strategies: Vec<Candidate>,
    /// The rows, by topic.
    pub rows: Vec<Row>,
}

/// One strategy over all its cells.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Candidate {
    /// Its label in cell ids.
    pub strategy: String,
    /// Its worst safety result.
    pub safety: Safety,
    /// The `throughput` of its cell in the first throughput row.
    pub throughput: Option<f64>,
    /// The requests served per second in that cell.
    #[serde(default)]
    pub served: Option<f64>,
    /// Its longest recovery time, over the `recovery` rows for which every strategy has a result;
    /// `null` if a key never recovered.
    pub recovery: Option<Span>,
    /// Whether it meets all gates; `null` if none applies to it. Unlike its `outcome` in `choice`, this
    /// leaves out the SLO.
    pub requirements: Option<GateOutcome>,
    /// The gates that it fails, or for which it has too little data.
    pub unmet: Vec<Unmet>,
    /// The faults under which gates test other strategies, but not this one.
    pub untested: Vec<String>,
}

/// A gate that rules a strategy out, or leaves it undecided.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Unmet {
    /// The rule as written.
    pub rule: String,
    /// `fail`, `no-data` or `not-tested`.
    pub outcome: GateOutcome,
    /// What was measured, and under which condition.
    pub reason: String,
}

/// One metric under one condition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Row {
    /// `mechanism`, `settings`, `throughput`, `wake-up`, `consistency`, `failover`, `slo`, `recovery`, `minority` or `majority`.
    pub topic: String,
    /// The name of the metric.
    pub metric: String,
    /// The variant, or the fault and the axes that distinguish its cells.
    pub condition: String,
    /// One for each strategy, in the same order.
    pub entries: Vec<Entry>,
}

/// The result of one strategy in one row.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Entry {
    /// The id of its cell; `null` if the strategy has none under this condition.
    pub cell: Option<String>,
    /// The result as human-readable text.
    pub text: String,
    /// The value of the metric; in a safety row, the number of fault injections with that safety
    /// result. `null` if there is only a lower bound.
    pub value: Option<f64>,
    /// The safety result, in `consistency` and `failover` rows.
    pub safety: Option<Safety>,
    /// The number of fault injections that the result is based on.
    pub injections: Option<u64>,
    /// If no violation was seen: the exact 95% upper confidence bound on violations per injection
    /// or, without a fault, per opportunity for a violation.
    pub upper_bound: Option<f64>,
}

/// What a cell shows about safety, from best to worst.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Safety {
    /// The strategy cannot run under this condition.
    NotApplicable,
    /// No violation was seen.
    Valid,
    /// The lock refused requests, and granted nothing twice.
    Unavailable,
    /// Holds overlapped, but the resource's own protection (such as fencing) prevented data
    /// anomalies.
    Guarded,
    /// The run is inconclusive.
    Unknown,
    /// A holder ran past its lease or session.
    Overrun,
    /// Another violation, or an overlap of unknown cause.
    Violated,
    /// The service granted the lock twice.
    DoubleGrant,
}
