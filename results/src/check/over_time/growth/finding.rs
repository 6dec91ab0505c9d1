//! Decides for one resource what grew, and why that may be no leak.

use history::event::Nanos;
use history::instruments::Instruments;
use history::instruments::samples::{Detail, OWN_CONNECTIONS, Owner, Quantity, Runtime, Samples};

use super::progress::{Progress, Work};
use super::totals::{Resource, Total};
use super::trend::{Rise, Trend};
use crate::analysis::window::SECOND;
use crate::metrics::over_time::growth::{Bounds, Doubt, Grown, Seen};

/// Allocators and pools add this much without a leak: bytes, and a count.
const SLACK_BYTES: u64 = 1_000_000;
const SLACK_COUNT: u64 = 8;
/// The fewest acquisitions after which growth is ruled out.
const ACQUISITIONS_MIN: u64 = 1_000;
/// The garbage that a small program may gather before its runtime collects it, in bytes.
const GO_GARBAGE: u64 = 16_000_000;
const NODE_GARBAGE: u64 = 128_000_000;
/// The collections that a JVM needs in each half of the window.
const COLLECTIONS_MIN: u64 = 2;
/// The most objects that a lock or an application is expected to keep for a key or an item.
const OBJECTS_PER_KEY: u64 = 4;
/// Fewer objects than this, at a few for each key, are expected to remain in any trial.
const FEW_OBJECTS: u64 = 100;
/// The keys are still new if more than one in this many acquisitions is the first of its key.
const NEW_KEY_ONE_IN: u64 = 100;
/// ZooKeeper removes empty containers once a minute. Their number cannot rise steadily for this long.
const CONTAINERS_LEVEL_OFF: Nanos = 120 * SECOND;
/// The bytes that a new key explains, and those that the buffers and the replication backlog of a
/// node do.
const KEY_BYTES: u64 = 1_000;
const BUFFER_BYTES: u64 = 2_000_000;

/// What the resources of a trial are examined against.
pub(super) struct Examination<'a> {
    pub(super) samples: &'a Samples,
    pub(super) instruments: &'a Instruments,
    pub(super) progress: Progress,
    pub(super) is_application: bool,
    pub(super) has_rising_load: bool,
    /// Whether all clients closed, without a fault or an interrupt.
    pub(super) ended_cleanly: bool,
}

/// The result for one resource.
pub(super) struct Finding {
    pub(super) grown: Vec<Grown>,
    pub(super) bounds: Bounds,
}

