//! The time that has been charged to each cause.

use std::collections::BTreeMap;

use crate::cause::kind::Cause;

/// Microseconds by cause.
#[derive(Debug, Clone, Default)]
pub(super) struct Ledger(BTreeMap<Cause, f64>);

/// A cause with its share of a ledger's time.
#[derive(Debug, Clone, Copy)]
pub(super) struct Entry {
    pub(super) cause: Cause,
    pub(super) share: f64,
}

impl Ledger {
    pub(super) fn charge(&mut self, cause: Cause, micros: f64) {
        if micros > 0.0 {
            *self.0.entry(cause).or_default() += micros;
        }
    }

    /// Charges `micros` to `owner`; to nobody if there is none, because the time is no delay.
    pub(super) fn charge_owner(&mut self, owner: Option<Cause>, micros: f64) {
        if let Some(owner) = owner {
            self.charge(owner, micros);
        }
    }

    /// Charges `micros` of waiting to the causes of `source`, in their proportions.
    pub(super) fn charge_like(&mut self, source: &Self, micros: f64) {
        if source.0.is_empty() {
            return self.charge(Cause::Unexplained, micros);
        }
        for Entry { cause, share } in source.entries() {
            self.charge(cause, share * micros);
        }
    }

    /// The cause with the most time. Causes with one value of `limited_by` count together, under
    /// the largest of them.
    pub(super) fn largest(&self) -> Option<Entry> {
        let together = |entry: &Entry| -> f64 {
            let alike =
                self.entries().filter(|it| it.cause.bottleneck() == entry.cause.bottleneck());
            alike.map(|it| it.share).sum()
        };
        let largest = self.entries().max_by(|one, other| {
            together(one).total_cmp(&together(other)).then(one.share.total_cmp(&other.share))
        })?;
        Some(Entry { share: together(&largest), ..largest })
    }

    fn entries(&self) -> impl Iterator<Item = Entry> {
        let total: f64 = self.0.values().sum();
        self.0.iter().map(move |(cause, micros)| Entry { cause: *cause, share: micros / total })
    }
}
