//! How an open-loop trial met its SLO, over all offered operations.

use serde::{Deserialize, Serialize};

use crate::analysis::window::Window;
use crate::history::event::{Nanos, Outcome};
use crate::history::operation::Operation;
use crate::history::trial::TrialFacts;
use crate::metrics::latency::Latencies;
use crate::stats::percentiles::Percentiles;

/// A backlog grows if latency rises by more than this share of the time that passes.
const BACKLOG_SLOPE: f64 = 0.02;
/// A smaller rise may be scheduling jitter.
const RISE_MIN_NS: f64 = 25e6;

/// A request is served if it succeeded or the workload rejected it.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Service {
    /// Operations served within the SLO.
    pub(crate) in_time: u64,
    /// Response times; an operation that was not served ranks last.
    pub(crate) response: Percentiles,
    /// Whether latency kept rising.
    pub(crate) backlog_grew: bool,
    /// The mean number of workers in an operation.
    pub(crate) busy_workers: f64,
}

pub(crate) struct ServiceTally {
    window: Window,
    slo: Nanos,
    workers: u32,
    in_time: u64,
    served: Latencies,
    busy_ns: f64,
    /// The sum and count of response times in each quarter of the window.
    quarters: [(f64, f64); 4],
}

impl ServiceTally {
    /// `None` without an SLO or a schedule.
    pub(crate) fn new(facts: &TrialFacts) -> Option<Self> {
        let slo = facts.slo_response_ns.filter(|_| facts.open_load)?;
        let window = Window { start: facts.window_start, end: facts.window_end };
        Some(Self {
            window,
            slo,
            workers: facts.workers,
            in_time: 0,
            served: Latencies::new(),
            busy_ns: 0.0,
            quarters: Default::default(),
        })
    }

    pub(crate) fn count(&mut self, operation: &Operation) {
        if !self.window.holds(operation.intended) {
            return;
        }
        let response = operation.finished.saturating_sub(operation.intended);
        let quarter = (operation.intended - self.window.start) / self.window.length().div_ceil(4);
        let (sum, count) = &mut self.quarters[usize::try_from(quarter).unwrap_or_default()];
        (*sum, *count) = (*sum + response as f64, *count + 1.0);
        if operation.op.worker() < self.workers {
            self.busy_ns +=
                operation.finished.saturating_sub(operation.taken.max(operation.intended)) as f64;
        }
        let answered = operation.outcome == Outcome::Refused
            || operation.outcome == Outcome::Granted && operation.was_carried_out();
        if answered && !operation.only_release_failed() {
            self.served.record(response);
            self.in_time += u64::from(response <= self.slo);
        }
    }

    pub(crate) fn finish(self, offered: u64) -> Service {
        let [first, second, third, last] = self.quarters.map(|(sum, count)| sum / count);
        let length = self.window.length().max(1) as f64;
        Service {
            in_time: self.in_time,
            response: self
                .served
                .with_endless(offered.saturating_sub(self.served.count()))
                .percentiles(),
            // Both overlapping halves must rise, which a single stall does not cause.
            backlog_grew: (third - first).min(last - second)
                > RISE_MIN_NS.max(BACKLOG_SLOPE * length / 2.0),
            busy_workers: self.busy_ns / length,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Nanos = 1_000_000;

    /// A window of one second with an SLO of 50 ms, in which 1,000 of `offered` operations end as `end` says.
    fn service(offered: u64, end: impl Fn(u64) -> (Outcome, Nanos)) -> Service {
        let window = Window { start: 0, end: 1000 * MS };
        let mut tally = ServiceTally {
            window,
            slo: 50 * MS,
            workers: 1,
            in_time: 0,
            served: Latencies::new(),
            busy_ns: 0.0,
            quarters: Default::default(),
        };
        let event =
            serde_json::from_str(r#"{"at":0,"op":0,"key":0,"kind":"finish","outcome":"ok"}"#)
                .unwrap();
        let blank = *crate::analysis::open_operation::OpenOperation::new(&event).own();
        for number in 0..1000 {
            let ((outcome, response), intended) = (end(number), number * MS);
            tally.count(&Operation { outcome, intended, finished: intended + response, ..blank });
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
    fn a_rising_latency_is_a_backlog_and_a_stall_is_not() {
        assert!(service(1000, |number| (Outcome::Granted, number * MS / 15)).backlog_grew);
        assert!(
            !service(1000, |number| (Outcome::Granted, if number > 800 { 200 * MS } else { MS }))
                .backlog_grew
        );
    }
}