impl Examination<'_> {
    pub(super) fn finding(&self, resource: &Resource<'_>) -> Finding {
        let is_jvm = self.samples.runtime == Some(Runtime::Jvm);
        let mut finding = match (resource.owner, resource.quantity) {
            (Owner::Server, Quantity::Memory) => self.of_server_memory(resource),
            (Owner::Server, _) => self.of_server(resource),
            (_, Quantity::Memory) if is_jvm => self.of_jvm(resource),
            (_, Quantity::Memory) => self.during(resource, &resource.total, |it| self.garbage(it)),
            _ => self.during(resource, &resource.total, |_| None),
        };

        if finding.bounds.most.is_some() && resource.was_interrupted() {
            finding.bounds =
                Bounds { least: finding.bounds.least, ..Bounds::unknown(Doubt::Interrupted) };
        }
        finding
    }

    /// The growth of `total` during the window. `explain` gives what else could cause a rise.
    fn during(
        &self,
        resource: &Resource<'_>,
        total: &Total,
        explain: impl Fn(Rise) -> Option<Doubt>,
    ) -> Finding {
        let is_memory = resource.quantity == Quantity::Memory;
        let slack = slack(resource.quantity);
        let Some(trend) = Trend::of(&total.points, &self.progress, slack) else {
            return Finding { grown: Vec::new(), bounds: Bounds::unknown(Doubt::TooShort) };
        };

        // Keys without a TTL do not depend on the number of requests in progress.
        let follows_load = self.has_rising_load && resource.quantity != Quantity::Keys;
        let explain = |rise| explain(rise).or(follows_load.then_some(Doubt::RisingLoad));
        let grown = |rise, doubt| Grown {
            remained: self.remained(resource, total),
            ..self.grown(resource, rise, doubt)
        };
        if let Some(rise) = trend.steady {
            let rate = rise.per_thousand();
            let doubt = explain(rise);
            let bounds = doubt.map_or(Bounds::exactly(rate), |doubt| Bounds::at_most(rate, doubt));
            return Finding { grown: vec![grown(rise, doubt)], bounds };
        }

        let doubt = explain(trend.whole).unwrap_or(Doubt::Unsteady);
        let late = trend.late.amount().saturating_sub(trend.noise);
        let bounds = if trend.whole.work.acquisitions < ACQUISITIONS_MIN {
            Bounds::unknown(Doubt::TooShort)
        } else if is_memory {
            unsteady_memory(&trend, doubt)
        } else {
            unsteady_count(&trend, doubt)
        };
        let grown = (late > slack).then(|| grown(trend.whole, Some(doubt)));
        Finding { grown: grown.into_iter().collect(), bounds }
    }

    fn grown(&self, resource: &Resource<'_>, rise: Rise, doubt: Option<Doubt>) -> Grown {
        let could_be_per_key = match resource.quantity {
            Quantity::Memory => resource.owner != Owner::Server,
            _ => is_per_key(resource, rise),
        };
        let has_new_keys = !self.is_application && self.has_new_keys() && could_be_per_key;
        Grown {
            owner: resource.owner,
            name: resource.name.to_owned(),
            quantity: resource.quantity,
            seen: Seen::During,
            from: rise.from,
            to: rise.to,
            per_thousand: rise.per_thousand(),
            remained: None,
            new_keys: has_new_keys.then_some(rise.work.new_keys),
            doubt,
            trials: 1,
        }
    }

    /// Whether keys were still being used for the first time in the second half of the window.
    fn has_new_keys(&self) -> bool {
        let Work { acquisitions, new_keys } = self.progress.second_half();
        new_keys * NEW_KEY_ONE_IN > acquisitions
    }

    /// How much more there was after the clients had closed, if that is beyond the slack. An
    /// application does not close.
    fn remained(&self, resource: &Resource<'_>, total: &Total) -> Option<u64> {
        if self.is_application || !self.ended_cleanly {
            return None;
        }
        let more = total.left_over()?;
        (more > slack(resource.quantity).max(OWN_CONNECTIONS * total.parts)).then_some(more)
    }

    /// Whether garbage of Go or Node.js can explain a `rise` of memory.
    fn garbage(&self, rise: Rise) -> Option<Doubt> {
        let most = match self.samples.runtime? {
            Runtime::Go => GO_GARBAGE,
            Runtime::Node | Runtime::Jvm => NODE_GARBAGE,
        };
        (rise.amount() <= most).then_some(Doubt::HeapFilling)
    }

    /// The memory of a JVM. Only the heap that survives collections can show a leak.
    fn of_jvm(&self, resource: &Resource<'_>) -> Finding {
        let resident = |doubt| self.during(resource, &resource.total, |_| Some(doubt)).grown;
        let unknown = |doubt| Finding { grown: resident(doubt), bounds: Bounds::unknown(doubt) };

        let Some(heap) = resource.detail(Detail::SurvivingHeap) else {
            return unknown(Doubt::HeapUnread);
        };
        let collections = |detail| resource.detail(detail).unwrap_or_default().rises_by_half();
        if collections(Detail::Collections)
            .iter()
            .any(|count| *count < COLLECTIONS_MIN * heap.parts)
        {
            return unknown(Doubt::FewCollections);
        }

        // Garbage that was promoted stays until the old generation is collected.
        let [_, old_collections] = collections(Detail::OldCollections);
        let doubt = (old_collections < heap.parts).then_some(Doubt::OldGeneration);
        let mut finding = self.during(resource, &heap, |_| doubt);
        for grown in &mut finding.grown {
            grown.seen = Seen::InHeap;
            grown.remained = None;
        }
        finding.grown.extend(resident(Doubt::Garbage));
        finding
    }

    /// The memory of a backend. Only Redis, which also counts its expiring keys, reports the size of
    /// its data rather than of a process with caches.
    fn of_server_memory(&self, resource: &Resource<'_>) -> Finding {
        let total = &resource.total;
        let new_keys = resource.beside(Quantity::Keys).left_over().unwrap_or(u64::MAX);
        let explained =
            new_keys.saturating_mul(KEY_BYTES).saturating_add(BUFFER_BYTES * total.parts);
        let is_in_values = resource.detail(Detail::ExpiringKeys).is_some()
            && self.remained(resource, total) > Some(explained);

        let doubt = if is_in_values { Doubt::GrowingValues } else { Doubt::ServerMemory };
        self.during(resource, total, |_| Some(doubt))
    }

    /// Whether a few containers for each key can explain `rise`. ZooKeeper does not tell them from
    /// persistent znodes.
    fn could_be_containers(&self, resource: &Resource<'_>, rise: Rise) -> bool {
        resource.quantity == Quantity::Znodes
            && is_per_key(resource, Rise { work: self.progress.whole, ..rise })
    }

    /// The connections or objects of a backend.
    fn of_server(&self, resource: &Resource<'_>) -> Finding {
        let all = &resource.total;
        if self.instruments.servers.get(resource.name).is_some_and(|server| server.external) {
            let grown = self.during(resource, all, |_| None).grown.into_iter();
            let doubted = grown.map(|it| Grown { doubt: it.doubt.or(Some(Doubt::External)), ..it });
            return Finding { grown: doubted.collect(), bounds: Bounds::unknown(Doubt::External) };
        }

        let is_keys = resource.quantity == Quantity::Keys;
        let expiring = if is_keys { resource.detail(Detail::ExpiringKeys) } else { None };
        let lasting = expiring.as_ref().map_or_else(|| all.clone(), |part| all.without(part));
        let mut finding = self.during(resource, &lasting, |rise| {
            if self.is_application && is_keys && is_per_key(resource, rise) {
                return Some(Doubt::StoredData);
            }
            let is_short = self.progress.length < CONTAINERS_LEVEL_OFF;
            (is_short && self.could_be_containers(resource, rise)).then_some(Doubt::Containers)
        });

        // Keys outlive their clients, so if none is left, those in the samples were held locks.
        if let Some(expiring) = expiring.filter(|keys| keys.left_over() != Some(0)) {
            let timed = self.during(resource, &expiring, |_| Some(Doubt::ExpiringKeys));
            finding.bounds = Bounds::highest([finding.bounds, timed.bounds].into_iter());
            if finding.grown.is_empty() {
                finding.grown = timed.grown;
            }
        }

        let is_certain = |grown: &Grown| grown.doubt.is_none();
        if !finding.grown.iter().any(is_certain)
            && let Some(left) = self.afterwards(resource, &lasting)
        {
            if is_certain(&left) {
                let bounds = [finding.bounds, Bounds::exactly(left.per_thousand)];
                finding.bounds = Bounds::highest(bounds.into_iter());
                finding.grown.clear();
            }
            if finding.grown.is_empty() {
                finding.grown.push(left);
            }
        }
        finding
    }

    /// What remained of `total` on a server after the clients had closed.
    fn afterwards(&self, resource: &Resource<'_>, total: &Total) -> Option<Grown> {
        let remained = self.remained(resource, total)?;
        let rise = Rise { from: total.before?, to: total.after?, work: self.progress.whole };
        let is_bounded =
            is_per_key(resource, rise) && (!self.has_new_keys() || remained < FEW_OBJECTS);

        let doubt = if is_bounded {
            Some(Doubt::PerKey)
        } else {
            self.could_be_containers(resource, rise).then_some(Doubt::Containers)
        };
        let grown = self.grown(resource, rise, doubt);
        Some(Grown { seen: Seen::Afterwards, remained: Some(remained), ..grown })
    }
}

