//! `stale-read`: an application's cache served an old value for too long after an update.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use history::verdict::{Finding, Proof, ViolationKind};
use itertools::Itertools as _;
use text::message::message;
use text::order::Ordered;

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::Tally;
use crate::checkers::application::findings::{conclude, margin};

pub(crate) struct StaleRead;

impl Checker for StaleRead {
    fn kind(&self) -> ViolationKind {
        ViolationKind::StaleRead
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let found = history
            .http_trial
            .as_deref()
            .and_then(|trial| Some((trial, trial.record.cache()?, trial.record.updates()?)));
        let Some((trial, log, updates)) = found else {
            return tally.undecided(history, &message!("unknown-resource-unreadable"));
        };
        tally
            .add_opportunities(updates.opportunities(trial.expired_item_requests(), &log.expiries));

        let allowed = updates.stale_for_ns.saturating_add(margin(history));
        let stale =
            trial.expired_item_requests().iter().filter_map(|request| updates.stale(request));

        // Each update counts once, by the last reader for whom it was the newest one that is due.
        let acknowledged =
            updates.all.iter().filter_map(|update| update.acknowledged).collect_vec();
        let due = |sent: u64| acknowledged.partition_point(|at| at.saturating_add(allowed) < sent);
        let mut latest = BTreeMap::new();
        for read in stale.filter(|read| read.age > allowed) {
            latest.insert(due(read.request.sent), read);
        }

        for read in latest.values().ordered_by_key(|read| Reverse(read.age)) {
            tally.by(Proof::ClockBounds).violation_at(read.request.ended, || {
                (updates.describe(read), vec![read.request.event()])
            });
        }
        conclude(tally, history, trial, &message!("cache-update-not-read"))
    }
}
