//! Chooses the item, the user, the instance and the call of each request.
//!
//! Every request has a number, its *ticket*, from which all four are computed, so agents need not
//! coordinate. Consecutive tickets go to different instances and are for the same item, which makes
//! the instances contend for every item.
//!
//! Under open-loop load, the ticket is the number of the arrival. If a replayed log has keys, they
//! choose the items instead, and the requests for each item get consecutive tickets.

#[cfg(test)]
mod tests;

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::HashMap;
use std::iter::repeat_n;
use std::sync::Arc;

use history::arrivals::visits::Visits;
use history::http::request::HttpRequest;
use rand::SeedableRng as _;
use rand::seq::IndexedRandom as _;
use rand_xoshiro::SplitMix64;

use super::briefing::Briefing;
use super::call::Call;
use super::logged::{Logged, Place};
use super::terms::Terms;
use crate::op::{Attempt, Op};

/// In a sale with `per-user`, one in this many buyers submits one request more than the limit.
const BUYERS_PER_DOUBLE: u64 = 5;

/// The same under the keys of a log. Doubles come on top of its arrivals, so they are kept rare.
const LOGGED_BUYERS_PER_DOUBLE: u64 = 20;

/// Hands out the tickets of one thread.
#[derive(Debug)]
pub(super) struct Tickets {
    layout: Layout,
    /// The index of each call, repeated as often as its weight, so that a uniform choice is
    /// weighted.
    weighted_calls: Vec<u8>,
    /// Under closed-loop load, how many tickets this thread has drawn.
    drawn: Cell<u64>,
    /// Under closed-loop load, a ticket that waits for its second submission.
    pending_double: Cell<Option<u64>>,
    /// Under closed-loop load, what each worker drew last, which its retries use again.
    last_drawn: RefCell<HashMap<u32, Drawn>>,
    /// Set if the keys of a log choose the items.
    logged: OnceCell<Logged>,
}

/// How consecutive tickets are spread over items and users.
#[derive(Debug)]
enum Layout {
    /// Each item gets a run of tickets, within which each buyer gets `per_user` tickets, or one.
    Sale { tickets_per_item: u64, per_user: Option<u64> },
    /// Invariants: each batch of items gets a run of tickets. `item_of_slot` maps the position of a
    /// ticket in its run to an item of the batch, in ascending order.
    Batches { item_of_slot: Vec<u64> },
    /// A rate limiter whose quota all users share. That quota is recorded as item 0.
    SharedQuota,
    /// A rate limiter with a quota for each user. Each user has the item of the same index.
    ItemPerUser,
    /// A cache, whose items are all read by one user.
    OneReader,
}

/// A ticket as an operation has drawn it.
#[derive(Debug, Clone, Copy)]
struct Drawn {
    ticket: u64,
    /// Whether this is the ticket's second submission.
    is_double: bool,
}

/// The item and the user of a ticket, as indices within the trial.
struct Subject {
    item: u64,
    user: u64,
}

impl Layout {
    fn new(terms: &Terms, hot_buyers: Option<u64>) -> Self {
        match terms {
            Terms::Sale { buyers, per_user, .. } => Self::Sale {
                tickets_per_item: hot_buyers.unwrap_or(u64::from(*buyers)),
                per_user: per_user.map(u64::from),
            },
            Terms::Invariants(mix) => {
                let mut item_of_slot = Vec::new();
                for (item, requests) in (0..).zip(mix.batch()) {
                    item_of_slot.extend(repeat_n(item, requests as usize));
                }
                Self::Batches { item_of_slot }
            }
            Terms::Limiter { quota, .. } if quota.is_shared() => Self::SharedQuota,
            Terms::Limiter { .. } => Self::ItemPerUser,
            Terms::Cache { .. } => Self::OneReader,
        }
    }

    /// The number of consecutive tickets for one item or one batch; `None` if there are no such
    /// runs.
    fn run_length(&self) -> Option<u64> {
        match self {
            Self::Sale { tickets_per_item, .. } => Some(*tickets_per_item),
            Self::Batches { item_of_slot } => Some(item_of_slot.len() as u64),
            Self::SharedQuota | Self::ItemPerUser | Self::OneReader => None,
        }
    }

    /// If the trial runs out of items, they are used again from the first.
    fn subject(&self, ticket: u64, briefing: &Briefing) -> Subject {
        let items = u64::from(briefing.items);
        let instances = briefing.urls.len() as u64;
        // Without runs, each user sends one request to every instance before the next user's turn.
        let user_in_turn = || ticket / instances % items;

        match self {
            Self::Sale { tickets_per_item, per_user } => {
                let item = ticket / tickets_per_item;
                let slot = ticket % tickets_per_item;
                let buyer = item * tickets_per_item + slot / per_user.unwrap_or(1);
                Subject { item: item % items, user: buyer }
            }
            Self::Batches { item_of_slot } => {
                let item = item_in_batches(item_of_slot, ticket);
                Subject { item: item % items, user: user_of_invariant(item, ticket) }
            }
            Self::SharedQuota => Subject { item: 0, user: user_in_turn() },
            Self::ItemPerUser => {
                let user = user_in_turn();
                Subject { item: user, user }
            }
            Self::OneReader => Subject { item: 0, user: 0 },
        }
    }

    /// Like [`Self::subject`], for an arrival that has this `place` in a log.
    fn logged_subject(&self, place: Place) -> Subject {
        let item = place.item;
        match self {
            Self::Sale { per_user, .. } => {
                Subject { item, user: logged_buyer(place, per_user.unwrap_or(1)) }
            }
            Self::Batches { .. } => Subject { item, user: user_of_invariant(item, place.ticket()) },
            Self::SharedQuota => Subject { item: 0, user: item },
            Self::ItemPerUser => Subject { item, user: item },
            Self::OneReader => Subject { item, user: 0 },
        }
    }
}

