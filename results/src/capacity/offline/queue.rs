//! The model of a lock: each application instance has its workers, and each key serves its requests
//! in the order of their arrival. Where holders and waiters keep a pooled connection, a request waits for
//! one of those before it waits for its key.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::iter::Sum;

use crate::capacity::offline::request::{Costs, Request, Served};
use crate::capacity::offline::service;
use crate::metrics::over_time::families::{Families, FamilyRequests};
use crate::metrics::service::BACKLOG_SLOPE;

/// The model of one cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Queue {
    pub(crate) costs: Costs,
    pub(crate) instances: u32,
    /// The workers of all instances.
    pub(crate) workers: u32,
    /// The connections of each instance, if holders and waiters keep one.
    pub(crate) pool: Option<u32>,
    pub(crate) slo_ns: i64,
    /// The SLO allows one late operation in this many.
    pub(crate) samples: u64,
    /// The acquire timeout.
    pub(crate) timeout_ns: i64,
    /// Whether the rate is constant, so that rising response times mean an overload.
    pub(crate) is_steady: bool,
}

/// The responses to the requests of one or more windows.
#[derive(Debug, Clone, Default)]
pub(super) struct Responses {
    late: f64,
    families: Families,
    /// The responses that took more than half of the SLO.
    slow: f64,
    /// The first and the second half of each window.
    halves: [Half; 2],
}

/// The sums over the requests of half a window.
#[derive(Debug, Clone, Copy, Default)]
struct Half {
    count: f64,
    due_ns: f64,
    response_ns: f64,
}

impl Queue {
    /// The times at which the workers of each instance are free, before any request.
    pub(super) fn idle_workers(&self) -> Vec<BinaryHeap<Reverse<i64>>> {
        self.idle(self.workers)
    }

    /// The same for this `count` of workers or connections in all instances.
    fn idle(&self, count: u32) -> Vec<BinaryHeap<Reverse<i64>>> {
        let instances = self.instances.max(1);
        let idle = vec![Reverse(i64::MIN); (count / instances).max(1) as usize];
        vec![BinaryHeap::from(idle); instances as usize]
    }

    /// Serves `requests`, beginning with free keys and idle workers.
    pub(super) fn serve(&self, requests: &[Request]) -> Responses {
        self.serve_each(requests, |_| {})
    }

    /// Like [`Self::serve`], but also gives each request of the window to `observe`.
    pub(super) fn serve_each(
        &self,
        requests: &[Request],
        mut observe: impl FnMut(Served),
    ) -> Responses {
        let middle_ns = requests.last().map_or(0, |last| last.due_ns / 2);
        let mut responses = Responses::default();
        let mut count = |request: &Request, served: Served| {
            if request.due_ns < 0 {
                return;
            }
            observe(served);
            let misses = |limit_ns| served.times_out || served.response_ns > limit_ns;
            let is_late = misses(self.slo_ns);
            if let Some(family) = request.family() {
                let response = (!served.times_out).then_some(served.response_ns.unsigned_abs());
                let [work, slo] = [request.all_work_ns(), self.slo_ns].map(i64::unsigned_abs);
                responses
                    .families
                    .add_to(family, FamilyRequests::one(is_late, response, work, slo));
            }
            responses.late += f64::from(is_late);
            responses.slow += f64::from(misses(self.slo_ns / 2));

            let half = &mut responses.halves[usize::from(request.due_ns > middle_ns)];
            half.count += 1.0;
            half.due_ns += request.due_ns as f64;
            half.response_ns += served.response_ns as f64;
        };

        if requests.first().is_some_and(|first| !first.steps.is_empty()) {
            let Self { costs, instances, workers, timeout_ns, .. } = *self;
            service::serve(
                service::Clients { costs, instances, workers, timeout_ns },
                requests,
                &mut count,
            );
        } else {
            self.serve_in_order(requests, count);
        }
        responses
    }

    /// Serves `requests` that have one lock each, and so can be decided in the order of their arrival.
    fn serve_in_order(&self, requests: &[Request], mut count: impl FnMut(&Request, Served)) {
        let Costs { acquire_ns, round_trips_ns, handoff_ns, release_ns, unlocked_ns } = self.costs;
        let mut workers_free_ns = self.idle_workers();
        let pooled = self.pool.map(|size| size.saturating_mul(self.instances).min(self.workers));
        let mut connections_free_ns = pooled.map(|count| self.idle(count));
        let instances = workers_free_ns.len();
        let mut free_times = Vec::new();

        for (number, request) in requests.iter().enumerate() {
            let workers = &mut workers_free_ns[number % instances];
            let Some(mut worker) = workers.peek_mut() else { continue };
            let pool = connections_free_ns.as_mut().map(|pools| &mut pools[number % instances]);
            let connection = pool.and_then(BinaryHeap::peek_mut);
            let connected_ns = connection.as_ref().map_or(i64::MIN, |free| free.0);
            let taken_ns = request.due_ns.max(worker.0).max(connected_ns);

            let mut own_key_ns = i64::MIN;
            let key_free_ns = match request.key {
                Some(key) => free_time(&mut free_times, key),
                None => &mut own_key_ns,
            };
            let must_wait = *key_free_ns > taken_ns;
            let acquired_ns =
                if must_wait { *key_free_ns + handoff_ns } else { taken_ns + acquire_ns };

            let times_out = must_wait && acquired_ns - taken_ns > self.timeout_ns;
            if times_out {
                worker.0 = taken_ns + self.timeout_ns;
            } else {
                *key_free_ns = acquired_ns + request.work_ns + round_trips_ns;
                worker.0 = *key_free_ns + release_ns + unlocked_ns;
            }
            if let Some(mut connection) = connection {
                connection.0 = worker.0;
            }
            if !times_out {
                worker.0 += request.outside_ns;
            }

            let response_ns = worker.0 - request.due_ns;
            let has_queued = must_wait || taken_ns > request.due_ns;
            count(request, Served { key: request.key, response_ns, has_queued, times_out });
        }
    }

