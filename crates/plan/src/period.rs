//! Describes the period and the load of a cell, from which its trials are staged.

use std::time::Duration;

use history::arrivals::traffic::Traffic;
use history::arrivals::work::Work;
use history::injection::property::Property;
use history::period::Cycle;
use history::period::cache::CacheCycle;
use history::period::conditions::Conditions;
use history::period::ticks::JobCycle;
use humantime::format_duration;
use results::run::scenario::choice::ChoiceTest;
use text::message::{Message, message};

use crate::load::Leg;
use crate::resolved::ResolvedCell;
use crate::{Cell, Load, Plan};

/// The time of a request that needs no lock, from which the rate of a closed loop is estimated.
const QUICK_REQUEST: Duration = Duration::from_millis(1);
/// An event follows a fault by this time, so that the fault is armed.
const ARMING: Duration = Duration::from_millis(100);
/// The most events that are aimed at faults.
const INCIDENTS_MAX: usize = 1_000;
/// The pause between the events of a trial whose faults have no fixed time.
const INCIDENT_PAUSE: Duration = Duration::from_millis(500);

impl Cell {
    /// The mean rate of an open-loop load in a window of `measure`, while requests arrive.
    pub fn mean_rate(&self, measure: Duration) -> f64 {
        if let Load::Constant { rate, .. } = self.load {
            return rate;
        }
        if let Some(traffic) = self.traffic() {
            return traffic.mean_rate().min(traffic.peak_rate());
        }

        let legs = self.load.legs(Duration::ZERO, measure);
        legs.iter().map(Leg::operations).sum::<f64>() / measure.as_secs_f64()
    }
}

impl ResolvedCell {
    /// What recurs in its workload. A choice sets the period of its tests with a held key itself.
    pub fn cycle(&self) -> Option<Cycle> {
        if self.choice_test().is_some_and(ChoiceTest::holds_key) {
            return None;
        }

        let has_logged_work = self.reading().is_some_and(|log| log.recording.summary.has_work);
        Some(match self.workload.cycle()? {
            Cycle::Cache(cache) if has_logged_work => {
                Cycle::Cache(CacheCycle { rebuild: Work::constant(self.holds().mean()), ..cache })
            }
            Cycle::Job(job) if self.workload.tries_once_by_default() => Cycle::Job(JobCycle {
                wait: self.lock.patience,
                nodes: self.clients.total(),
                ..job
            }),
            cycle => cycle,
        })
    }

    /// The share of the requests that each item gets, in its log if that has keys.
    pub fn shares(&self) -> Vec<f64> {
        let log = self.reading();
        self.workload
            .picker(self.clients.total(), 0)
            .shares_in(log.as_ref().map(|log| &log.recording.rows))
    }

    /// The conditions of a trial with these lengths, so far without an SLO and a seed.
    pub fn conditions(&self, warmup: Duration, measure: Duration) -> Conditions {
        let rate = match self.load {
            Load::Closed { think, .. } => {
                f64::from(self.clients.total()) / (think + QUICK_REQUEST).as_secs_f64()
            }
            _ => self.mean_rate(measure),
        };

        let traffic = self.traffic();
        let mut window = match &traffic {
            Some(replay @ Traffic::Replay(_)) => replay.span().min(measure).as_secs_f64(),
            _ => measure.as_secs_f64(),
        };
        let is_open_loop = self.load.arrivals().is_some();
        if let Some(count) = self.operations()
            && is_open_loop
            && self.faults.is_empty()
        {
            window = window.min(count as f64 / rate);
        }

        Conditions {
            rate,
            is_open_loop,
            shares: self.shares(),
            warmup: if traffic.is_some() { 0.0 } else { warmup.as_secs_f64() },
            window,
            slo: None,
            incidents: self.incidents(measure).iter().map(Duration::as_secs_f64).collect(),
            earlier: self.reading().and_then(|log| log.recording.earlier.clone()),
            seed: 0,
        }
    }

    fn operations(&self) -> Option<u64> {
        self.head.options.operations
    }

    /// When its faults, its spike or its crowd begin.
    fn incidents(&self, measure: Duration) -> Vec<Duration> {
        // Such faults wait for the first acquisition, and then need further ones.
        if !self.faults.is_empty() && self.operations().is_some() {
            let every = self.workload.work() + INCIDENT_PAUSE;
            let times = std::iter::successors(Some(ARMING), |at| at.checked_add(every));
            return times.take_while(|at| *at < measure).take(INCIDENTS_MAX).collect();
        }

        let peak = match (self.traffic(), &self.load) {
            (None | Some(Traffic::Crowd(_)), Load::Spike { at, .. }) => Some(*at),
            _ => None,
        };
        let faults = self.faults.iter().flat_map(|fault| fault.due(measure));
        let mut times: Vec<_> = faults.map(|at| at + ARMING).chain(peak).collect();
        times.sort_unstable();
        times.dedup();
        times.truncate(INCIDENTS_MAX);
        times
    }
}

/// The warning that a job outlasts its tick, or that the window is too short for the period of `cell`.
pub fn warning(plan: &Plan, cell: &ResolvedCell) -> Option<Message> {
    let window = plan.measure_of(cell);
    let needed = match (cell.cycle(), cell.application()) {
        (Some(Cycle::Job(job)), _) if job.usual_hold() >= job.every => {
            return Some(message!(
                "plan-hold-beyond-tick",
                hold = format_duration(job.usual_hold()),
                every = format_duration(job.every)
            ));
        }
        (Some(cycle), _) => {
            let mut trial = cell.conditions(plan.warmup, window);
            // A crash lasts for as long as the lease of its holder.
            if cell.faults.iter().any(|fault| fault.has(Property::KillsClient)) {
                trial.incidents.iter_mut().for_each(|at| *at += cell.lock.lease.as_secs_f64());
            }
            cycle.missing_window(&trial)?
        }
        // The clock of an application cannot be moved.
        (None, Some((_, http))) => http
            .terms
            .period()
            .filter(|period| *period > window.saturating_sub(cell.spare_time()))?,
        (None, None) => return None,
    };

    let workload = &cell.head.workload;
    Some(message!(
        "plan-window-too-short",
        window = format_duration(window),
        workload,
        needed = format_duration(needed)
    ))
}
