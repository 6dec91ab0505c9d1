//! The keys of a replayed log, as the items of a trial. In a rate limiter, an item is a user's
//! quota.
//!
//! The controller counts the requests of each item, to create it. Each agent thread numbers them,
//! so that they alternate between the instances whatever lies between them in the log.

use std::sync::Arc;

use history::arrivals::visits::{Visit, Visits};

/// The item of `visit` in a trial with this many `items`. If the log has more keys, its rarer keys
/// share the items of the others.
fn item_of(visit: Visit, items: u32) -> Option<usize> {
    Some(visit.key()?.checked_rem(items)? as usize)
}

/// The number of `visits` for each of at most `items_max` items. Empty if they have no keys.
pub fn requests_by_item(visits: &[Visit], items_max: u32) -> Vec<u32> {
    let mut requests = Vec::new();
    for item in visits.iter().filter_map(|visit| item_of(*visit, items_max)) {
        if requests.len() <= item {
            requests.resize(item + 1, 0);
        }
        requests[item] += 1;
    }
    requests
}

/// The arrivals of a trial, numbered item by item.
#[derive(Debug)]
pub(super) struct Logged {
    visits: Arc<Visits>,
    items: u32,
    /// For each item, the number of requests for the items before it.
    first_tickets: Vec<u64>,
    /// For each arrival, the number of earlier requests for its item.
    slots: Vec<u32>,
}

/// The position of an arrival among the requests for its item.
#[derive(Clone, Copy)]
pub(super) struct Place {
    pub(super) item: u64,
    /// The ticket of the item's first request.
    pub(super) first_ticket: u64,
    /// The number of earlier requests for the item.
    pub(super) slot: u64,
}

impl Place {
    pub(super) const fn ticket(self) -> u64 {
        self.first_ticket + self.slot
    }
}

impl Logged {
    /// Numbers the `visits` of a trial with this many `items`; `None` if they have no keys.
    pub(super) fn new(visits: Arc<Visits>, items: u32) -> Option<Self> {
        let mut requests = vec![0_u32; items as usize];
        let mut slots = Vec::with_capacity(visits.len());
        for visit in visits.iter() {
            let earlier = &mut requests[item_of(*visit, items)?];
            slots.push(*earlier);
            *earlier += 1;
        }

        let mut first_tickets = Vec::with_capacity(requests.len());
        let mut total = 0;
        for count in requests {
            first_tickets.push(total);
            total += u64::from(count);
        }
        Some(Self { visits, items, first_tickets, slots })
    }

    /// The place of the arrival with this `number`; `None` if the log has no such arrival.
    pub(super) fn place(&self, number: u64) -> Option<Place> {
        let item = item_of(self.visits.numbered(number)?, self.items)?;
        let slot = self.slots[usize::try_from(number).ok()?];
        Some(Place { item: item as u64, first_ticket: self.first_tickets[item], slot: slot.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_counted_for_a_bounded_number_of_items() {
        let visits = [0, 3, 0, 1, 0, 3].map(|key| Visit::new(0, Some(key), None));
        assert_eq!(requests_by_item(&visits, 100), [3, 1, 0, 2]);
        assert_eq!(requests_by_item(&visits, 2), [3, 3]);
        assert_eq!(requests_by_item(&[Visit::new(0, None, None)], 100), [] as [u32; 0]);
    }
}