    /// The late operations among `responses`, as a multiple of those that the SLO allows. It is
    /// infinite if the backlog of a steady load grows.
    pub(super) fn excess(&self, responses: &Responses) -> f64 {
        let [first, second] = responses.halves;
        let rise = |of: fn(&Half) -> f64| of(&second) / second.count - of(&first) / first.count;

        // A probe is noisy, so the model stays at half of the slope that would reject one.
        let slope = rise(|half| half.response_ns) / rise(|half| half.due_ns);
        if self.is_steady && slope > BACKLOG_SLOPE / 2.0 {
            return f64::INFINITY;
        }
        let overall = responses.late / responses.count().max(1.0);
        responses.families.late_share(overall) * self.samples as f64
    }
}

/// The time at which `key` is free, in a list that grows with the keys that occur.
fn free_time(free_times: &mut Vec<i64>, key: u32) -> &mut i64 {
    let key = key as usize;
    if key >= free_times.len() {
        free_times.resize(key + 1, i64::MIN);
    }
    &mut free_times[key]
}

impl Responses {
    /// The number of figures in a profile.
    pub(super) const PROFILE: usize = 2;

    pub(super) fn count(&self) -> f64 {
        self.halves[0].count + self.halves[1].count
    }

    /// The shares of late and of slow responses. An unfair lock is late where a fair one is slow.
    pub(super) fn profile(&self) -> [f64; Self::PROFILE] {
        [self.late, self.slow].map(|sum| sum / self.count().max(1.0))
    }
}

impl<'r> Sum<&'r Self> for Responses {
    fn sum<I: Iterator<Item = &'r Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, next| Self {
            late: sum.late + next.late,
            families: sum.families.with(&next.families),
            slow: sum.slow + next.slow,
            halves: [0, 1].map(|half| Half {
                count: sum.halves[half].count + next.halves[half].count,
                due_ns: sum.halves[half].due_ns + next.halves[half].due_ns,
                response_ns: sum.halves[half].response_ns + next.halves[half].response_ns,
            }),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: i64 = 1_000_000;

    /// The late ones among four requests that arrive at once, with 10 ms of work and an SLO of 25 ms.
    fn late(keys: [Option<u32>; 4], change: impl Fn(&mut Queue)) -> String {
        late_with(0, keys, change)
    }

    fn late_with(outside_ns: i64, keys: [Option<u32>; 4], change: impl Fn(&mut Queue)) -> String {
        let mut queue = Queue {
            costs: Costs::default(),
            instances: 1,
            workers: 4,
            pool: None,
            slo_ns: 25 * MS,
            samples: 100,
            timeout_ns: 1_000 * MS,
            is_steady: false,
        };
        change(&mut queue);
        let request = |key| Request { key, work_ns: 10 * MS, outside_ns, ..Request::default() };
        queue.serve(&keys.map(request)).late.to_string()
    }

    #[test]
    fn waiters_keep_the_connections_that_other_keys_need() {
        let keys = [Some(0), Some(0), Some(0), Some(1)];
        assert_eq!(late(keys, |_| {}), "1");
        assert_eq!(late(keys, |queue| queue.pool = Some(2)), "2");
    }

    #[test]
    fn work_outside_the_lock_keeps_a_worker_but_no_key_or_connection() {
        assert_eq!(late_with(4 * MS, [Some(7); 4], |_| {}), "2");
        assert_eq!(late_with(6 * MS, [Some(7); 4], |_| {}), "3");
        assert_eq!(late_with(4 * MS, [None; 4], |queue| queue.pool = Some(2)), "0");
        assert_eq!(late_with(4 * MS, [None; 4], |queue| queue.workers = 2), "2");
    }

    #[test]
    fn requests_wait_for_their_key_its_handoff_and_a_worker() {
        assert_eq!(late([Some(7); 4], |_| {}), "2");
        assert_eq!(late([Some(7); 4], |queue| queue.costs.handoff_ns = 6 * MS), "3");
        assert_eq!(late([Some(0), Some(1), Some(0), Some(1)], |_| {}), "0");
        assert_eq!(late([None; 4], |_| {}), "0");
        assert_eq!(late([None; 4], |queue| queue.workers = 1), "2");
    }

    #[test]
    fn a_request_that_times_out_is_late() {
        assert_eq!(late([Some(0); 4], |queue| queue.timeout_ns = 0), "3");
    }
}
