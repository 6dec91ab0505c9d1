//! Computes the throughput, latency, fairness and cost metrics of one trial.

use crate::analysis::by_key::by_key;
use crate::analysis::checker::History;
use crate::analysis::wait::Wait;
use crate::analysis::window::{SECOND, Window};
use crate::check::fairness::{Shares, overtakes};
use crate::check::handoff::{KeyFlow, flow};
use crate::check::neighbour::NeighbourFacts;
use crate::check::recovery::measure_recovery;
use crate::check::series::Series;
use crate::check::trial_result::TrialMetrics;
use crate::history::aftermath::Aftermath;
use crate::history::event::{Nanos, Outcome, StepOutcome, flags};
use crate::history::injection::{Injections, notice, untold};
use crate::history::operation::Operation;
use crate::history::trial::TrialFacts;
use crate::history::verdict::Finding;
use crate::metrics::availability::Phases;
use crate::metrics::latency::{LatencyKind, LatencySet, Tag};
use crate::metrics::saturation;
use crate::run::{HandOvers, PerOutcome};
use crate::workload::admission::admission;
use crate::workload::business::Business;
use crate::workload::cache::{Cache, Reads, cache};
use crate::workload::reading::reading;
use crate::workload::reentry::Reentry;
use crate::workload::sale::{Crowd, Sale, sale};

#[doc(hidden)]
pub use self::MetricsCollector as Figures;
#[doc(hidden)]
pub use self::MetricsError as FiguresError;

/// The longest accepted measurement window, in seconds (31 days).
const WINDOW_MAX: u64 = 31 * 24 * 3_600;

/// The saved facts of a trial are invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum MetricsError {
    /// The measurement window is empty or longer than 31 days.
    #[error("the window of the trial lasts from {start} to {end}, expected up to a month")]
    Window {
        /// Start of the window, in nanoseconds.
        start: Nanos,
        /// End of the window, in nanoseconds.
        end: Nanos,
    },
}

/// Accumulates the metrics of a trial, one operation at a time.
pub struct MetricsCollector<'a> {
    facts: &'a TrialFacts,
    window: Window,
    /// The interval between the two samples of the server counters.
    seen: Window,
    outcomes: PerOutcome<u64>,
    outside: u64,
    grants: u64,
    carried_out: u64,
    locks: u64,
    locks_seen: u64,
    good: u64,
    finished: u64,
    turned_away: u64,
    untold: u64,
    failed_releases: u64,
    longest_wait: Option<Nanos>,
    shares: Shares,
    reads: Reads,
    latencies: LatencySet,
    neighbour: Option<&'a NeighbourFacts>,
    pub(super) series: Series,
    crowd: Crowd,
    phases: Option<Phases>,
    reentry: Option<Reentry>,
}

impl<'a> MetricsCollector<'a> {
    /// Creates an empty accumulator for a trial. Fails if its measurement window is invalid.
    pub fn new(facts: &'a TrialFacts) -> Result<Self, MetricsError> {
        let window = Window { start: facts.window_start, end: facts.window_end };
        if window.length() == 0 || window.length() / SECOND > WINDOW_MAX {
            return Err(MetricsError::Window { start: window.start, end: window.end });
        }
        let seen = facts.servers_seen.map_or(window, |(start, end)| Window { start, end });
        Ok(Self {
            facts,
            window,
            seen,
            outcomes: PerOutcome::default(),
            outside: 0,
            grants: 0,
            carried_out: 0,
            locks: 0,
            locks_seen: 0,
            good: 0,
            finished: 0,
            turned_away: 0,
            untold: 0,
            failed_releases: 0,
            longest_wait: None,
            shares: Shares::default(),
            reads: Reads::default(),
            latencies: LatencySet::default(),
            neighbour: None,
            series: Series::new(window, facts),
            crowd: Crowd::default(),
            phases: Phases::of(&facts.injections, window),
            reentry: None,
        })
    }

