//! The options of workloads that change how results are read.

use serde::{Deserialize, Serialize};

use crate::run::cell::CellHead;
use crate::run::extension::keyed::Extension;

struct Store;

impl Extension for Store {
    const KEY: &str = "store";
    type Data = String;
}

struct Mode;

impl Extension for Mode {
    const KEY: &str = "mode";
    type Data = String;
}

struct LockOrder;

impl Extension for LockOrder {
    const KEY: &str = "lock-order";
    type Data = String;
}

struct Resources;

impl Extension for Resources {
    const KEY: &str = "resources";
    type Data = f64;
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Rounds {
    Unlimited,
    #[serde(untagged)]
    Limited(f64),
}

impl Extension for Rounds {
    const KEY: &str = "rounds";
    type Data = Self;
}

impl CellHead {
    fn workload_option<E: Extension>(&self) -> Option<E::Data> {
        E::of(&self.options["workload"])
    }

    /// Whether its workload keeps the protected resource in a SQL database.
    pub(crate) fn has_database(&self) -> bool {
        self.workload_option::<Store>().is_some_and(|store| store != "redis")
    }

    /// Whether the lock itself is its rate limiter: clients let their leases expire.
    pub(crate) fn lapses(&self) -> bool {
        self.workload_option::<Mode>().is_some_and(|mode| mode == "lapse")
    }

    /// Whether its clients take their locks in no fixed order, and so can deadlock.
    pub(crate) fn can_deadlock(&self) -> bool {
        self.workload_option::<LockOrder>().is_some_and(|order| order == "as-given")
    }

    /// The number of rounds after which its sale ends; `None` if it is no sale, or never ends.
    pub(crate) fn sale_rounds(&self) -> Option<f64> {
        match self.workload_option::<Rounds>()? {
            Rounds::Unlimited => None,
            Rounds::Limited(rounds) => Some(rounds),
        }
    }

    /// The number of resources that have a concurrency limit.
    pub(crate) fn resources(&self) -> Option<f64> {
        self.workload_option::<Resources>()
    }
}
