//! Compares the connections that a run opens with what an external server admits.

use results::text::message::text;
use strategies::strategy::BackendKind;

use crate::backends::refusal::Refusal;
use crate::plan::Plan;
use crate::plan::resolved::ResolvedCell;

/// The largest `count` among the cells of `plan` (its combinations of strategy, workload and fault)
/// that use this kind of server.
pub(super) fn largest(plan: &Plan, kind: BackendKind, count: impl Fn(&ResolvedCell) -> u64) -> u64 {
    plan.resolved().filter(|it| it.uses(kind)).map(|it| count(&it)).max().unwrap_or(0)
}

/// A limit as a server reports it.
pub(super) struct Limit<'a> {
    pub(super) setting: &'a str,
    pub(super) value: u64,
    /// Open connections, including the one on which lockbench asked for the limit.
    pub(super) used: u64,
}

impl Limit<'_> {
    /// Checks a run that opens between `least` and `most` connections. Fails if `least` would not
    /// fit even on an idle server, and returns a warning if `most` does not fit now.
    pub(super) fn admits(&self, least: u64, most: u64) -> Result<Option<String>, Refusal> {
        let Self { setting: what, value: count_allowed, used } = *self;
        if least >= count_allowed {
            let count = least + 1;
            return Err(text!("server-connections-exceeded", count, what, count_allowed).into());
        }
        let count_free = count_allowed.saturating_sub(used);
        Ok((most > count_free).then(|| {
            text!("server-connections-scarce", count = most, what, count_free, count_allowed)
        }))
    }
}