    /// Adds one operation.
    ///
    /// Acquisitions are assigned to the window by completion time, to measure what the lock
    /// achieved in it. Everything else is assigned by scheduled start, to measure the load offered
    /// in it.
    pub fn operation(&mut self, operation: &Operation) {
        self.finished += u64::from(operation.finished != 0);
        self.turned_away += u64::from(operation.flags & flags::STALE != 0);
        self.series.count(operation);
        self.untold += u64::from(untold(&self.facts.injections, operation));
        if operation.told_of_loss != 0 {
            let notice = notice(&self.facts.injections, operation);
            self.add(Tag::whole(LatencyKind::LossNotice), notice);
        }
        if operation.acquired == StepOutcome::Ok {
            self.locks += u64::from(self.window.holds(operation.acquire_return));
            self.locks_seen += u64::from(self.seen.holds(operation.acquire_return));
        }
        if granted(operation) && self.window.holds(operation.acquire_return) {
            self.grants += 1;
            self.carried_out += u64::from(operation.was_carried_out());
            self.shares.count(operation.op.worker());
            if let Some(phases) = &mut self.phases {
                phases.count(operation.acquire_return);
            }
        }
        if !self.window.holds(operation.intended) {
            self.outside += 1;
            return;
        }
        *self.outcomes.get_mut(operation.outcome) += 1;
        self.failed_releases += u64::from(operation.only_release_failed());
        if self.facts.open_load && operation.acquire_call != 0 {
            self.shares.asked(operation.op.worker());
        }
        self.crowd.count(operation);
        self.reads.count(operation);
        self.wait(operation);
        let again = Reentry::count(&mut self.reentry, operation);
        self.add(Tag::whole(LatencyKind::Again), again);
        self.record(operation);
    }

    fn wait(&mut self, operation: &Operation) {
        if let Some(wait) = between(operation.acquire_call, operation.counted_at()) {
            self.longest_wait = self.longest_wait.max(Some(wait));
        }
    }

    fn record(&mut self, operation: &Operation) {
        let outcome = operation.outcome;
        let cancelled = outcome == Outcome::Cancelled;
        // The phases that a cancelled operation completed count as ordinary samples.
        let of = |kind, completed: bool| match (cancelled, completed) {
            (true, true) => Tag::new(kind, Outcome::Granted),
            (true, false) => Tag::unfinished(kind),
            (false, _) => Tag::new(kind, outcome),
        };
        // Operations that never reached a worker are recorded with an out-of-range worker number.
        let taken = operation.op.worker() < self.facts.workers;
        let released = operation.flags & flags::RELEASE_FAILED == 0;
        if self.facts.open_load {
            self.add(
                of(LatencyKind::PacerLag, true),
                between(operation.intended, operation.released),
            );
            self.add(of(LatencyKind::Queue, taken), between(operation.released, operation.taken));
        }
        let answered = operation.acquired != StepOutcome::Info;
        if answered || cancelled {
            let wait = between(operation.acquire_call, operation.acquire_return);
            self.add(of(LatencyKind::Wait, answered), wait);
        }
        if operation.acquired == StepOutcome::Ok {
            let hold = between(operation.acquire_return, operation.release_call);
            self.add(of(LatencyKind::Hold, !released), hold);
            let release = between(operation.release_call, operation.release_return);
            self.add(of(LatencyKind::Release, released), release);
        }
        let end = if operation.release_return == 0 {
            operation.finished
        } else {
            operation.release_return
        };
        let response = between(operation.intended, end);
        self.add(of(LatencyKind::Response, false), response);
        let in_time = self.facts.slo_response_ns.zip(response).is_some_and(|(slo, at)| at <= slo);
        let done = operation.was_carried_out();
        // Cache hits count too, although they never take the lock.
        self.good += u64::from(in_time && done && operation.outcome == Outcome::Granted);
    }

    fn add(&mut self, tag: Tag, latency: Option<Nanos>) {
        if let Some(latency) = latency {
            self.latencies.record(tag, latency);
        }
    }

