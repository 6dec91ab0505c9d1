//! Merges the trials of a cell into its entry in `run.json`.

use std::collections::{BTreeMap, BTreeSet};

use history::event::Outcome;
use history::injection::Injections;
use history::session_timeout::SessionTimeout;
use history::trial::SlowCommand;
use history::verdict::ViolationKind;
use history::wake_ups::WakeUps;
use text::message::{Message, message};
use text::order::Order;

use crate::check::checked_trial::CheckedTrial;
use crate::check::trial_result::TrialMetrics;
use crate::comparison::comparable;
use crate::metrics::account::Account;
use crate::metrics::availability::Availability;
use crate::metrics::impact::Impact;
use crate::metrics::latency::{LatencyKind, LatencySet, Tag};
use crate::metrics::periodic::Periodic;
use crate::metrics::{host_load, saturation};
use crate::run::cell::CellHead;
use crate::run::queries::censoring::{PER_TRIAL, ranked, with_unserved};
use crate::run::{
    Activity, CellResult, Fairness, HandOvers, LatencyByOutcome, NeighbourLatency, PerOutcome,
    Saturation, SerialCeiling, Spread, TimeSplit, wording,
};
use crate::stats::mean::mean;
use crate::summary::cell_cost::{cost, round_trips, saturating_sum, total};
use crate::summary::trial_costs::add_counts;
use crate::summary::{cell_verdict, limit, over_time, serving, steadiness};
use crate::workload::admission::Admission;
use crate::workload::business::Business;
use crate::workload::cache::Cache;
use crate::workload::sale::Sale;

/// The maximum number of slow commands kept per server and cell.
const SLOW_MAX: usize = 10;

/// Summarises the trials of a cell: sums the counts, merges the histograms, and reports rates with
/// their spread.
///
/// `counted` lists the violation kinds that decide the verdict, and `cores` is the number of cores
/// available to the agents, if known. All metrics are `None` if there are no trials or the cell is
/// not applicable.
pub fn cell_result(
    head: &CellHead,
    counted: &[ViolationKind],
    cores: Option<f64>,
    trials: &[CheckedTrial],
) -> CellResult {
    let mut summary = CellSummary::new(head, counted, cores);
    for trial in trials {
        summary.add(trial.clone());
    }
    summary.finish()
}

/// Builds the same result as [`cell_result`] from one trial at a time, without keeping their
/// histograms.
#[derive(Debug)]
pub struct CellSummary<'a> {
    head: &'a CellHead,
    counted: &'a [ViolationKind],
    cores: Option<f64>,
    trials: Vec<CheckedTrial>,
    replaced: Vec<CheckedTrial>,
    latencies: LatencySet,
    per_trial: BTreeMap<String, Vec<Option<f64>>>,
    /// The metrics in `per_trial` whose value is only a lower bound in some trial.
    per_trial_bounds: BTreeSet<String>,
}

impl<'a> CellSummary<'a> {
    /// Creates an empty summary.
    pub fn new(head: &'a CellHead, counted: &'a [ViolationKind], cores: Option<f64>) -> Self {
        Self {
            head,
            counted,
            cores,
            trials: Vec::new(),
            replaced: Vec::new(),
            latencies: LatencySet::default(),
            per_trial: comparable().map(|figure| (figure.name.to_owned(), Vec::new())).collect(),
            per_trial_bounds: BTreeSet::new(),
        }
    }

    /// Adds the next trial.
    pub fn add(&mut self, mut trial: CheckedTrial) {
        let latencies = std::mem::take(&mut trial.latencies);
        self.add_per_trial(&trial, &latencies);
        self.latencies.merge(&latencies);
        self.trials.push(trial);
    }

