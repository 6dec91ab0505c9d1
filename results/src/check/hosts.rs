//! The metrics of each load host (a machine that generates load in a distributed run), and what can
//! still be checked when one is lost.

use std::collections::BTreeMap;

use crate::analysis::checker::History;
use crate::analysis::window::Window;
use crate::check::collector::granted;
use crate::checkers::{all_findings, checker};
use crate::history::aftermath::Aftermath;
use crate::history::operation::Operation;
use crate::history::trial::{Check, TrialFacts};
use crate::history::verdict::Finding;
use crate::hosts::UNBOUNDED;
use crate::metrics::host_load::HostLoad;
use crate::metrics::saturation;
use crate::paging::parallel;

/// Runs the checks of a trial. If a host was lost, its missing operations could explain an idle
/// lock, leftover lock state or a half-applied write. Only violations that the remaining histories
/// prove by themselves are then reported.
pub(super) fn findings(facts: &TrialFacts, history: &mut History) -> Vec<Finding> {
    let Some(nothing) = without_evidence(facts, history) else {
        return all_findings(&facts.checks, history);
    };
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

/// If a host was lost, the history for the checks that need all operations.
pub(super) fn without_evidence(facts: &TrialFacts, history: &History) -> Option<History> {
    let lost = facts.host.remote.iter().any(|host| host.lost.is_some());
    lost.then(|| History { truncated: history.truncated.clone(), ..History::default() })
}

pub(super) struct HostTally<'a> {
    facts: &'a TrialFacts,
    window: Window<'a>,
    /// The metrics of each host, and the number of operations that it dispatched late.
    hosts: Vec<(HostLoad, u64)>,
}

impl<'a> HostTally<'a> {
    pub(super) fn new(facts: &'a TrialFacts) -> Self {
        let window = Window::new(facts.window_start, facts.window_end);
        Self { facts, window, hosts: vec![Default::default(); facts.host.remote.len()] }
    }

    #[inline]
    pub(super) fn count(&mut self, operation: &Operation, host: Option<usize>) {
        let Some((load, late)) = host.map(|host| &mut self.hosts[host]) else { return };
        load.acquisitions +=
            u64::from(granted(operation) && self.window.holds(operation.acquire_return));
        if self.window.holds(operation.intended) {
            let lag = operation.released.saturating_sub(operation.intended);
            *late += u64::from(self.facts.open_load && lag as f64 / 1e3 > saturation::LAG_MAX_US);
            load.operations += 1;
        }
    }

    pub(super) fn finish(self, history: &History) -> BTreeMap<String, HostLoad> {
        let hosts = self.facts.host.remote.iter().zip(self.hosts).zip(&history.clocks.errors);
        let loads = hosts.map(|((host, (counts, late)), error)| {
            let mut agents = self.facts.agents.iter().filter(|it| host.agents.contains(&it.agent));
            let busy = agents.any(|it| saturation::agent(it, self.window).is_some());
            let offset = host.clock().offset(host.start);
            let micros =
                |nanos: f64| (*error < UNBOUNDED && host.lost.is_none()).then_some(nanos / 1e3);
            let load = HostLoad {
                workers: host
                    .workers
                    .iter()
                    // Skip the extra clients that test locks during faults (contenders), which are
                    // numbered after the workers.
                    .filter(|(first, _)| *first < self.facts.workers)
                    .map(|(first, last)| u64::from(last.abs_diff(*first)) + 1)
                    .sum(),
                seconds: self.window.seconds(),
                scheduled: host.scheduled,
                cpu_percent: host.cpu_percent,
                saturated: busy
                    || saturation::host(host.cpu_percent)
                    || late > counts.operations / 100,
                start_skew_us: micros(
                    host.offset_ns.saturating_sub(offset) as f64 + host.late_ns as f64,
                ),
                clock_offset_us: micros(offset as f64),
                clock_error_us: micros(*error as f64),
                lost: host.lost.is_some(),
                ..counts
            };
            (host.name.clone(), load)
        });
        loads.collect()
    }
}
