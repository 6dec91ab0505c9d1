//! The CPU use within the window of a trial, or within a part of it.
//!
//! The whole window has counters that were read at its edges. A part has the samples of each second
//! instead, and falls back on the whole window if those are missing.

use history::event::Nanos;
use history::instruments::samples::{Detail, Owner, Quantity, SampleSeries};
use history::trial::AgentFacts;

use crate::analysis::window::{SECOND, Window};
use crate::check::account::measured::Measured;
use crate::metrics::account::evidence::CpuWait;
use crate::metrics::saturation::cores;
use crate::stats::mean::mean;

/// The CPU use of `trial` within `window`.
pub(super) struct Cpu<'a> {
    pub(super) trial: &'a Measured<'a>,
    pub(super) window: Window<'a>,
}

impl Cpu<'_> {
    pub(super) fn is_whole(&self) -> bool {
        self.window == self.trial.window
    }

    /// The cores that `cpu_us` between the two samples of the counters amount to.
    pub(super) fn between_counters(&self, cpu_us: u64) -> f64 {
        let whole = self.trial.window;
        match self.trial.facts.servers_seen {
            Some((from, to)) if from < to && !whole.is_sliced() => cores(cpu_us, to - from),
            _ => cores(cpu_us, whole.counted()),
        }
    }

    /// The cores of the busiest node of the backends with these `names`. Its counters rose by
    /// `whole_us`.
    pub(super) fn busiest_server(&self, names: &[&str], whole_us: Option<u64>) -> Option<f64> {
        let is_named = |it: &SampleSeries| it.owner == Owner::Server && names.contains(&&*it.name);
        let sampled = self.sampled_cores(is_named).reduce(f64::max);
        sampled.or(whole_us.map(|cpu_us| self.between_counters(cpu_us)))
    }

    /// The cores of the busiest instance of an application.
    pub(super) fn application(&self) -> Option<f64> {
        let whole_us = self.trial.instruments.application_cpu_us.iter().max()?;
        let sampled = self.sampled_cores(|it| it.owner == Owner::Application).reduce(f64::max);
        sampled.or(Some(self.between_counters(*whole_us)))
    }

    /// The utilisation of the busiest agent, per instance. Each instance has one thread and one
    /// history.
    pub(super) fn generator(&self) -> Option<f64> {
        let agents = self.trial.facts.agents.iter();
        let threads = |agent: &AgentFacts| agent.histories.len().max(1) as f64;
        agents.filter_map(|agent| Some(self.agent(agent)? / threads(agent))).reduce(f64::max)
    }

    pub(super) fn host(&self) -> Option<f64> {
        // A sample covers the second before it.
        let series = self.series(Quantity::CpuPercent).flat_map(|series| &series.samples);
        let within = series.filter(|(at, _)| self.window.holds(at.saturating_sub(SECOND / 2)));
        let whole = self.trial.metrics.host_cpu_percent.map(|percent| percent as f64);
        mean(within.map(|(_, percent)| *percent as f64)).or(whole).map(|percent| percent / 100.0)
    }

    /// How long the threads of the run waited for a CPU; `None` without two samples of that.
    pub(super) fn wait(&self) -> Option<CpuWait> {
        let waiting = |detail: Detail| {
            let series = self.trial.samples.details.iter().find(|it| it.quantity == detail)?;
            let whole = self.trial.window;
            let between = |window: Window<'_>| {
                let ((from, before_us), (to, after_us)) = around(&series.samples, window)?;
                Some(cores(after_us.saturating_sub(before_us), whole.share(from, to)))
            };
            between(self.window).or_else(|| between(whole))
        };
        Some(CpuWait {
            threads: waiting(Detail::CpuWait)?,
            longest: waiting(Detail::LongestCpuWait)?,
        })
    }

    /// The cores of the load generator, the drivers, the applications and the managed servers.
    pub(super) fn own_cores(&self) -> f64 {
        let Measured { facts, instruments, .. } = *self.trial;
        let agents: f64 = facts.agents.iter().filter_map(|agent| self.agent(agent)).sum();

        let is_external = |name: &str| instruments.servers.get(name).is_some_and(|it| it.external);
        let sampled = self.sampled_cores(|it| !is_external(&it.name)).reduce(|sum, it| sum + it);

        let servers = facts.servers.values().filter_map(|it| it.cpu_us);
        let applications = instruments.application_cpu_us.iter().copied();
        let whole_us = servers.chain(applications).chain(facts.driver_cpu_us);
        agents + sampled.unwrap_or(self.between_counters(whole_us.fold(0, u64::saturating_add)))
    }

    /// The cores of `agent`.
    fn agent(&self, agent: &AgentFacts) -> Option<f64> {
        let whole = self.trial.window;
        let by_second = if self.is_whole() { None } else { agent.cpu_per_second_us.as_ref() };
        let seconds = (0..).zip(by_second.into_iter().flatten());
        let within = seconds
            .filter(|(second, _)| self.window.holds(whole.start + second * SECOND + SECOND / 2));

        let sampled = mean(within.map(|(_, cpu_us)| cores(*cpu_us, SECOND)));
        sampled.or(agent.cpu_us.map(|cpu_us| cores(cpu_us, whole.length())))
    }

    /// The series of `quantity`; none for the whole window, whose counters are more exact.
    fn series(&self, quantity: Quantity) -> impl Iterator<Item = &SampleSeries> {
        let all = if self.is_whole() { &[][..] } else { &self.trial.samples.series };
        all.iter().filter(move |series| series.quantity == quantity)
    }

    /// The cores of each process that is `chosen`.
    fn sampled_cores(&self, chosen: impl Fn(&SampleSeries) -> bool) -> impl Iterator<Item = f64> {
        let series = self.series(Quantity::CpuTime).filter(move |series| chosen(series));
        series.filter_map(|series| {
            let ((from, before_us), (to, after_us)) = around(&series.samples, self.window)?;
            Some(cores(after_us.saturating_sub(before_us), to - from))
        })
    }
}

type Reading = (Nanos, u64);

/// The `samples` that are nearest to the start and to the end of `window`, if they differ.
fn around(samples: &[Reading], window: Window<'_>) -> Option<(Reading, Reading)> {
    let nearest = |time: Nanos| samples.iter().copied().min_by_key(|(at, _)| at.abs_diff(time));
    let first = nearest(window.start)?;
    let last = nearest(window.end)?;
    (first.0 < last.0).then_some((first, last))
}