    /// Appends the metrics of `trial` to `per_trial`.
    fn add_per_trial(&mut self, trial: &CheckedTrial, latencies: &LatencySet) {
        // Most metrics are defined on a cell, so measure a cell that has only this trial.
        let alone = self.summary_of(std::slice::from_ref(trial), &[], latencies);
        let serving = serving::of_trial(&trial.result);
        for figure in comparable().filter(|it| !serving.iter().any(|(name, _)| *name == it.name)) {
            let value = figure.metric.measure(&alone);
            self.per_trial.entry(figure.name.to_owned()).or_default().push(value);
            if alone.lower_bounds.iter().flatten().any(|name| name == figure.name) {
                self.per_trial_bounds.insert(format!("{PER_TRIAL}{}", figure.name));
            }
        }

        let deadlocks = serving::deadlocks(self.head, &trial.result);
        let fenced_off = serving::fenced_off(self.head, &trial.result);
        let counts = serving::of_workload(self.head, &trial.result);
        let occasional = fenced_off.into_iter().chain(serving::sliced(&trial.result));
        for (name, value) in serving.into_iter().chain(deadlocks).chain(counts).chain(occasional) {
            let value = if self.head.applicable { value } else { None };
            self.per_trial.entry(name.to_owned()).or_default().push(value);
        }

        for request in self.head.request_names() {
            for (name, value) in serving::of_request(&request, &trial.result) {
                self.per_trial.entry(name).or_default().push(value);
            }
        }
    }

    /// Adds a trial that ended early with a violation, and that another trial replaces. Its
    /// violations and its effects on the data count; its timings and outcomes do not.
    pub fn add_replaced(&mut self, trial: CheckedTrial) {
        self.replaced.push(trial);
    }

    /// The result of the cell.
    pub fn finish(mut self) -> CellResult {
        // If no replacement ran, the trials that ended early are all there is to report.
        if self.trials.is_empty() {
            for trial in std::mem::take(&mut self.replaced) {
                self.add(trial);
            }
        }

        let mut cell = self.summary_of(&self.trials, &self.replaced, &self.latencies);
        if let Some(bounds) = &mut cell.lower_bounds {
            bounds.extend(self.per_trial_bounds);
        }
        cell.per_trial = self.per_trial;
        if cell.head.applicable {
            add_account(&mut cell, &self.trials);
        }

        let all = self.trials.iter().chain(&self.replaced);
        let activities = all.map(|trial| trial.result.figures.activity.as_ref());
        let outcomes = activities.map(|it| it.map_or(&[][..], |it| &it.by_fault));
        cell.set_fault_outcomes(&outcomes.collect::<Vec<_>>());
        cell
    }

    /// The result of the cell, except for `per_trial`.
    fn summary_of(
        &self,
        trials: &[CheckedTrial],
        replaced: &[CheckedTrial],
        latencies: &LatencySet,
    ) -> CellResult {
        let Self { head, counted, cores, .. } = *self;
        let mut cell = CellResult::empty(head.clone(), counted.to_vec());
        if !head.applicable || trials.is_empty() {
            return cell;
        }

        cell.trials = u32::try_from(trials.len()).unwrap_or(u32::MAX);
        cell.activity = activity(trials);
        cell.over_time = over_time::merge(trials).map(Box::new);
        let periods = trials.iter().filter_map(|trial| trial.result.figures.period.as_deref());
        cell.period = Periodic::merge(&periods.collect::<Vec<_>>()).map(Box::new);
        cell_verdict::merge_findings(&mut cell, trials, replaced);

        let metrics: Vec<&TrialMetrics> =
            trials.iter().map(|trial| &trial.result.figures).collect();
        add_outcomes(&mut cell, &metrics);
        add_costs(&mut cell, &metrics);
        add_diagnostics(&mut cell, &metrics);
        let all = trials.iter().chain(replaced).map(|trial| &trial.result.figures);
        add_effects(&mut cell, &all.collect::<Vec<_>>());

        let complete = trials.iter().filter(|trial| trial.result.partial.is_none());
        let complete: Vec<&TrialMetrics> = complete.map(|trial| &trial.result.figures).collect();
        add_rates(&mut cell, &complete);
        add_latencies(&mut cell, latencies);

        cell.host_cpu_percent = metrics.iter().filter_map(|f| f.host_cpu_percent).max();
        cell.cold_servers = metrics.iter().any(|f| f.cold_servers);
        cell.hosts = host_load::merge(metrics.iter().map(|f| &f.hosts));
        // The controller's cores do not limit remote agents.
        let cores = if cell.hosts.is_empty() { cores } else { None };
        cell.saturated = Some(saturated(&metrics, cores));

        annotate(&mut cell, trials, cores);
        cell.notes.extend(steadiness::within_trials(head, &complete));
        cell.notes.extend(steadiness::across_trials(head, &complete));
        cell.notes.extend(replaced.iter().filter_map(|CheckedTrial { result, .. }| {
            Some(message!(
                "note-trial-replaced",
                trial = result.trial,
                why = result.partial.as_ref()?
            ))
        }));
        cell
    }
}