    /// Adds the latencies of the neighbour probe, an unrelated client of the lock server.
    pub fn neighbour(&mut self, facts: &'a NeighbourFacts) {
        self.neighbour = Some(facts);
        for (kind, samples) in [
            (LatencyKind::Neighbour, &facts.loaded_ns),
            (LatencyKind::NeighbourQuiet, &facts.quiet_ns),
        ] {
            for sample in samples {
                self.latencies.record(Tag::whole(kind), *sample);
            }
        }
    }

    /// Adds the violations of the counted kinds to the time series.
    pub fn findings(&mut self, findings: &[Finding]) {
        let counted = |finding: &&Finding| self.facts.counted.contains(&finding.kind);
        findings.iter().filter(counted).for_each(|finding| self.series.violations(finding));
    }

    /// The number of finished operations, including those outside the window.
    pub const fn finished(&self) -> u64 {
        self.finished
    }

    /// Returns the metrics and their latency histograms.
    pub fn finish(mut self, history: &History) -> (TrialMetrics, LatencySet) {
        let begun = self.outcomes.total();
        let (hand_overs, busiest) = self.handoffs(history);
        let per_instance = self.facts.workers_per_instance();
        let (injections, recoveries) =
            measure_recovery(&history.injections, history, per_instance, self.window.end);
        for recovery in recoveries {
            self.latencies.record(Tag::whole(LatencyKind::Recovery), recovery);
        }
        let mut figures = TrialMetrics {
            window_start_ns: self.window.start,
            window_ns: self.window.length(),
            outside: self.outside,
            outcomes: self.outcomes,
            grants: self.grants,
            failed_releases: Some(self.failed_releases),
            locks: Some(self.locks),
            locks_seen: Some(self.locks_seen),
            throughput: self.grants as f64 / self.window.seconds(),
            offered: self.facts.scheduled.unwrap_or(begun).max(begun),
            good: self.facts.slo_response_ns.map(|_| self.good),
            open_load: self.facts.open_load,
            jain: self.jain(history),
            host_cpu_percent: self.facts.host.cpu_percent,
            longest_wait_ns: self.longest_wait,
            hand_overs,
            time_split: busiest.as_ref().map(|flow| flow.time_split(self.window)),
            ceiling: busiest.as_ref().and_then(|flow| flow.ceiling(self.window)),
            sale: sale(&history.aftermath).map(|sale| Sale {
                orders_per_second: Some(self.carried_out as f64 / self.window.seconds()),
                retries: Some(self.crowd.retries),
                doubles: Some(self.crowd.doubles),
                refused_before_lock: Some(self.crowd.refused_before_lock),
                ..sale
            }),
            business: self.business(history),
            turned_away: self.turned_away,
            admission: admission(history),
            cache: self.cache(history),
            injections: injections.map(|known| Injections { untold: self.untold, ..known }),
            availability: self.phases.as_ref().map(Phases::finish),
            channels_left: channels_left(&history.aftermath),
            neighbour_failed: self.neighbour.map(|neighbour| neighbour.failed),
            ..TrialMetrics::default()
        };
        figures.overtakes = by_key(&history.holds, &history.waits)
            .map(|(holds, waits)| overtakes(holds, waits, self.window))
            .sum();
        figures.add_costs(self.facts);
        // Exclude the neighbour probe's commands from the cost of the lock.
        let probes = self.neighbour.map_or(0, |neighbour| neighbour.loaded_ns.len() as u64);
        let overlap = self
            .seen
            .end
            .min(self.window.end)
            .saturating_sub(self.seen.start.max(self.window.start));
        let probes =
            (u128::from(probes) * u128::from(overlap)).div_ceil(self.window.length().into());
        let probes = u64::try_from(probes).unwrap_or(u64::MAX);
        figures.commands = figures.commands.map(|commands| commands.saturating_sub(probes));
        let lag = self.latencies.percentiles(Tag::whole(LatencyKind::PacerLag));
        figures.generator_saturated =
            saturation::generator(self.facts, self.window, begun, lag.as_ref());
        figures.witness_saturated = saturation::witness(self.facts, self.window);
        figures.latencies = self
            .latencies
            .iter()
            .map(|(tag, latencies)| (tag.to_string(), latencies.percentiles()))
            .collect();
        (figures.series, figures.activity) = self.series.finish();
        (figures, self.latencies)
    }

