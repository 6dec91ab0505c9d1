//! The cause that a time account shows, as a capacity search reports and uses it.

use crate::cause::diagnose;
use crate::metrics::account::Account;
use crate::run::capacity::Bottleneck;

/// The resource that limited a probe or a search.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limit {
    pub(super) bottleneck: Bottleneck,
    /// How busy the resource was, from 0 to 1, if that was measured.
    pub(super) utilisation: Option<f64>,
    /// Whether requests queued mainly for their key.
    pub(super) queues_at_key: bool,
}

impl Limit {
    pub(super) const fn unmeasured(bottleneck: Bottleneck) -> Self {
        Self { bottleneck, utilisation: None, queues_at_key: false }
    }

    /// The limit that `account` shows.
    pub(super) fn of(account: &Account) -> Self {
        let diagnosis = diagnose(account);
        let bottleneck = match diagnosis.cause.bottleneck() {
            Bottleneck::Unknown => Bottleneck::Slo,
            known => known,
        };
        let utilisation = diagnosis.cause.utilisation(account);
        Self { bottleneck, utilisation, queues_at_key: diagnosis.queues_at_key }
    }
}
