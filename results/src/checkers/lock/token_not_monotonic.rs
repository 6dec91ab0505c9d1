//! Violation A3 (see `docs/correctness.md`): a later acquisition has no higher fencing token, or
//! two acquisitions share one.

use std::collections::BTreeMap;

use history::event::{Event, EventKind, Nanos, StepOutcome};
use history::paging::array::Paged;
use history::verdict::{Finding, Proof, ViolationKind};
use text::message::{Message, message};

use crate::analysis::checker::{Checker, History, TokenGrant};
use crate::analysis::tally::{Tally, named};

/// Counts the acquisitions whose token is not higher than every token returned for the same key
/// before their request was sent, and those with a duplicate token.
///
/// An acquisition is later if its successful request was sent after the other's acquire returned.
/// Without that order only equal tokens are a violation, because a client that was paused before it
/// read its reply can legitimately see an older token later.
///
/// The opportunities for a violation are acquisitions with a token, except the first of each key.
/// In a trial on several hosts, they are only the acquisitions that certainly followed another one
/// of the same key.
pub(crate) struct TokenNotMonotonic;

impl Checker for TokenNotMonotonic {
    fn kind(&self) -> ViolationKind {
        ViolationKind::TokenNotMonotonic
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());

        let grants: Paged<_> = history.tokens().iter().copied().collect();
        let grants = grants.sorted_by_key(|grant| (grant.key, grant.asked, grant.op));
        for grants in grants.chunk_by(|one, other| one.key == other.key) {
            let ordered = check_increasing(history, grants, &mut tally);
            tally.add_opportunities(if history.clocks.widest == 0 {
                grants.len() as u64 - 1
            } else {
                ordered
            });
            check_unique(history, grants, &mut tally);
        }
        tally.conclude(history, &message!("unknown-no-second-token"))
    }
}

/// Whether `one` returned before the request of `other` was sent, allowing for a clock difference
/// of `step`.
const fn precedes(one: &TokenGrant, other: &TokenGrant, step: Nanos) -> bool {
    one.granted.saturating_add(step) < other.asked
}

/// Compares each of `grants`, in request order, with the highest token returned before its request.
/// Returns how many had such a predecessor.
fn check_increasing(history: &History, grants: &[TokenGrant], tally: &mut Tally) -> u64 {
    let step = history.host.clock_step_back_ns;
    let clocks = &history.clocks;
    let returned: Paged<&TokenGrant> = grants.iter().collect();
    let returned = returned.sorted_by_key(|grant| (grant.granted, grant.op));
    let token = |grant: &&TokenGrant| grant.token;

    // Acquisitions on any host are ordered only if they are the widest clock margin apart.
    let mut anywhere = returned.iter().copied().peekable();
    let mut highest_anywhere = None;

    // Acquisitions on the same host need no such margin, so they are tracked separately.
    let mut locally = anywhere.clone();
    let mut highest_by_host = BTreeMap::new();

    let mut ordered = 0;
    for grant in grants {
        while let Some(before) =
            anywhere.next_if(|it| precedes(it, grant, step.saturating_add(clocks.widest)))
        {
            highest_anywhere = highest_anywhere.into_iter().chain([before]).max_by_key(token);
        }
        while let Some(before) =
            locally.next_if(|it| clocks.widest > 0 && precedes(it, grant, step))
        {
            let known = highest_by_host.entry(clocks.host(before.op)).or_insert(before);
            *known = std::cmp::max_by_key(*known, before, token);
        }

        let highest_here = highest_by_host.get(&clocks.host(grant.op)).copied();
        let highest = highest_anywhere.into_iter().chain(highest_here).max_by_key(token);
        let Some(highest) = highest else { continue };

        ordered += 1;
        if grant.token <= highest.token {
            tally
                .by(clocks.proof(highest.op, grant.op))
                .violation_at(grant.granted, || describe(highest, grant));
        }
    }
    ordered
}

/// Counts duplicate tokens among acquisitions whose order is uncertain. `check_increasing` has
/// already counted the ordered ones.
fn check_unique(history: &History, grants: &[TokenGrant], tally: &mut Tally) {
    let by_token: Paged<&TokenGrant> = grants.iter().collect();
    let by_token = by_token.sorted_by_key(|grant| (grant.token, grant.granted, grant.op));
    for pair in by_token.windows(2) {
        let on_different_hosts = history.clocks.margin(pair[0].op, pair[1].op) > 0;
        let margin = if on_different_hosts { history.clocks.widest } else { 0 };
        let step = history.host.clock_step_back_ns.saturating_add(margin);

        if pair[0].token == pair[1].token && !precedes(pair[0], pair[1], step) {
            tally.by(Proof::Server).violation_at(pair[1].granted, || describe(pair[0], pair[1]));
        }
    }
}

fn describe(earlier: &TokenGrant, later: &TokenGrant) -> (Message, Vec<Event>) {
    let what = message!(
        "token-not-monotonic",
        what = named(earlier.op),
        count_key = earlier.key,
        count_token = earlier.token,
        what2 = named(later.op),
        count_token2 = later.token
    );
    (what, [earlier, later].into_iter().flat_map(events).collect())
}

/// The `AcquireReturn` and `Token` events of `grant`.
fn events(grant: &TokenGrant) -> [Event; 2] {
    let TokenGrant { op, key, granted: at, .. } = *grant;
    let event =
        |kind, arg| Event { at, op, key, kind, outcome: StepOutcome::Ok, flags: 0, arg, seq: 0 };
    [event(EventKind::AcquireReturn, grant.asked), event(EventKind::Token, grant.token)]
}