/// The activity chart of the cell, which is that of its first trial.
fn activity(trials: &[CheckedTrial]) -> Option<Activity> {
    let mut all = trials.iter().map(|trial| trial.result.figures.activity.as_ref());
    let first = all.clone().next()??.clone();
    let sequential = all.all(|activity| activity.is_some_and(|it| it.sequential));
    Some(Activity { sequential, ..first })
}

/// Merges the time accounts of the complete `trials`, and names what limited `cell`.
fn add_account(cell: &mut CellResult, trials: &[CheckedTrial]) {
    let complete = trials.iter().filter(|trial| trial.result.partial.is_none());
    let accounts: Vec<_> =
        complete.filter_map(|trial| trial.result.figures.time_account.as_deref()).collect();
    let Some(account) = Account::merge(&accounts) else { return };

    cell.limited_by = limit::limited_by(cell, &account);
    cell.time_account = Some(Box::new(account));
}

/// Merges how the operations ended, and how the lock passed between the clients.
fn add_outcomes(cell: &mut CellResult, metrics: &[&TrialMetrics]) {
    let sum = |field: fn(&TrialMetrics) -> u64| saturating_sum(metrics.iter().map(|f| field(f)));
    let offered = sum(|f| f.offered);
    cell.outcomes = Some(PerOutcome::build(|outcome| {
        saturating_sum(metrics.iter().map(|f| *f.outcomes.get(outcome)))
    }));
    cell.goodput = match total(metrics, |f| f.good) {
        Some(good) if offered > 0 => {
            Some(cell.weighted().map_or(good as f64 / offered as f64, |it| it.good))
        }
        _ => None,
    };
    cell.series = metrics.iter().map(|f| f.series.clone()).collect();

    cell.hand_overs = Some(HandOvers {
        to_waiter: sum(|f| f.hand_overs.to_waiter),
        barged: sum(|f| f.hand_overs.barged),
        idle: sum(|f| f.hand_overs.idle),
        overlapped: sum(|f| f.hand_overs.overlapped),
    });
    cell.fairness = Some(Fairness {
        jain: metrics.iter().filter_map(|f| f.jain).min_by(f64::total_cmp),
        overtakes: Some(sum(|f| f.overtakes)),
        longest_wait_us: metrics
            .iter()
            .filter_map(|f| f.longest_wait_ns)
            .max()
            .map(|wait| wait as f64 / 1e3),
        starvation: metrics.iter().filter_map(|f| f.starvation).max_by_key(|it| it.starved),
    });
    let woken = WakeUps::sum(metrics.iter().map(|f| f.wake_ups));
    cell.wake_ups = woken.filter(|woken| *woken != WakeUps::default());
}

/// Computes what the acquisitions, and the waits for them, cost the servers and the clients.
fn add_costs(cell: &mut CellResult, metrics: &[&TrialMetrics]) {
    let has_database = cell.head.has_database();
    cell.cost = Some(cost(metrics));
    cell.round_trips_per_grant = round_trips(metrics, has_database);

    // The command count of a database includes the accesses to the protected resource.
    let commands = if has_database { None } else { total(metrics, |f| f.commands) };
    let waiting = total(metrics, |f| f.waiting_ns).filter(|ns| *ns > 0);
    cell.commands_per_waiting_second =
        commands.zip(waiting).map(|(commands, ns)| commands as f64 * 1e9 / ns as f64);
}