/// The most that memory without steady growth may have grown.
fn unsteady_memory(trend: &Trend, doubt: Doubt) -> Bounds {
    let Trend { whole, late, noise, .. } = *trend;
    let resolution = whole.work.per_thousand(SLACK_BYTES.max(noise));
    let is_level = late.work.per_thousand(late.amount().saturating_sub(noise)) <= resolution;
    let most = resolution.max(late.per_thousand());
    Bounds::at_most(most, if is_level { Doubt::Resolution } else { doubt })
}

/// The most that a count without steady growth may have grown. It is 0 only if its floor was level.
fn unsteady_count(trend: &Trend, doubt: Doubt) -> Bounds {
    let Trend { confirmed, confirmed_warm, late, noise, .. } = *trend;
    // An early rise is a warm-up only if the rest of the window could have shown another.
    let is_rest_enough =
        confirmed_warm.work.acquisitions >= ACQUISITIONS_MIN && noise <= SLACK_COUNT;
    let rise = if is_rest_enough { confirmed_warm } else { confirmed };

    let most = rise.per_thousand().max(late.work.per_thousand(late.amount().saturating_sub(noise)));
    if most > 0.0 { Bounds::at_most(most, doubt) } else { Bounds::exactly(0.0) }
}

/// Whether a few objects for each new key or item can explain `rise`.
fn is_per_key(resource: &Resource<'_>, rise: Rise) -> bool {
    let most = rise.work.new_keys.saturating_mul(OBJECTS_PER_KEY * resource.total.parts);
    matches!(resource.quantity, Quantity::Keys | Quantity::Znodes) && rise.amount() <= most
}

const fn slack(quantity: Quantity) -> u64 {
    if matches!(quantity, Quantity::Memory) { SLACK_BYTES } else { SLACK_COUNT }
}
