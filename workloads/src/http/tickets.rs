//! Which buyer asks which instance for which item.
//!
//! Requests are numbered by *tickets*. Consecutive tickets go to different instances and are for
//! the same item, so the instances contend for every item.

use std::cell::Cell;

use rand::SeedableRng as _;
use rand::seq::IndexedRandom as _;
use rand_xoshiro::SplitMix64;
use results::internal::http::{HttpRequest, Scope};

use super::briefing::Briefing;
use super::call::Call;
use super::terms::{Mix, Terms};
use crate::op::{Attempt, Op};

/// With `per-user`, one in this many buyers submits once too often.
const REPEATING: u64 = 5;

/// The tickets of one thread.
#[derive(Debug)]
pub(super) struct Tickets {
    /// The requests for each item of a sale, or for each batch of items.
    buyers: Option<u64>,
    per_user: Option<u64>,
    /// For each ticket of a batch, its item within the batch.
    batch: Vec<u64>,
    /// Each call as often as its weight says.
    calls: Vec<u8>,
    /// Who has one quota of a rate limiter.
    scope: Scope,
    /// Under closed-loop load: how many were drawn, and one that is to be submitted again.
    drawn: Cell<u64>,
    repeated: Cell<Option<u64>>,
}

impl Tickets {
    pub(super) fn new(terms: &Terms, calls: &[Call], hot_buyers: Option<u64>) -> Self {
        let sizes = (0..).zip(terms.mix().into_iter().flat_map(Mix::batch));
        let batch: Vec<_> = sizes.flat_map(|(item, size)| (0..size).map(move |_| item)).collect();
        Self {
            buyers: matches!(terms, Terms::Sale { .. })
                .then(|| hot_buyers.unwrap_or(terms.users().into()))
                .or(terms.mix().map(|_| batch.len() as u64)),
            batch,
            calls: (0..)
                .zip(calls)
                .flat_map(|(number, call)| (0..call.weight).map(move |_| number))
                .collect(),
            per_user: terms.per_user().map(u64::from),
            scope: terms.quota().map(|quota| quota.per).unwrap_or_default(),
            drawn: Cell::new(0),
            repeated: Cell::new(None),
        }
    }

    /// Whether `ticket` is submitted twice. It is the last that its buyer is entitled to.
    pub(super) fn repeats(&self, ticket: u64) -> bool {
        self.buyers
            .zip(self.per_user)
            .is_some_and(|(buyers, limit)| ticket % buyers % (REPEATING * limit) == limit - 1)
    }

    /// The ticket of `op`, and whether this is its second submission.
    fn draw(&self, op: &Op, closed: Option<(u32, u32)>) -> (u64, bool) {
        let Some((threads, workers)) = closed else {
            return (op.arrival, op.attempt == Attempt::Double);
        };
        // The next free worker repeats it, while the first submission is in flight.
        if let Some(ticket) = self.repeated.take() {
            return (ticket, true);
        }
        let drawn = self.drawn.replace(self.drawn.get() + 1);
        let Some(buyers) = self.buyers else { return (drawn, false) };
        // Threads run at different speeds, so each has its own items.
        let item = drawn / buyers * u64::from(threads) + u64::from(op.id.worker() / workers);
        let ticket = item * buyers + drawn % buyers;
        self.repeated.set(self.repeats(ticket).then_some(ticket));
        (ticket, false)
    }

    /// The request of `op`. If the items run out, they are asked for again.
    #[expect(clippy::cast_possible_truncation, reason = "each is a remainder of a narrow number")]
    pub(super) fn purchase(&self, op: &Op, briefing: &Briefing) -> HttpRequest {
        let (ticket, again) = self.draw(op, briefing.closed);
        let urls = briefing.urls.len() as u64;
        let items = u64::from(briefing.items);
        let (item, user) = match self.buyers {
            Some(size) if !self.batch.is_empty() => {
                let count = self.batch[self.batch.len() - 1] + 1;
                let item = ticket / size * count + self.batch[(ticket % size) as usize];
                // Every other item has one user, who races with themselves.
                (item % items, if item.is_multiple_of(2) { item } else { ticket })
            }
            Some(buyers) => {
                let item = ticket / buyers;
                let slot = ticket % buyers;
                (item % items, item * buyers + slot / self.per_user.unwrap_or(1))
            }
            // Each quota stands for an item, and each user asks all instances in turn.
            None if self.scope != Scope::User => (0, ticket / urls % items),
            None => (ticket / urls % items, ticket / urls % items),
        };
        let buyer = briefing.users.buyer(briefing.first_user + user);
        let instance = (ticket + u64::from(again)) % urls;
        let call =
            self.calls.choose(&mut SplitMix64::seed_from_u64(ticket)).copied().unwrap_or_default();
        HttpRequest { call, ..HttpRequest::new(item as u32, buyer, instance as u8, 0) }
    }
}
