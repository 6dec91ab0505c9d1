//! A checker for tests, and a model for others: a worker acquired the lock too often.

use std::borrow::Cow;

use itertools::Itertools as _;
use serde::Deserialize;
use serde_json::Value;

use super::entry::Entry;
use crate::analysis::checker::History;
use crate::analysis::evidence;
use crate::analysis::tally::{Named, Tally};
use crate::history::verdict::kind::OpenKind;
use crate::history::verdict::{Finding, ViolationKind};
use crate::order::Ordered;
use crate::text::message::text;

pub(crate) static ENTRY: Entry = Entry {
    kind: OpenKind {
        name: Cow::Borrowed("order-limit"),
        requirement: Cow::Borrowed("A rate or concurrency limit must not be exceeded"),
        like: ViolationKind::Oversell,
    },
    check,
};

#[derive(Deserialize)]
struct Parameters {
    limit: usize,
}

fn check(mut tally: Tally, history: &History, parameters: &Value) -> serde_json::Result<Finding> {
    let Parameters { limit } = Parameters::deserialize(parameters)?;
    let by_worker = history.holds().iter().into_group_map_by(|hold| hold.op.worker());
    for (_, holds) in by_worker.iter().ordered_by_key(|(worker, _)| **worker) {
        tally.add_opportunities(1);
        if let Some(hold) = holds.get(limit) {
            tally.violation_at(hold.start, || {
                (Named(hold.op).to_string(), evidence::of(history, &[hold.op]))
            });
        }
    }
    Ok(tally.conclude(history, &text!("unknown-no-contended-acquisition")))
}
