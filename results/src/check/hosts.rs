//! The metrics of each load host (a machine that generates load in a distributed run), and what can
//! still be checked when one is lost.

use std::collections::BTreeMap;

use history::aftermath::Aftermath;
use history::event::Nanos;
use history::hosts::{RemoteHost, UNBOUNDED};
use history::operation::Operation;
use history::paging::parallel;
use history::trial::{Check, TrialFacts};
use history::verdict::Finding;

use crate::analysis::checker::History;
use crate::analysis::window::Window;
use crate::check::collector::granted;
use crate::checkers::{all_findings, checker};
use crate::metrics::host_load::HostLoad;
use crate::metrics::saturation;

/// Runs the checks of a trial. If a host was lost, its missing operations could explain an idle
/// lock, leftover lock state or a half-applied write. Only violations that the remaining histories
/// prove by themselves are then reported.
pub(super) fn findings(facts: &TrialFacts, history: &mut History) -> Vec<Finding> {
    if facts.host.remote.iter().all(|host| host.lost.is_none()) {
        return all_findings(&facts.checks, history);
    }

    let nothing = History { truncated: history.truncated.clone(), ..History::default() };
    history.aftermath = Aftermath::default();
    let evidence = |check: &Check| match check {
        Check::MutualExclusion
        | Check::ReaderWriterOverlap
        | Check::PermitOverIssue { .. }
        | Check::Overcrowding { .. }
        | Check::StaleWriteAccepted
        | Check::NonOwnerRelease
        | Check::GrantBornDead
        | Check::TokenNotMonotonic => &*history,
        _ => &nothing,
    };
    parallel::map(facts.checks.iter(), |check| checker(check).check(evidence(check)))
}

/// A host is saturated if it dispatches more than one in this many operations late. This
/// corresponds to the limit on the p99 of the lag, `saturation::LAG_MAX_US`.
const OPERATIONS_PER_LATE: u64 = 100;

/// Accumulates the load of each host, one operation at a time.
pub(super) struct HostTally<'a> {
    facts: &'a TrialFacts,
    window: Window<'a>,
    hosts: Vec<HostCounts>,
}

/// What one host did within the window.
#[derive(Clone, Copy, Default)]
struct HostCounts {
    acquisitions: u64,
    operations: u64,
    /// The operations that it dispatched late.
    late: u64,
}

impl<'a> HostTally<'a> {
    pub(super) fn new(facts: &'a TrialFacts) -> Self {
        let window = Window::new(facts.window_start, facts.window_end);
        Self { facts, window, hosts: vec![HostCounts::default(); facts.host.remote.len()] }
    }

    #[inline]
    pub(super) fn count(&mut self, operation: &Operation, host: Option<usize>) {
        let Some(host) = host else { return };
        let counts = &mut self.hosts[host];

        if granted(operation) && self.window.holds(operation.acquire_return) {
            counts.acquisitions += 1;
        }
        if self.window.holds(operation.intended) {
            counts.operations += 1;
            let lag = operation.released.saturating_sub(operation.intended);
            if self.facts.open_load && lag as f64 / 1e3 > saturation::LAG_MAX_US {
                counts.late += 1;
            }
        }
    }

    /// The load of each host, by its name.
    pub(super) fn finish(self, history: &History) -> BTreeMap<String, HostLoad> {
        let hosts = self.facts.host.remote.iter().zip(&self.hosts).zip(&history.clocks.errors);
        hosts
            .map(|((host, counts), error)| (host.name.clone(), self.load(host, *counts, *error)))
            .collect()
    }

    fn load(&self, host: &RemoteHost, counts: HostCounts, clock_error: Nanos) -> HostLoad {
        // Skip the extra clients that test locks during faults (contenders), which are numbered
        // after the workers.
        let ranges = host.workers.iter().filter(|(first, _)| *first < self.facts.workers);
        let workers = ranges.map(|(first, last)| u64::from(last.abs_diff(*first)) + 1).sum();

        let mut agents = self.facts.agents.iter().filter(|it| host.agents.contains(&it.agent));
        let saturated = agents.any(|agent| saturation::agent(agent, self.window).is_some())
            || saturation::host(host.cpu_percent)
            || counts.late > counts.operations / OPERATIONS_PER_LATE;

        let offset = host.clock().offset(host.start);
        let start_skew = host.offset_ns.saturating_sub(offset) as f64 + host.late_ns as f64;
        let is_clock_known = clock_error < UNBOUNDED && host.lost.is_none();
        let micros = |nanos: f64| is_clock_known.then_some(nanos / 1e3);

        HostLoad {
            workers,
            seconds: self.window.seconds(),
            scheduled: host.scheduled,
            operations: counts.operations,
            acquisitions: counts.acquisitions,
            cpu_percent: host.cpu_percent,
            saturated,
            start_skew_us: micros(start_skew),
            clock_offset_us: micros(offset as f64),
            clock_error_us: micros(clock_error as f64),
            lost: host.lost.is_some(),
        }
    }
}
