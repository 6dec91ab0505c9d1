//! `stale-read`: an application's cache served an old value for too long after an update.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeMap;

use itertools::Itertools as _;

use super::entry::Entry;
use crate::analysis::checker::History;
use crate::analysis::tally::Tally;
use crate::checkers::http::{conclude, margin};
use crate::history::verdict::kind::OpenKind;
use crate::history::verdict::{Finding, Proof, ViolationKind};
use crate::http::staleness::STALE_READ;
use crate::order::Ordered;
use crate::text::message::text;

pub(super) static ENTRY: Entry = Entry {
    kind: OpenKind {
        name: Cow::Borrowed(STALE_READ),
        requirement: Cow::Borrowed(
            "A reader must see an acknowledged update within the allowed time",
        ),
        like: ViolationKind::DuplicateRebuild,
    },
    check: |tally, history, _| Ok(check(tally, history)),
};

fn check(mut tally: Tally, history: &History) -> Finding {
    let found = history
        .http_trial()
        .and_then(|trial| Some((trial, trial.record.cache()?, trial.record.updates()?)));
    let Some((trial, log, updates)) = found else {
        return tally.undecided(history, &text!("unknown-resource-unreadable"));
    };
    tally.add_opportunities(updates.opportunities(trial.expired_item_requests(), &log.expiries));

    let allowed = updates.stale_for_ns.saturating_add(margin(history));
    let stale = trial.expired_item_requests().iter().filter_map(|request| updates.stale(request));

    // Each update counts once, by the last reader for whom it was the newest one that is due.
    let acknowledged = updates.all.iter().filter_map(|update| update.acknowledged).collect_vec();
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
    conclude(tally, history, trial, &text!("cache-update-not-read"))
}
