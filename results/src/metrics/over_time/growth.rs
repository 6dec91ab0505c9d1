//! What kept growing during a trial, or remained afterwards. Rates are for each 1,000 acquisitions,
//! or requests of an application.

use std::collections::BTreeMap;

use history::instruments::samples::{Owner, Quantity};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::message::text;

/// Memory that grows by this many bytes is worth a sentence, even if it may be no leak.
const VISIBLE_BYTES: u64 = 32_000_000;

/// What kept growing, or remained afterwards. Rates are for each 1,000 acquisitions, or requests of
/// an application.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Growth {
    /// The resources that grew. In a cell, each is from the trial in which it grew fastest.
    pub resources: Vec<Grown>,
    /// The rise of the median latency under steady load. In a cell, most trials must have one.
    pub latency: Option<LatencyRise>,
    /// The bytes of drivers or of the application; of a JVM, the heap that survives collections.
    pub(crate) client_memory: Bounds,
    /// The connections of a backend.
    pub(crate) connections: Bounds,
    /// The keys, subscriptions, znodes or watches of a backend, whichever grew fastest.
    pub(crate) server_objects: Bounds,
}

/// A resource that grew, summed over its processes or nodes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Grown {
    pub owner: Owner,
    /// The name of the backend; empty for drivers and applications.
    pub name: String,
    pub quantity: Quantity,
    pub seen: Seen,
    /// Its first and last value, in bytes or as a count.
    pub from: u64,
    pub to: u64,
    pub per_thousand: f64,
    /// How much more there was after the clients had closed than before they connected.
    pub remained: Option<u64>,
    /// The keys that were locked for the first time meanwhile, if they could explain the growth.
    pub new_keys: Option<u64>,
    /// Why this may be no leak.
    pub doubt: Option<Doubt>,
    /// The number of trials in which it grew.
    pub trials: u32,
}

/// Where growth was seen.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Seen {
    /// In the samples of the window.
    During,
    /// In the heap of a JVM that survived its collections during the window.
    InHeap,
    /// Only between the samples before the clients connected and after they had closed.
    Afterwards,
}

/// The median latency in the first and in the last fifth of a window.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LatencyRise {
    pub from_us: u64,
    pub to_us: u64,
}

/// What is known of a rate of growth.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Bounds {
    /// The growth that was found.
    pub(crate) least: f64,
    /// The most that the samples allow; `null` if they set no limit.
    pub(crate) most: Option<f64>,
    /// Why the two differ.
    pub doubt: Option<Doubt>,
}

/// Why samples do not tell whether a resource leaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Doubt {
    NotSampled,
    TooShort,
    /// Slower growth would be lost in the steps of the allocator.
    Resolution,
    /// It rose late in the window, but not steadily.
    Unsteady,
    /// A process ended or was restarted.
    Interrupted,
    External,
    /// The rate, or the number of waiting requests, rose too.
    RisingLoad,
    ExpiringKeys,
    /// The lock keeps a few objects for each key, and no further keys were used.
    PerKey,
    /// The server holds caches and the data of the workload.
    StoredData,
    /// The memory of a server, which includes caches and data.
    ServerMemory,
    /// The memory of a Redis grew by more than its new keys explain.
    GrowingValues,
    /// The znodes may be empty containers, which the server removes.
    Containers,
    HeapFilling,
    /// The JVM publishes no counters of its heap.
    HeapUnread,
    /// The JVM collected too rarely.
    FewCollections,
    /// The JVM did not collect its old generation.
    OldGeneration,
    /// The resident memory of a JVM, whose heap is checked by itself.
    Garbage,
}

/// A gate on growth.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum GrowthGate {
    /// The memory of the clients.
    ClientMemory,
    /// Their connections.
    Connections,
    /// The objects on the servers of the lock.
    ServerObjects,
}

impl Growth {
    /// Whether anything grew that the conclusion reports.
    pub fn is_found(&self) -> bool {
        self.latency.is_some() || self.resources.iter().any(Grown::is_notable)
    }

    pub const fn bounds(&self, gate: GrowthGate) -> Bounds {
        match gate {
            GrowthGate::ClientMemory => self.client_memory,
            GrowthGate::Connections => self.connections,
            GrowthGate::ServerObjects => self.server_objects,
        }
    }

    /// Combines the trials of a cell. The worst one counts, because a driver that is kept between
    /// trials can hide a leak in the memory that it freed after the first.
    pub(crate) fn merge(all: &[&Self]) -> Self {
        let mut resources = BTreeMap::<_, Grown>::new();
        for grown in all.iter().flat_map(|growth| &growth.resources) {
            let key = (grown.owner, &grown.name, grown.quantity, grown.seen == Seen::InHeap);
            resources.entry(key).and_modify(|known| known.add(grown)).or_insert(grown.clone());
        }

        // The speed of a host drifts, so a rise in one trial of several proves nothing.
        let rises: Vec<_> = all.iter().filter_map(|growth| growth.latency).collect();
        let is_repeated = 2 * rises.len() > all.len();
        let bounds = |gate| Bounds::highest(all.iter().map(|growth| growth.bounds(gate)));
        Self {
            resources: resources.into_values().collect(),
            latency: if is_repeated { rises.into_iter().max_by_key(|it| it.to_us) } else { None },
            client_memory: bounds(GrowthGate::ClientMemory),
            connections: bounds(GrowthGate::Connections),
            server_objects: bounds(GrowthGate::ServerObjects),
        }
    }
}

