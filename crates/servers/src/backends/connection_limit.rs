//! Compares the connections that a run opens with what an external server admits.

use plan::blocks::{Peers, peers};
use plan::resolved::ResolvedCell;
use plan::{Cell, Plan};
use strategies::strategy::BackendKind;
use text::message::{Message, message};

use crate::backends::refusal::Refusal;

/// The most connections that a run has open to one server.
#[derive(Clone, Copy)]
pub(super) struct Demand {
    pub(super) count: u64,
    /// Whether `count` is so high because compared cells take turns, and all stay connected.
    is_due_to_slices: bool,
}

impl Demand {
    /// The demand of `plan`, in which each cell opens `count` connections.
    pub(super) fn of(plan: &Plan, count: impl Fn(&ResolvedCell) -> u64) -> Self {
        let alone = plan.resolved().map(|cell| count(&cell)).max().unwrap_or(0);
        let sum = |peers: Peers<'_>| -> u64 {
            peers.cells.into_iter().flat_map(Cell::resolve).map(|cell| count(&cell)).sum()
        };
        let sliced = peers(plan).into_iter().filter(|peers| peers.is_sliced);
        let together = sliced.map(sum).max().unwrap_or(0);

        Self { count: alone.max(together), is_due_to_slices: together > alone }
    }

    /// Like [`Self::of`], for the cells that use this `kind` of server.
    pub(super) fn on(plan: &Plan, kind: BackendKind, count: impl Fn(&ResolvedCell) -> u64) -> Self {
        Self::of(plan, |cell| if cell.uses(kind) { count(cell) } else { 0 })
    }

    /// Adds a further remedy to `why`, the message about too many connections, if slices cause the
    /// demand.
    pub(super) fn explain(self, why: Message) -> Message {
        if self.is_due_to_slices { message!("server-connections-of-slices", why) } else { why }
    }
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
    pub(super) fn admits(&self, least: Demand, most: Demand) -> Result<Option<Message>, Refusal> {
        let Self { setting: what, value: count_allowed, used } = *self;
        if least.count >= count_allowed {
            let count = least.count + 1;
            let problem = message!("server-connections-exceeded", count, what, count_allowed);
            return Err(String::from(least.explain(problem)).into());
        }

        let count = most.count;
        let count_free = count_allowed.saturating_sub(used);
        Ok((count > count_free).then(|| {
            most.explain(message!(
                "server-connections-scarce",
                count,
                what,
                count_free,
                count_allowed
            ))
        }))
    }
}