/// Merges what the clients and the servers reported about their state and their errors.
fn add_diagnostics(cell: &mut CellResult, metrics: &[&TrialMetrics]) {
    cell.session_timeout = metrics.iter().filter_map(|f| f.session_timeout).max();
    let failed = metrics.iter().filter_map(|f| f.neighbour_failed).reduce(u64::saturating_add);
    cell.neighbour_us =
        failed.map(|failed| NeighbourLatency { failed, ..NeighbourLatency::default() });

    // Keep the worst state of the driver: a failure, or else an incomplete warm-up.
    cell.driver = metrics
        .iter()
        .filter_map(|f| f.driver.clone())
        .max_by_key(|it| (it.failure.is_some(), it.warm == Some(false)));
    cell.leased = metrics.iter().find_map(|f| f.leased);

    for trial in metrics {
        add_counts(&mut cell.errors, &trial.errors);
        cell.request_errors.merge(&trial.request_errors);
    }
    cell.failed_releases =
        metrics.iter().filter_map(|f| f.failed_releases).reduce(u64::saturating_add);
    cell.slowlog = slowlog(metrics);
}

/// Sums what the trials did to the data, and the faults that they had.
fn add_effects(cell: &mut CellResult, metrics: &[&TrialMetrics]) {
    cell.sale = Sale::sum(metrics.iter().filter_map(|f| f.sale.as_ref()));
    cell.business = Business::sum(metrics.iter().map(|f| &f.business));
    cell.admission = Admission::sum(metrics.iter().filter_map(|f| f.admission.as_ref()));
    cell.injections = Injections::sum(metrics.iter().filter_map(|f| f.injections));
    cell.cache = Cache::sum(metrics.iter().filter_map(|f| f.cache.as_ref()));
    cell.violated_injections = total(metrics, |f| f.violated_injections);
    cell.impact = metrics.iter().filter_map(|f| f.impact).reduce(Impact::merge);
    let partial_outages = metrics.iter().filter_map(|f| f.partial_outage.as_ref());
    cell.partial_outage = partial_outages.max_by_key(|it| it.longest_us()).cloned();
}

/// Computes the time-based metrics from the `complete` trials, which ran for their whole window.
fn add_rates(cell: &mut CellResult, complete: &[&TrialMetrics]) {
    let seconds: f64 = complete.iter().map(|f| f.window_ns as f64 / 1e9).sum();
    let offered = saturating_sum(complete.iter().map(|f| f.offered));
    cell.throughput = Spread::of(complete.iter().map(|f| f.throughput).collect());
    cell.offered = (seconds > 0.0).then(|| offered as f64 / seconds);
    cell.time_split = time_split(complete);
    cell.ceiling = ceiling(complete);
    cell.availability = Availability::sum(complete.iter().filter_map(|f| f.availability));

    if let Some(sale) = &mut cell.sale {
        let complete = Sale::sum(complete.iter().filter_map(|f| f.sale.as_ref()));
        sale.orders_per_second = complete.and_then(|sale| sale.orders_per_second);
    }
}

/// Fills in the percentiles of each latency, and lists those that are only lower bounds.
fn add_latencies(cell: &mut CellResult, latencies: &LatencySet) {
    let mut bounds = Vec::new();
    let mut rank = |kind| ranked(latencies, kind, &mut bounds);
    let mut by_outcome = |kind| -> Option<LatencyByOutcome> {
        let points = |outcome| latencies.percentiles(Tag::new(kind, outcome));
        let any = Outcome::ALL.into_iter().any(|outcome| points(outcome).is_some());
        any.then(|| PerOutcome { granted: rank(kind), ..PerOutcome::build(points) })
    };

    cell.response_us = by_outcome(LatencyKind::Response);
    cell.wait_us = by_outcome(LatencyKind::Wait);
    cell.hold_us = by_outcome(LatencyKind::Hold);
    cell.release_us = by_outcome(LatencyKind::Release);

    cell.pacer_lag_us = latencies.percentiles(Tag::whole(LatencyKind::PacerLag));
    cell.queue_us = rank(LatencyKind::Queue);
    cell.recovery_us = latencies.percentiles(Tag::whole(LatencyKind::Recovery));
    cell.loss_notice_us = latencies.percentiles(Tag::whole(LatencyKind::LossNotice));
    cell.hand_over_us = rank(LatencyKind::HandOver);

    if let Some(neighbour) = &mut cell.neighbour_us {
        neighbour.loaded = latencies.percentiles(Tag::whole(LatencyKind::Neighbour));
        neighbour.quiet = latencies.percentiles(Tag::whole(LatencyKind::NeighbourQuiet));
    }
    if let Some(cache) = &mut cell.cache {
        cache.reader_wait_us = rank(LatencyKind::ReaderWait);
    }
    if let Some(reading) = &mut cell.business.reading {
        reading.reader_wait_us = rank(LatencyKind::ReaderWait);
        reading.writer_wait_us = rank(LatencyKind::WriterWait);
    }
    if let Some(reentry) = &mut cell.business.reentry {
        reentry.wait_us = latencies.percentiles(Tag::whole(LatencyKind::Again));
    }

    cell.lower_bounds = Some(bounds);
    cell.with_unserved_us = with_unserved(latencies, cell);
}