/// The buyer at `place`, if each sends `per_user` requests. The buyers of an item are consecutive,
/// so a limited number of users is used up before one of them asks for the item again.
const fn logged_buyer(place: Place, per_user: u64) -> u64 {
    place.first_ticket + place.slot / per_user
}

/// Every other item has a single user, whose requests race with each other.
const fn user_of_invariant(item: u64, ticket: u64) -> u64 {
    if item.is_multiple_of(2) { item } else { ticket }
}

/// The item of `ticket` in an endless sequence of equal batches.
#[expect(clippy::cast_possible_truncation, reason = "a slot is less than the length of a slice")]
fn item_in_batches(item_of_slot: &[u64], ticket: u64) -> u64 {
    let tickets_per_batch = item_of_slot.len() as u64;
    let items_per_batch = item_of_slot[item_of_slot.len() - 1] + 1;

    let batch = ticket / tickets_per_batch;
    let slot = ticket % tickets_per_batch;
    batch * items_per_batch + item_of_slot[slot as usize]
}

impl Tickets {
    /// In a sale, `hot_buyers` overrides the number of buyers for each item.
    pub(super) fn new(terms: &Terms, calls: &[Call], hot_buyers: Option<u64>) -> Self {
        let weighted_calls =
            (0..).zip(calls).flat_map(|(index, call)| repeat_n(index, call.weight as usize));
        Self {
            layout: Layout::new(terms, hot_buyers),
            weighted_calls: weighted_calls.collect(),
            drawn: Cell::new(0),
            pending_double: Cell::new(None),
            last_drawn: RefCell::default(),
            logged: OnceCell::new(),
        }
    }

    /// Lets the keys of `visits`, if they have any, choose among the trial's `items`.
    pub(super) fn follow(&self, visits: Arc<Visits>, items: u32) {
        if let Some(logged) = Logged::new(visits, items) {
            self.logged.get_or_init(|| logged);
        }
    }

    /// The place of `arrival` in the log, if its keys choose the items.
    fn place(&self, arrival: u64) -> Option<Place> {
        self.logged.get()?.place(arrival)
    }

    /// Whether the ticket or the open-loop arrival with this `number` is submitted twice. It is
    /// then the last that its buyer is entitled to, so the two submissions race for the limit of
    /// `per-user`.
    pub(super) fn is_doubled(&self, number: u64) -> bool {
        let Layout::Sale { tickets_per_item, per_user: Some(limit) } = self.layout else {
            return false;
        };
        if let Some(place) = self.place(number) {
            let is_last = place.slot % limit == limit - 1;
            return is_last && logged_buyer(place, limit).is_multiple_of(LOGGED_BUYERS_PER_DOUBLE);
        }

        let slot = number % tickets_per_item;
        slot % (BUYERS_PER_DOUBLE * limit) == limit - 1
    }

    /// Draws the ticket of `op`.
    fn draw(&self, op: &Op, briefing: &Briefing) -> Drawn {
        // In an open loop, the schedule numbers the arrivals and submits the doubles.
        let Some((threads, workers_per_thread)) = briefing.closed else {
            return Drawn { ticket: op.arrival, is_double: op.attempt == Attempt::Double };
        };

        // In a closed loop, a worker sends the retries of a request before it draws again.
        let worker = op.id.worker();
        let mut last_drawn = self.last_drawn.borrow_mut();
        if let (Attempt::Retry(_), Some(drawn)) = (op.attempt, last_drawn.get(&worker)) {
            return *drawn;
        }

        let drawn = self.draw_next(worker / workers_per_thread, threads);
        last_drawn.insert(worker, drawn);
        drawn
    }

    /// Draws the next ticket of a closed loop for this `thread`, which is one of `threads`.
    fn draw_next(&self, thread: u32, threads: u32) -> Drawn {
        // The next free worker submits a double, while the first submission is still in flight.
        if let Some(ticket) = self.pending_double.take() {
            return Drawn { ticket, is_double: true };
        }

        let drawn = self.drawn.get();
        self.drawn.set(drawn + 1);
        let Some(run_length) = self.layout.run_length() else {
            return Drawn { ticket: drawn, is_double: false };
        };

        // Threads run at different speeds, so each has its own runs, and thereby its own items.
        let run = drawn / run_length * u64::from(threads) + u64::from(thread);
        let ticket = run * run_length + drawn % run_length;
        if self.is_doubled(ticket) {
            self.pending_double.set(Some(ticket));
        }
        Drawn { ticket, is_double: false }
    }

    /// Draws a ticket for `op`, and returns the request that it stands for.
    #[expect(clippy::cast_possible_truncation, reason = "each is a remainder of a narrow number")]
    pub(super) fn request_for(&self, op: &Op, briefing: &Briefing) -> HttpRequest {
        let Drawn { ticket, is_double } = self.draw(op, briefing);
        let place = self.place(op.arrival);
        let ticket = place.map_or(ticket, Place::ticket);
        let Subject { item, user } = match place {
            Some(place) => self.layout.logged_subject(place),
            None => self.layout.subject(ticket, briefing),
        };
        let user = briefing.users.number(briefing.first_user + user);

        // A double and each retry go to the next instance, as they would behind a load balancer.
        let retries = if let Attempt::Retry(count) = op.attempt { count } else { 0 };
        let turn = ticket + u64::from(is_double) + u64::from(retries);
        let instance = turn % briefing.urls.len() as u64;

        let mut random = SplitMix64::seed_from_u64(ticket);
        let call = self.weighted_calls.choose(&mut random).copied().unwrap_or_default();

        HttpRequest { call, ..HttpRequest::new(item as u32, user, instance as u8, 0) }
    }
}
