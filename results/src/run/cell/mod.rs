//! The identity of a cell, one combination of strategy, workload, load and fault in the test
//! matrix.

pub(super) mod open_summary;
pub mod options;
pub mod workload;

use history::arrivals::service::{Family, SERVICE_WORKLOAD};
use history::arrivals::traffic::{Crowd, Traffic};
use history::injection::property::Property;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use text::message::Message;

use crate::run::cell::options::CellOptions;

/// Identity of a cell. Written by the plan and copied unchanged into every result.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CellHead {
    /// A readable id that is unique within the run and safe to use in a path.
    pub id: String,
    /// Name of the strategy.
    pub strategy: String,
    /// Name of the workload.
    pub workload: String,
    /// Name of the load.
    pub load: String,
    /// Name of the client's behaviour while it holds the lock, such as whether it checks its lease.
    pub caller: String,
    /// Name of the resource's own protection against stale holders, such as `fence`, or `none`.
    pub guard: String,
    /// The injected fault, or `none`.
    pub fault: String,
    /// Name of its variant of the scenario, if there are variants.
    #[serde(default)]
    pub variant: Option<String>,
    /// Short form of the swept values, if any: `workers-16+lease-1s`. The full values are under `options`.
    #[serde(default)]
    pub swept: Option<String>,
    /// The full settings of each dimension of the matrix (strategy, workload and so on), defaults
    /// included.
    #[schemars(with = "Value")]
    pub options: CellOptions,
    /// Whether this combination can be run.
    pub applicable: bool,
    /// Why it is not applicable.
    pub reason: Option<Message>,
}

/// The `fault` of a cell that has none.
pub const NO_FAULT: &str = "none";

/// The callers that make a mistake around their lock.
pub const RELEASE_BEFORE_COMMIT: &str = "release-before-commit";
pub const SNAPSHOT_BEFORE_LOCK: &str = "snapshot-before-lock";

impl CellHead {
    /// The strategy's label in the cell id: its name, plus the options that distinguish it from
    /// others of that name.
    pub fn strategy_label(&self) -> &str {
        self.label(0, &self.strategy)
    }

    /// Whether a fault is injected into it.
    pub fn has_fault(&self) -> bool {
        self.fault != NO_FAULT
    }

    /// The names of its faults, in the order of their sequence.
    pub fn faults(&self) -> impl Iterator<Item = &str> {
        self.fault.split('+').filter(|name| *name != NO_FAULT)
    }

    /// Whether one of its faults has this `property`.
    pub fn has_fault_that(&self, property: Property) -> bool {
        self.faults().any(|name| property.holds_for(name))
    }

    /// Its crowd, if that is its load.
    pub(crate) const fn crowd(&self) -> Option<Crowd> {
        if let Some(Traffic::Crowd(crowd)) = self.options.traffic { Some(crowd) } else { None }
    }

    /// The families of the capture that it replays, if its workload tells them apart.
    pub fn families(&self) -> &[Family] {
        let recording = self.options.traffic.as_ref().and_then(Traffic::recording);
        recording.filter(|_| self.workload == SERVICE_WORKLOAD).map_or(&[], |it| &it.families)
    }

    /// The name of its caller, if that makes a mistake around its lock.
    pub fn mistake(&self) -> Option<&str> {
        Some(&*self.caller).filter(|it| [RELEASE_BEFORE_COMMIT, SNAPSHOT_BEFORE_LOCK].contains(it))
    }

    /// Whether its lock excludes the workers of one instance from each other without a server.
    pub fn locks_locally(&self) -> bool {
        self.is_local_only() || ["java-spring", "redis-pubsub-lock"].contains(&&*self.strategy)
    }

    /// Whether its lock excludes only the workers of one instance, and uses no server at all.
    pub fn is_local_only(&self) -> bool {
        self.strategy == "local-mutex"
    }

    /// The workload's label in the cell id.
    pub fn workload_label(&self) -> &str {
        self.label(1, &self.workload)
    }

    /// The load's label in the cell id.
    pub fn load_label(&self) -> &str {
        self.label(2, &self.load)
    }

    /// The fault's label in the cell id.
    pub fn fault_label(&self) -> &str {
        self.label(5, &self.fault)
    }

    /// An id is the labels of the cell's strategy, workload and other dimensions, joined by dots.
    /// Returns the label at index `place`, or `name` if that label does not start with it. Labels
    /// contain no dots.
    fn label<'h>(&'h self, place: usize, name: &'h str) -> &'h str {
        let label = self.id.split('.').nth(place);
        label.filter(|label| label.starts_with(name)).unwrap_or(name)
    }
}
