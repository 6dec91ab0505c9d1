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

    /// Leaves `cause` at most `most_us`. The rest of its time is unexplained.
    pub(super) fn limit(&mut self, cause: Cause, most_us: f64) {
        let charged_us = self.0.remove(&cause).unwrap_or(0.0);
        self.charge(cause, charged_us.min(most_us));
        self.charge(Cause::Unexplained, charged_us - most_us);
    }

    /// Takes the time of `events` from all causes in their proportions, because an event lengthens
    /// whatever a request is doing.
    pub(super) fn displace(&mut self, events: &Self) {
        let kept = 1.0 - events.total_us() / self.total_us();
        for (cause, micros) in std::mem::take(&mut self.0) {
            self.charge(cause, kept * micros);
        }
        self.charge_like(events, events.total_us());
    }

    fn total_us(&self) -> f64 {
        self.0.values().sum()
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

    pub(super) fn entries(&self) -> impl Iterator<Item = Entry> {
        let total = self.total_us();
        self.0.iter().map(move |(cause, micros)| Entry { cause: *cause, share: micros / total })
    }
}
