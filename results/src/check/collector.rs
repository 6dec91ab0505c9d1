//! Computes the throughput, latency, fairness and cost metrics of one trial.

mod steps;

use std::collections::BTreeMap;

use history::event::{Nanos, Outcome, StepOutcome, flags};
use history::injection::{Injections, is_unnoticed_loss, loss_notice_delay};
use history::operation::Operation;
use history::paging::parallel;
use history::trial::TrialFacts;
use history::verdict::Finding;

use self::steps::Step;
use crate::analysis::by_key::by_key;
use crate::analysis::checker::History;
use crate::analysis::open_operation::spent::Spent;
use crate::analysis::wait::Wait;
use crate::analysis::window::{SECOND, Window};
use crate::check::fairness::{WorkerShares, overtakes, starvation};
use crate::check::handoff::{BusiestKey, KeyHandoffs, busiest, unfinished};
use crate::check::neighbour::NeighbourFacts;
use crate::check::over_time::stalls::{self, FoundStalls};
use crate::check::recovery::measure_recovery;
use crate::check::series::Series;
use crate::check::trial_result::TrialMetrics;
use crate::metrics::availability::Phases;
use crate::metrics::latency::{LatencyKind, LatencySet, Tag};
use crate::metrics::saturation;
use crate::run::{HandOvers, PerOutcome};
use crate::workload::admission::admission;
use crate::workload::business::Business;
use crate::workload::cache::{Cache, Reads, cache};
use crate::workload::reading::reading;
use crate::workload::reentry::Reentry;
use crate::workload::sale::{BuyerCounts, Sale, sale};

/// The longest accepted measurement window, in seconds (31 days).
const WINDOW_MAX: u64 = 31 * 24 * 3_600;

/// The saved facts of a trial are invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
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

/// What a [`MetricsCollector`] computed.
pub(super) struct Collected {
    pub(super) metrics: TrialMetrics,
    pub(super) latencies: LatencySet,
    pub(super) busiest_key: Option<BusiestKey>,
    pub(super) stalls: FoundStalls,
}

/// Accumulates the metrics of a trial, one operation at a time.
pub struct MetricsCollector<'a> {
    facts: &'a TrialFacts,
    window: Window<'a>,
    /// The interval between the two samples of the server counters.
    sampled: Window<'a>,
    outcomes: PerOutcome<u64>,
    /// Operations scheduled before or after the window.
    outside_window: u64,
    /// Acquisitions within the window, excluding requests that the workload then rejected.
    grants: u64,
    /// The acquisitions in `grants` whose work under the lock was completed.
    completed: u64,
    /// All acquisitions within the window.
    locks: u64,
    /// All acquisitions within `sampled`.
    locks_between_samples: u64,
    /// Operations of the window that succeeded and completed their work within the SLO.
    within_slo: u64,
    finished: u64,
    /// Operations whose access the resource rejected for a stale fencing token.
    fenced_out: u64,
    /// Holders that learned only from their release that a fault had cost them the lock.
    unnoticed_losses: u64,
    failed_releases: u64,
    longest_wait: Option<Nanos>,
    /// The longest part of each latency that an earlier operation spent within the window.
    overhangs: BTreeMap<LatencyKind, Nanos>,
    shares: WorkerShares,
    reads: Reads,
    latencies: LatencySet,
    neighbour: Option<&'a NeighbourFacts>,
    pub(super) series: Series<'a>,
    buyers: BuyerCounts,
    phases: Option<Phases>,
    reentry: Option<Reentry>,
}

impl<'a> MetricsCollector<'a> {
    /// Creates an empty accumulator for a trial. Fails if its measurement window is invalid.
    pub fn new(facts: &'a TrialFacts) -> Result<Self, MetricsError> {
        Self::within(facts, Window::new(facts.window_start, facts.window_end))
    }