impl Grown {
    /// Whether the conclusion reports it. Growth with an ordinary explanation gets only a note.
    pub fn is_notable(&self) -> bool {
        match self.doubt {
            None | Some(Doubt::External | Doubt::GrowingValues) => true,
            Some(Doubt::Containers) => self.seen == Seen::During,
            Some(Doubt::Unsteady | Doubt::RisingLoad | Doubt::OldGeneration) => {
                self.quantity == Quantity::Memory
                    && self.to.saturating_sub(self.from) >= VISIBLE_BYTES
            }
            Some(_) => false,
        }
    }

    /// Adds the same resource in another trial.
    fn add(&mut self, other: &Self) {
        let rank = |grown: &Self| (grown.doubt.is_none(), grown.is_notable());
        if rank(other) > rank(self) {
            *self = other.clone();
        } else if rank(other) == rank(self) {
            let trials = self.trials.saturating_add(other.trials);
            if other.per_thousand > self.per_thousand {
                *self = other.clone();
            }
            self.trials = trials;
        }
    }
}

impl Default for Bounds {
    fn default() -> Self {
        Self::unknown(Doubt::NotSampled)
    }
}

impl Bounds {
    pub(crate) const fn unknown(doubt: Doubt) -> Self {
        Self { least: 0.0, most: None, doubt: Some(doubt) }
    }

    pub(crate) const fn exactly(rate: f64) -> Self {
        Self { least: rate, most: Some(rate), doubt: None }
    }

    pub(crate) const fn at_most(rate: f64, doubt: Doubt) -> Self {
        Self { least: 0.0, most: Some(rate), doubt: Some(doubt) }
    }

    /// The bounds of the highest of `all` rates.
    pub(crate) fn highest(all: impl Iterator<Item = Self>) -> Self {
        let most = |bounds: &Self| bounds.most.unwrap_or(f64::INFINITY);
        let highest = all.reduce(|one, other| Self {
            least: one.least.max(other.least),
            ..if most(&other) > most(&one) { other } else { one }
        });
        highest.unwrap_or_default()
    }

    /// The rate, if growth was found or ruled out.
    pub(crate) fn rate(self) -> Option<f64> {
        (self.least > 0.0 || self.doubt.is_none()).then_some(self.least)
    }
}

impl Doubt {
    /// The reason and its remedy, as a message.
    pub fn text(self) -> String {
        match self {
            Self::NotSampled => text!("growth-not-sampled"),
            Self::TooShort => text!("growth-too-short"),
            Self::Resolution => text!("growth-resolution"),
            Self::Unsteady => text!("growth-unsteady"),
            Self::Interrupted => text!("growth-interrupted"),
            Self::External => text!("growth-external"),
            Self::RisingLoad => text!("growth-rising-load"),
            Self::ExpiringKeys => text!("growth-expiring-keys"),
            Self::PerKey => text!("growth-per-key"),
            Self::StoredData => text!("growth-stored-data"),
            Self::ServerMemory => text!("growth-server-memory"),
            Self::GrowingValues => text!("growth-growing-values"),
            Self::Containers => text!("growth-containers"),
            Self::HeapFilling => text!("growth-heap-filling"),
            Self::HeapUnread => text!("growth-heap-unread"),
            Self::FewCollections => text!("growth-few-collections"),
            Self::OldGeneration => text!("growth-old-generation"),
            Self::Garbage => text!("growth-garbage"),
        }
    }
}

impl GrowthGate {
    pub const ALL: [Self; 3] = [Self::ClientMemory, Self::Connections, Self::ServerObjects];

    pub const fn name(self) -> &'static str {
        match self {
            Self::ClientMemory => "growth.client-memory",
            Self::Connections => "growth.connections",
            Self::ServerObjects => "growth.server-objects",
        }
    }

    /// The gate that limits this `quantity` of this `owner`, if any.
    pub const fn of(owner: Owner, quantity: Quantity) -> Option<Self> {
        use Quantity::{Connections, Descriptors, Keys, Memory, Subscriptions, Watches, Znodes};
        match (owner, quantity) {
            (Owner::Driver | Owner::Application, Memory) => Some(Self::ClientMemory),
            // Only a server without a count of its connections has its descriptors sampled.
            (Owner::Server, Connections | Descriptors) => Some(Self::Connections),
            (Owner::Server, Keys | Subscriptions | Znodes | Watches) => Some(Self::ServerObjects),
            _ => None,
        }
    }
}

/// Whether the gate `rule` limits growth.
pub fn is_growth_gate(rule: &str) -> bool {
    GrowthGate::ALL.iter().any(|gate| rule.trim_start().starts_with(gate.name()))
}