    /// Fairness among the workers that had work. If no client ever waited, the lock treated all alike.
    fn jain(&self, history: &History) -> Option<f64> {
        if !self.facts.open_load {
            return self.shares.jain(self.facts.workers);
        }
        let jain = self.shares.jain(0)?;
        let unopposed = history.waits.is_empty() && !history.is_contended();
        Some(if unopposed { 1.0 } else { jain })
    }

    /// Returns the handoff counts over all keys, and the statistics of the key with the most
    /// acquisitions. Those of other keys are dropped, because there may be a million keys.
    fn handoffs(&mut self, history: &History) -> (HandOvers, Option<KeyFlow>) {
        let mut sum = HandOvers::default();
        let mut busiest: Option<KeyFlow> = None;
        for (holds, waits) in by_key(&history.holds, &history.waits) {
            let mut flow = flow(holds, waits, self.window, history.clocks.widest);
            sum.to_waiter += flow.counts.to_waiter;
            sum.barged += flow.counts.barged;
            sum.idle += flow.counts.idle;
            sum.overlapped += flow.counts.overlapped;
            if let Some(latencies) = flow.latencies.take() {
                self.latencies.add(Tag::whole(LatencyKind::HandOver), &latencies);
            }
            let most = busiest.as_ref().map_or(1, |busiest| busiest.grants);
            if flow.grants >= most {
                busiest = Some(flow);
            }
        }
        (sum, busiest)
    }

    fn business(&mut self, history: &History) -> Business {
        let found = reading(history, self.window);
        let (reading, waits) = found.map_or_else(Default::default, |(r, waits)| (Some(r), waits));
        for (kind, waits) in
            [(LatencyKind::ReaderWait, waits.readers), (LatencyKind::WriterWait, waits.writers)]
        {
            for wait in waits {
                self.latencies.record(Tag::whole(kind), wait);
            }
        }
        if reading.is_some() || history.aftermath.cache.is_some() {
            let cancelled =
                |wait: &&Wait| self.window.holds(wait.from) && history.was_cancelled(wait);
            for wait in history.waits.iter().filter(cancelled) {
                let writes = reading.is_some() && wait.flags & flags::READER == 0;
                let kind = if writes { LatencyKind::WriterWait } else { LatencyKind::ReaderWait };
                self.latencies.record(Tag::unfinished(kind), wait.to - wait.from);
            }
        }
        Business { reading, reentry: self.reentry, ..Business::of(history) }
    }

    fn cache(&mut self, history: &History) -> Option<Cache> {
        let (cache, waits) = cache(history, self.reads, self.window)?;
        for wait in waits {
            self.latencies.record(Tag::whole(LatencyKind::ReaderWait), wait);
        }
        Some(cache)
    }
}

fn channels_left(aftermath: &Aftermath) -> Vec<String> {
    let left = aftermath.leftovers.iter().flatten();
    left.filter_map(|left| left.as_channel().map(str::to_owned)).collect()
}

pub(super) fn granted(operation: &Operation) -> bool {
    operation.acquired == StepOutcome::Ok && operation.outcome == Outcome::Granted
}

/// The elapsed time, or `None` if either event did not happen (timestamp 0). The timestamps of one
/// thread are monotonic.
fn between(from: Nanos, to: Nanos) -> Option<Nanos> {
    if from == 0 || to == 0 { None } else { Some(to.saturating_sub(from)) }
}

#[cfg(test)]
mod tests;