    /// Like [`Self::new`], for a `window` that may have gaps.
    pub(super) fn within(facts: &'a TrialFacts, window: Window<'a>) -> Result<Self, MetricsError> {
        if window.length() == 0 || window.length() / SECOND > WINDOW_MAX {
            return Err(MetricsError::Window { start: window.start, end: window.end });
        }

        let sampled = facts.servers_seen.map_or(window, |(start, end)| Window::new(start, end));
        Ok(Self {
            facts,
            window,
            sampled,
            outcomes: PerOutcome::default(),
            outside_window: 0,
            grants: 0,
            completed: 0,
            locks: 0,
            locks_between_samples: 0,
            within_slo: 0,
            finished: 0,
            fenced_out: 0,
            unnoticed_losses: 0,
            failed_releases: 0,
            longest_wait: None,
            overhangs: BTreeMap::new(),
            shares: WorkerShares::default(),
            reads: Reads::default(),
            latencies: LatencySet::default(),
            neighbour: None,
            series: Series::new(window, facts),
            buyers: BuyerCounts::default(),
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
        self.count(operation, Spent::default());
    }

    /// Like [`Self::operation`], with the durations that its events reported.
    #[inline]
    pub(crate) fn count(&mut self, operation: &Operation, spent: Spent) {
        self.count_in_trial(operation);
        self.count_acquisition(operation);
        if self.window.counts(operation.intended, operation.last_seen(), self.facts.open_load) {
            self.count_offered(operation, spent);
        } else {
            self.outside_window += 1;
            self.note_overhang(operation, spent);
        }
    }

    /// Updates the time series and the counts that cover the whole trial.
    fn count_in_trial(&mut self, operation: &Operation) {
        if operation.finished != 0 {
            self.finished += 1;
        }
        if operation.flags & flags::STALE != 0 {
            self.fenced_out += 1;
        }
        self.series.count(operation);

        if is_unnoticed_loss(&self.facts.injections, operation) {
            self.unnoticed_losses += 1;
        }
        if operation.told_of_loss != 0 {
            let notice = loss_notice_delay(&self.facts.injections, operation);
            self.add(Tag::whole(LatencyKind::LossNotice), notice);
        }
    }

    /// Counts the acquisition of `operation`, if it has one, by the time when acquire returned.
    fn count_acquisition(&mut self, operation: &Operation) {
        if operation.acquired != StepOutcome::Ok {
            return;
        }
        if self.sampled.holds(operation.acquire_return) {
            self.locks_between_samples += 1;
        }
        if !self.window.holds(operation.acquire_return) {
            return;
        }

        self.locks += 1;
        if granted(operation) {
            self.grants += 1;
            if operation.completed_work() {
                self.completed += 1;
            }
            self.shares.count(operation.op.worker());
            if let Some(phases) = &mut self.phases {
                phases.count(operation.acquire_return);
            }
        }
    }

    /// Counts an operation that belongs to the window.
    fn count_offered(&mut self, operation: &Operation, spent: Spent) {
        *self.outcomes.get_mut(operation.outcome) += 1;
        if operation.only_release_failed() {
            self.failed_releases += 1;
        }
        if self.facts.open_load && operation.acquire_call != 0 {
            self.shares.asked(operation.op.worker());
        }
        self.buyers.count(operation);
        self.reads.count(operation);

        if let Some(wait) = between(operation.acquire_call, operation.counted_at()) {
            self.longest_wait = self.longest_wait.max(Some(wait));
        }
        let again = Reentry::count(&mut self.reentry, operation);
        self.add(Tag::whole(LatencyKind::Again), again);
        self.record_latencies(operation, spent);
    }

    /// Records the latency of each step of `operation`, and counts it if it met the SLO.
    fn record_latencies(&mut self, operation: &Operation, spent: Spent) {
        // Cache hits count too, although they never take the lock.
        let has_succeeded = operation.completed_work() && operation.outcome == Outcome::Granted;
        let slo = self.facts.slo_response_ns;

        // A wait through the whole window may have ended only because the load did.
        let Operation { intended, acquire_call, acquire_return, .. } = *operation;
        let outlasts_load = !self.window.holds(intended)
            && !self.window.holds(acquire_return)
            && self.window.share(acquire_call, acquire_return) > 0
            && operation.outcome == Outcome::Granted;

        steps::each(operation, spent, self.facts, |step| {
            let kind = step.tag.kind;
            let is_cut = outlasts_load && matches!(kind, LatencyKind::Wait | LatencyKind::Response);
            self.latencies
                .record(if is_cut { Tag::unfinished(kind) } else { step.tag }, step.length());
            if has_succeeded && kind == LatencyKind::Response && Some(step.length()) <= slo {
                self.within_slo += 1;
            }
        });
    }

    /// Notes the time that an earlier `operation` spent within the window. That is no sample, but the
    /// longest latency is at least as long, and is unknown if the operation never ended.
    fn note_overhang(&mut self, operation: &Operation, spent: Spent) {
        let window = self.window;
        if operation.outcome == Outcome::Refused
            || !window.is_overhung_by(operation.intended, operation.last_seen())
        {
            return;
        }

        steps::each(operation, spent, self.facts, |Step { tag, from, to }| {
            let length = window.share(from, to);
            if tag.kind == LatencyKind::Wait && length > 0 {
                self.longest_wait = self.longest_wait.max(Some(length));
            }
            if tag == Tag::unfinished(tag.kind) && length > 0 {
                self.latencies.record(tag, length);
            } else {
                let longest = self.overhangs.entry(tag.kind).or_default();
                *longest = length.max(*longest);
            }
        });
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

    /// Adds the violations that count towards the verdict to the time series.
    pub fn findings(&mut self, findings: &[Finding]) {
        let counted = |finding: &&Finding| self.facts.counted.contains(&finding.kind);
        findings.iter().filter(counted).for_each(|finding| self.series.violations(finding));
    }

    /// The number of finished operations, including those outside the window.
    pub const fn finished(&self) -> u64 {
        self.finished
    }

    /// Returns the metrics and their latency histograms.
    pub fn finish(self, history: &History) -> (TrialMetrics, LatencySet) {
        let Collected { metrics, latencies, .. } = self.collect(history);
        (metrics, latencies)
    }

    /// Like [`Self::finish`], but also returns the busiest key.
    pub(super) fn collect(mut self, history: &History) -> Collected {
        let begun = self.outcomes.total();
        for (kind, length) in &self.overhangs {
            self.latencies.raise_max(Tag::new(*kind, Outcome::Granted), *length);
        }

        let keys = by_key(history.holds(), history.waits());
        let window = self.window;
        let overtakes = || keys.map(|(holds, waits)| overtakes(holds, waits, window)).sum();
        let (overtakes, (hand_overs, busiest)) =
            parallel::join(overtakes, || self.handoffs(history));
        let busiest_key = busiest.as_ref().map(|flow| BusiestKey::of(flow, window));
        let stalls = stalls::find(history, window, &self.latencies);
        let injections = self.injections(history, &stalls);

        let mut metrics = TrialMetrics {
            window_start_ns: self.window.start,
            window_ns: self.window.length(),
            outside: self.outside_window,
            outcomes: self.outcomes,
            grants: self.grants,
            failed_releases: Some(self.failed_releases),
            locks: Some(self.locks),
            locks_seen: Some(self.locks_between_samples),
            throughput: self.grants as f64 / self.window.seconds(),
            offered: self.facts.scheduled.unwrap_or(begun).max(begun),
            good: self.facts.slo_response_ns.map(|_| self.within_slo),
            open_load: self.facts.open_load,
            jain: self.jain(history),
            starvation: if self.series.lapse {
                None
            } else {
                starvation(history, self.facts, window)
            },
            host_cpu_percent: self.facts.host.cpu_percent,
            cold_servers: self.facts.host.cold_servers,
            longest_wait_ns: self.longest_wait,
            hand_overs,
            overtakes,
            time_split: busiest_key.map(|key| key.split),
            ceiling: busiest.as_ref().and_then(|flow| flow.ceiling(self.window)),
            sale: self.sale(history),
            business: self.business(history),
            turned_away: self.fenced_out,
            admission: admission(history),
            cache: self.cache(history),
            injections,
            availability: self.phases.as_ref().map(Phases::finish),
            channels_left: history.aftermath.channels_left(),
            neighbour_failed: self.neighbour.map(|neighbour| neighbour.failed),
            ..TrialMetrics::default()
        };

        // Exclude the neighbour probe's commands from the cost of the lock.
        metrics.add_costs(self.facts);
        let probes = self.neighbour_commands();
        metrics.commands = metrics.commands.map(|commands| commands.saturating_sub(probes));

        let lag = self.latencies.percentiles(Tag::whole(LatencyKind::PacerLag));
        metrics.generator_saturated =
            saturation::generator(self.facts, self.window, begun, lag.as_ref());
        metrics.witness_saturated = saturation::witness(self.facts, self.window);

        // The histograms are complete only here, because the steps above add samples to them.
        metrics.latencies = self
            .latencies
            .iter()
            .map(|(tag, latencies)| (tag.to_string(), latencies.percentiles()))
            .collect();
        (metrics.series, metrics.activity) = self.series.finish();

        Collected { metrics, latencies: self.latencies, busiest_key, stalls }
    }

    /// Returns the counts of the fault injections, and records their recovery times.
    fn injections(&mut self, history: &History, stalls: &FoundStalls) -> Option<Injections> {
        let per_instance = self.facts.workers_per_instance();
        let (injections, recoveries) =
            measure_recovery(&history.injections, history, stalls, per_instance, self.window.end);
        for recovery in recoveries {
            self.latencies.record(Tag::whole(LatencyKind::Recovery), recovery);
        }
        Some(Injections { untold: self.unnoticed_losses, ..injections? })
    }

    /// The results of a sale: those from the final state, and those counted from the operations.
    fn sale(&self, history: &History) -> Option<Sale> {
        let from_resource = sale(history, self.window)?;
        Some(Sale {
            orders_per_second: Some(self.completed as f64 / self.window.seconds()),
            retries: Some(self.buyers.retries),
            doubles: Some(self.buyers.doubles),
            refused_before_lock: Some(self.buyers.refused_before_lock),
            ..from_resource
        })
    }

    /// Estimates how many commands of the neighbour probe the server counters include, from the
    /// share of the window that the counters cover.
    fn neighbour_commands(&self) -> u64 {
        let probes = self.neighbour.map_or(0, |neighbour| neighbour.loaded_ns.len() as u64);
        let overlap = self.window.share(self.sampled.start, self.sampled.end);
        let counted =
            (u128::from(probes) * u128::from(overlap)).div_ceil(self.window.length().into());
        u64::try_from(counted).unwrap_or(u64::MAX)
    }

    /// Jain's fairness index. Under open-loop load it covers only the workers that called acquire,
    /// and is 1 if no client ever waited, because any imbalance is then not caused by the lock.
    fn jain(&self, history: &History) -> Option<f64> {
        if !self.facts.open_load {
            return self.shares.jain(self.facts.workers);
        }
        let jain = self.shares.jain(0)?;
        let unopposed = history.waits().is_empty() && !history.is_contended();
        Some(if unopposed { 1.0 } else { jain })
    }

    /// Returns the counts of lock handoffs over all keys, and the statistics of the key with the
    /// most acquisitions.
    fn handoffs(&mut self, history: &History) -> (HandOvers, Option<KeyHandoffs>) {
        for length in unfinished(history, self.window) {
            self.latencies.record(Tag::unfinished(LatencyKind::HandOver), length);
        }

        let mut sum = HandOvers::default();
        let busiest = busiest(history, self.window, |flow| {
            sum.to_waiter += flow.counts.to_waiter;
            sum.barged += flow.counts.barged;
            sum.idle += flow.counts.idle;
            sum.overlapped += flow.counts.overlapped;
            if let Some(latencies) = &flow.latencies {
                self.latencies.add(Tag::whole(LatencyKind::HandOver), latencies);
            }
        });
        (sum, busiest)
    }

    /// Returns the workload-specific results, and records the wait times of readers and writers.
    fn business(&mut self, history: &History) -> Business {
        let (reading, waits) = reading(history, self.window).unzip();
        let waits = waits.unwrap_or_default();
        for (kind, waits) in
            [(LatencyKind::ReaderWait, waits.readers), (LatencyKind::WriterWait, waits.writers)]
        {
            for wait in &*waits {
                self.latencies.record(Tag::whole(kind), *wait);
            }
        }

        // A wait that the end of the trial cancelled is a lower bound.
        if reading.is_some() || history.aftermath.cache.is_some() {
            let cancelled =
                |wait: &&Wait| self.window.holds(wait.from) && history.was_cancelled(wait);
            for wait in history.waits().iter().filter(cancelled) {
                let writes = reading.is_some() && wait.flags & flags::READER == 0;
                let kind = if writes { LatencyKind::WriterWait } else { LatencyKind::ReaderWait };
                self.latencies.record(Tag::unfinished(kind), wait.to - wait.from);
            }
        }
        Business { reading, reentry: self.reentry, ..Business::of(history) }
    }

    /// Returns the cache results, and records the wait times of readers.
    fn cache(&mut self, history: &History) -> Option<Cache> {
        let (cache, waits) = cache(history, self.reads, self.window)?;
        for wait in &*waits {
            self.latencies.record(Tag::whole(LatencyKind::ReaderWait), *wait);
        }
        Some(cache)
    }
}

/// Whether `operation` acquired its lock and then succeeded.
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
