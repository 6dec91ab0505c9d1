//! The requests that a trial served, and how they met its SLO, over all offered operations.

use history::event::{Nanos, Outcome, Released};
use history::operation::Operation;
use history::trial::{TrialFacts, WITNESS};
use serde::{Deserialize, Serialize};

use crate::analysis::window::Window;
use crate::metrics::deadlocks::Deadlocks;
use crate::metrics::latency::Latencies;
use crate::metrics::saturation::cores;
use crate::stats::percentiles::Percentiles;

/// The backlog counts as growing if response times rise by more than this many seconds per second.
pub(crate) const BACKLOG_SLOPE: f64 = 0.02;
/// The minimum rise in response time that counts, because a smaller one may be scheduling jitter.
const RISE_MIN_NS: f64 = 25e6;

/// The requests that a trial served. A request is served if it succeeded or the workload rejected
/// it.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Service {
    /// Operations served in the window; `None` in results of 0.1.0.
    #[serde(default)]
    pub(crate) served: Option<u64>,
    /// Operations scheduled in the window and served within the SLO; 0 without an SLO.
    pub(crate) in_time: u64,
    /// Response times; an operation that was not served ranks last.
    pub(crate) response: Percentiles,
    /// Whether latency kept rising.
    pub(crate) backlog_grew: bool,
    /// The mean number of workers that were busy with an operation.
    pub(crate) busy_workers: f64,
    /// `busy_workers` as a share of all workers.
    #[serde(default)]
    pub(crate) worker_utilisation: Option<f64>,
    /// The CPU time or the fsync time of the busiest lock server, whichever is larger, as a share
    /// of the window.
    #[serde(default)]
    pub(crate) server_utilisation: Option<f64>,
    /// The deadlocks that kept requests from being served, in a workload with several locks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) deadlocks: Option<Deadlocks>,
    /// The releases of the whole trial; `None` in results of 0.2.0 and earlier.
    #[serde(default)]
    pub(crate) releases: Option<Releases>,
}

impl Service {
    /// Replaces its response times by those of the `served` ones among `offered` requests.
    pub(crate) fn set_responses(&mut self, served: &Latencies, offered: u64) {
        let response = served.with_endless(offered.saturating_sub(served.count()));
        self.response = response.percentiles();
    }
}

/// The releases that reported their effect. An operation with several locks counts its first.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Releases {
    pub reported: u64,
    /// The releases that found that their client no longer held the lock.
    pub not_held: u64,
}

impl Releases {
    fn count(&mut self, operation: &Operation) {
        match operation.release {
            Some(Released::Removed) => self.reported += 1,
            // Cancelling a statement closes its connection, which ends a lock of that session.
            Some(Released::NotHeld) if operation.outcome != Outcome::Cancelled => {
                self.reported += 1;
                self.not_held += 1;
            }
            _ => {}
        }
    }
}

/// Accumulates the [`Service`] of a trial, one operation at a time.
pub(crate) struct ServiceTally<'a> {
    window: Window<'a>,
    slo: Option<Nanos>,
    workers: u32,
    open_load: bool,
    /// Whether the lock itself is the rate limiter.
    lapse: bool,
    /// The CPU time or the fsync time of the busiest lock server, whichever is larger.
    server_busy_us: Option<u64>,
    /// Operations that were served within the window, whenever they were scheduled.
    in_window: u64,
    in_time: u64,
    /// The response times of the served operations that were scheduled within the window.
    served: Latencies,
    busy_ns: f64,
    releases: Releases,
    /// The response times in each quarter of the window.
    quarters: [Mean; 4],
}

/// The running mean of some response times.
#[derive(Clone, Copy, Default)]
struct Mean {
    sum: f64,
    count: f64,
}

impl<'a> ServiceTally<'a> {
    /// `lapse` means that the lock itself is the rate limiter, so a denied acquire counts as
    /// served.
    pub(crate) fn new(facts: &TrialFacts, window: Window<'a>, lapse: bool) -> Self {
        let servers = facts.servers.iter().filter(|(name, _)| *name != WITNESS);
        Self {
            window,
            slo: facts.slo_response_ns,
            workers: facts.workers,
            open_load: facts.open_load,
            lapse,
            server_busy_us: servers
                .filter_map(|(_, server)| server.cpu_us.max(server.sync_us))
                .max(),
            in_window: 0,
            in_time: 0,
            served: Latencies::new(),
            busy_ns: 0.0,
            releases: Releases::default(),
            quarters: Default::default(),
        }
    }

