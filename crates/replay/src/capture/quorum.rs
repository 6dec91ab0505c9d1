//! Joins the requests that one call sent to several nodes, as RedLock does.

use itertools::Itertools as _;

use crate::capture::families::Family;
use crate::capture::request::{Fate, Request, between};

/// The nodes see one try within this time of each other, with the difference of their clocks.
const SKEW_US: i64 = 2_000_000;

/// Leaves one of the `requests` for each call.
pub(super) fn join(requests: &mut Vec<Request>, families: &mut [Family]) {
    requests.sort_unstable_by_key(|it| (it.key, it.owner, it.asked_us, it.node));

    let mut kept = 0;
    let mut call = Call::default();
    for index in 0..=requests.len() {
        let next = requests.get(index).copied();
        if !next.is_some_and(|next| call.includes(&next))
            && let Some(request) = call.as_one()
        {
            let habits = &mut families[usize::from(request.family)].habits;
            *habits.quorums.entry(call.0.len()).or_default() += 1;
            requests[kept] = request;
            kept += 1;
            call.0.clear();
        }
        call.add(next);
    }
    requests.truncate(kept);
}

/// The last request that each node saw of one call, with the time of its first.
#[derive(Default)]
struct Call(Vec<Request>);

impl Call {
    fn includes(&self, next: &Request) -> bool {
        let Some(last) = self.0.iter().max_by_key(|it| it.ended_us()) else { return true };
        let is_near = next.asked_us <= last.ended_us() + SKEW_US;
        let is_new_node = self.0.iter().all(|it| it.node != next.node);

        // A client that got too few nodes releases them, and tries again.
        let is_undecided = next.asked_us < last.ended_us() || !self.has_majority();
        let is_retry = self.0.len() > 1 && is_undecided;
        (next.key, next.owner) == (last.key, last.owner) && is_near && (is_new_node || is_retry)
    }

    fn add(&mut self, next: Option<Request>) {
        let Some(mut next) = next else { return };
        if let Some(earlier) = self.0.iter().position(|it| it.node == next.node) {
            let asked_us = self.0.remove(earlier).asked_us;
            next.wait_us = between(asked_us, next.asked_us + i64::from(next.wait_us));
            next.asked_us = asked_us;
        }
        self.0.push(next);
    }

    fn has_majority(&self) -> bool {
        2 * self.0.iter().filter(|it| it.fate != Fate::Denied).count() > self.0.len()
    }

    /// The call as its client saw it.
    fn as_one(&self) -> Option<Request> {
        let has_majority = self.has_majority();
        let deciding = self.0.iter().filter(|it| (it.fate != Fate::Denied) == has_majority);
        let deciding = deciding.sorted_by_key(|it| (it.hold_us, it.wait_us)).collect_vec();
        deciding.get(deciding.len() / 2).map(|request| **request)
    }
}
