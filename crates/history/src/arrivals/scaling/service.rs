//! Multiplies the requests of a captured service.
//!
//! The requests with the same outermost family are a log of their own, so that further users stay within
//! that family. A copy keeps the inner locks of its model.

use std::collections::HashMap;
use std::time::Duration;

use itertools::Itertools as _;

use crate::arrivals::scaling::same_key;
use crate::arrivals::scaling::users::Users;
use crate::arrivals::visits::{Request, Visit, Visits};

/// The requests of a recording with steps.
#[derive(Debug)]
pub(crate) struct Service {
    window_ns: u64,
    /// The first number that no key of the recording has.
    unused_key: u32,
    logs: Vec<Log>,
}

/// The requests with one outermost family.
#[derive(Debug)]
struct Log {
    requests: Vec<Request>,
    /// The outermost keys of `requests`.
    keys: Vec<u32>,
    /// A row for each request. Its key is an index of `keys`, and its microseconds of work one of `requests`.
    rows: Visits,
    users: Users,
}

impl Service {
    pub(crate) fn of(rows: &Visits, window_ns: u64) -> Self {
        let family = |it: &Request| it.steps.first().map(|step| step.family());
        let requests = rows.requests().sorted_by_key(family).chunk_by(family);
        let logs = requests.into_iter().map(|(_, own)| Log::of(own.collect(), window_ns)).collect();
        let last_key = rows.steps().iter().filter_map(|step| step.key()).max();
        Self { window_ns, unused_key: last_key.map_or(0, |last| last + 1), logs }
    }

    /// The most keys that further users can add at this `scale`.
    pub(crate) fn new_keys(&self, scale: f64) -> u64 {
        self.logs.iter().map(|log| log.users.new_keys(scale)).sum()
    }

    /// Its requests at this `scale`. Unless it `adds_users`, each copy keeps its key and its second.
    pub(crate) fn scaled(&self, scale: f64, adds_users: bool, seed: u64) -> Vec<Request> {
        let mut requests = Vec::new();
        let mut new_keys = HashMap::new();
        for (log, number) in self.logs.iter().zip(0_u64..) {
            let seed = seed ^ number.reverse_bits() ^ number;
            let rows = if adds_users {
                [&log.rows[..], &log.users.copies(scale, seed)].concat()
            } else {
                same_key::scaled(&log.rows, self.window_ns, scale, seed)
            };

            for row in rows {
                let key = row.key().map(|index| {
                    let next = self.unused_key + u32::try_from(new_keys.len()).unwrap_or(0);
                    let logged = log.keys.get(index as usize).copied();
                    logged.unwrap_or_else(|| *new_keys.entry((number, index)).or_insert(next))
                });
                requests.extend(log.model_of(row).map(|model| model.copy(row.due_ns(), key)));
            }
        }
        requests
    }
}

impl Log {
    fn of(requests: Vec<Request>, window_ns: u64) -> Self {
        let keys = requests.iter().filter_map(|it| it.visit.key()).sorted().dedup().collect_vec();
        let row = |(request, index): (&Request, u64)| {
            let key = request.visit.key().and_then(|key| keys.binary_search(&key).ok());
            let key = key.and_then(|index| index.try_into().ok());
            Visit::new(request.visit.due_ns(), key, Some(Duration::from_micros(index)))
        };
        let rows = Visits::sorted(requests.iter().zip(0..).map(row).collect());
        Self { users: Users::of(&rows, window_ns, None), requests, keys, rows }
    }

    fn model_of(&self, row: Visit) -> Option<&Request> {
        self.requests.get(usize::try_from(row.work()?.as_micros()).ok()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arrivals::service::Step;
    use crate::arrivals::visits::SECOND_NS;

    #[test]
    fn further_users_bring_their_own_orders_but_want_the_same_item() {
        // Each order has a lock of its own, and takes the item 0 inside it. A payout takes the key 1.
        let request = |index: u32| {
            let steps = match index % 2 {
                0 => vec![Step::acquire(2 + index, 0, 0), Step::acquire(0, 1, 5), Step::release(5)],
                _ => vec![Step::acquire(1, 2, 0)],
            };
            let visit = Visit::new(u64::from(index) * SECOND_NS / 10, steps[0].key(), None);
            Request { visit, steps }
        };
        let rows = Visits::of_requests((0..600).map(request).collect());
        let service = Service::of(&rows, 60 * SECOND_NS);
        let scaled = service.scaled(3.0, true, 1);
        assert!(scaled.iter().all(|it| it.visit.key() == it.steps[0].key()));

        let steps = scaled.iter().flat_map(|it| &it.steps).filter(|it| it.key().is_some());
        let keys = steps.into_group_map_by(|it| it.family());
        let [orders, items, payouts] = [0, 1, 2].map(|family| {
            (keys[&family].len(), keys[&family].iter().unique_by(|it| it.key()).count())
        });
        assert_eq!([items, payouts], [(900, 1); 2]);
        assert!(orders.0 == 900 && orders.1 > 850, "{orders:?}");

        let last = scaled.iter().filter_map(|it| it.visit.key()).max().unwrap();
        assert!(u64::from(last) < u64::from(service.unused_key) + service.new_keys(3.0));
    }
}