    pub(crate) fn count(&mut self, operation: &Operation) {
        let served = operation.was_served(self.lapse);
        if served && self.window.holds(operation.counted_at()) {
            self.in_window += 1;
        }

        self.releases.count(operation);

        // With a backlog, workers spend the window on operations that were scheduled before it.
        if operation.op.worker() < self.workers {
            let taken = operation.taken.max(operation.intended);
            self.busy_ns += self.window.share(taken, operation.finished) as f64;
        }

        if !self.window.counts(operation.intended, operation.last_seen(), self.open_load) {
            return;
        }
        let response = operation.finished.saturating_sub(operation.intended);
        let quarter = self.window.offset(operation.intended) / self.window.length().div_ceil(4);
        let mean = &mut self.quarters[usize::try_from(quarter).unwrap_or_default()];
        mean.sum += response as f64;
        mean.count += 1.0;

        if served {
            self.served.record(response);
        }
        if self.slo.is_some_and(|slo| operation.met_slo(slo, self.lapse)) {
            self.in_time += 1;
        }
    }

    /// `offered` is the number of operations that were scheduled within the window.
    pub(crate) fn finish(self, offered: u64) -> Service {
        let length = self.window.length().max(1) as f64;
        let response = self.served.with_endless(offered.saturating_sub(self.served.count()));

        // Response times must rise from the first quarter to the third, and from the second to the
        // fourth. A single stall cannot cause both.
        let [first, second, third, last] = self.quarters.map(|mean| mean.sum / mean.count);
        let rise = (third - first).min(last - second);
        let backlog_grew = rise > RISE_MIN_NS.max(BACKLOG_SLOPE * length / 2.0);

        Service {
            deadlocks: None,
            releases: Some(self.releases),
            served: Some(self.in_window),
            in_time: self.in_time,
            response: response.percentiles(),
            backlog_grew,
            busy_workers: self.busy_ns / length,
            worker_utilisation: Some(self.busy_ns / length / f64::from(self.workers.max(1))),
            server_utilisation: self.server_busy_us.map(|us| cores(us, self.window.counted())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Nanos = 1_000_000;

    fn blank() -> Operation {
        let event =
            serde_json::from_str(r#"{"at":0,"op":0,"key":0,"kind":"finish","outcome":"ok"}"#)
                .unwrap();
        *crate::analysis::open_operation::OpenOperation::new(&event).own()
    }

    /// A one-second window with an SLO of 50 ms. Of `offered` operations 1,000 finish, with the
    /// outcome and latency that `end` returns.
    fn service(offered: u64, end: impl Fn(u64) -> (Outcome, Nanos)) -> Service {
        let window = Window::new(0, 1000 * MS);
        let mut tally = ServiceTally {
            window,
            slo: Some(50 * MS),
            lapse: false,
            server_busy_us: None,
            in_window: 0,
            workers: 1,
            open_load: true,
            in_time: 0,
            served: Latencies::new(),
            busy_ns: 0.0,
            releases: Releases::default(),
            quarters: Default::default(),
        };
        for number in 0..1000 {
            let (outcome, response) = end(number);
            let intended = number * MS;
            tally.count(&Operation { outcome, intended, finished: intended + response, ..blank() });
        }
        tally.finish(offered)
    }

    #[test]
    fn only_successes_and_business_rejections_are_served() {
        for outcome in Outcome::ALL {
            let served = matches!(outcome, Outcome::Granted | Outcome::Refused);
            assert_eq!(
                service(1000, |_| (outcome, MS)).in_time,
                u64::from(served) * 1000,
                "{outcome:?}"
            );
        }
        assert!(service(1100, |_| (Outcome::Granted, MS)).response.p99 > Some(1e8));
    }

    #[test]
    fn a_lock_that_ends_with_its_cancelled_operation_is_not_counted_as_lost() {
        let mut releases = Releases::default();
        for outcome in [Outcome::Granted, Outcome::Cancelled] {
            releases.count(&Operation { outcome, release: Some(Released::NotHeld), ..blank() });
        }
        assert_eq!(releases, Releases { reported: 1, not_held: 1 });
    }

    #[test]
    fn a_rising_latency_is_a_backlog_and_a_stall_is_not() {
        assert!(service(1000, |number| (Outcome::Granted, number * MS / 15)).backlog_grew);
        assert!(
            !service(1000, |number| (Outcome::Granted, if number > 800 { 200 * MS } else { MS }))
                .backlog_grew
        );
    }
}