fn time_split(metrics: &[&TrialMetrics]) -> Option<TimeSplit> {
    let mean = |part: fn(&TimeSplit) -> f64| {
        mean(metrics.iter().filter_map(|f| f.time_split.as_ref().map(part)))
    };
    Some(TimeSplit {
        work: mean(|split| split.work)?,
        hand_over: mean(|split| split.hand_over)?,
        idle: mean(|split| split.idle)?,
    })
}

fn ceiling(metrics: &[&TrialMetrics]) -> Option<SerialCeiling> {
    let ceilings = || metrics.iter().filter_map(|f| f.ceiling);
    let per_second = mean(ceilings().map(|(limit, _)| limit))?;
    let achieved = mean(ceilings().map(|(_, achieved)| achieved))?;
    Some(SerialCeiling { per_second, achieved, efficiency: achieved / per_second })
}

fn saturated(metrics: &[&TrialMetrics], cores: Option<f64>) -> Saturation {
    let by_machine =
        |f: &TrialMetrics| saturation::machine(f.agent_cpu_us, f.window_ns, cores).is_some();
    let witness: Vec<bool> = metrics.iter().filter_map(|f| f.witness_saturated).collect();
    Saturation {
        generator: Some(metrics.iter().any(|f| !f.generator_saturated.is_empty() || by_machine(f))),
        witness: (!witness.is_empty()).then(|| witness.contains(&true)),
    }
}

/// Adds a note for each problem of a trial, and one about the session timeout.
fn annotate(cell: &mut CellResult, trials: &[CheckedTrial], cores: Option<f64>) {
    for CheckedTrial { result, .. } in trials {
        let metrics = &result.figures;
        let trial = result.trial;
        if let Some(partial) = &result.partial {
            cell.notes.push(message!("note-trial-partial", trial, why = partial));
        }
        if let Some(imbalance) = &result.imbalance {
            cell.notes.push(message!("note-internal-error", trial, why = imbalance));
        }

        let machine = saturation::machine(metrics.agent_cpu_us, metrics.window_ns, cores);
        for reason in metrics.generator_saturated.iter().chain(&machine) {
            cell.notes.push(message!("note-generator-saturated", trial, why = reason));
        }

        if metrics.scripts_reloaded > 0 {
            cell.notes.push(message!(
                "note-scripts-reloaded",
                trial,
                count = metrics.scripts_reloaded
            ));
        }
        if let Some(channel) = metrics.channels_left.first() {
            let count = metrics.channels_left.len();
            cell.notes.push(message!("note-channels-left", trial, count, channel));
        }
    }

    cell.notes.extend(cell.session_timeout.and_then(session_timeout_note));
}

/// A note if the servers granted a different session timeout than the clients requested.
fn session_timeout_note(timeout: SessionTimeout) -> Option<Message> {
    let SessionTimeout { granted_us, asked_us } = timeout;
    let [granted, asked] = [granted_us, asked_us].map(|us| wording::duration(us as f64));
    (granted_us != asked_us).then(|| message!("note-session-timeout", granted, asked))
}

/// The slowest commands of each server, over all trials.
fn slowlog(metrics: &[&TrialMetrics]) -> BTreeMap<String, Vec<SlowCommand>> {
    let mut slow: BTreeMap<String, Vec<SlowCommand>> = BTreeMap::new();
    for (server, commands) in metrics.iter().flat_map(|f| &f.slowlog) {
        slow.entry(server.clone()).or_default().extend(commands.iter().cloned());
    }
    for commands in slow.values_mut() {
        commands.order_by_key(|command| std::cmp::Reverse(command.micros));
        commands.truncate(SLOW_MAX);
    }
    slow
}

#[cfg(test)]
mod tests;
