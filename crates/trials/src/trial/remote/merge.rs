//! Merges the reports of all load hosts into the facts of one trial, with times converted to the
//! controller's clock.

use std::collections::BTreeMap;

use agents::agent::process::AgentEnd;
use agents::agent::protocol::Assignment;
use agents::ceilings::guard::Exceeded;
use generator::schedule::due_within;
use history::arrivals::visits::Visits;
use history::hosts::{ClockMap, RemoteHost};
use history::injection::Injection;
use history::trial::DriverFacts;
use itertools::Itertools;
use results::stats::intervals::union;
use text::message::{Message, message, text};

use crate::fleet::placement::Placement;
use crate::fleet::protocol::TrialReport;
use crate::trial::load::Loaded;
use crate::trial::partial::placeholder_facts;

/// One host's record of a fault injection.
struct HostInjection {
    injection: Injection,
    /// Whether the host injected nothing: all its agents had been killed, or another host's client
    /// reached the injection point first.
    skipped: bool,
}

/// The driver of one host.
struct HostDriver {
    facts: DriverFacts,
    cpu_us: Option<u64>,
}

/// A merge in progress. It collects what can be combined only once every host is known.
struct Merger<'a> {
    loaded: &'a mut Loaded,
    assignments: &'a [Assignment],
    visits: Option<&'a Visits>,
    placement: &'a Placement,
    /// The hosts' records of each injection, by its number in the schedule.
    injections: BTreeMap<usize, Vec<HostInjection>>,
    /// The intervals in which a host stalled.
    stalls: Vec<(u64, u64)>,
    drivers: Vec<HostDriver>,
}

/// Adds the report of each of `hosts` to `loaded`. A host without a report counts as lost.
pub(super) fn merge(
    loaded: &mut Loaded,
    hosts: Vec<(RemoteHost, anyhow::Result<TrialReport>)>,
    assignments: &[Assignment],
    visits: Option<&Visits>,
    placement: &Placement,
) {
    let mut merger = Merger {
        loaded,
        assignments,
        visits,
        placement,
        injections: BTreeMap::new(),
        stalls: Vec::new(),
        drivers: Vec::new(),
    };

    for (index, (mut host, report)) in (0..).zip(hosts) {
        host.lost = report.as_ref().err().map(|error| format!("{error:#}"));
        match report {
            Ok(report) => merger.add_report(index, &mut host, report),
            Err(_) => merger.add_lost_agents(&host),
        }

        let overall = &mut merger.loaded.watched.host;
        overall.clock_step_back_ns = overall.clock_step_back_ns.max(host.clock_step_back_ns);
        overall.remote.push(host);
    }

    merger.finish();
}

impl Merger<'_> {
    /// Adds the report of host number `index`, and completes the facts of that `host`.
    fn add_report(&mut self, index: u32, host: &mut RemoteHost, report: TrialReport) {
        let Loaded { watched, exceeded, ends, digests, .. } = &mut *self.loaded;
        let named = |what: Message| message!("host-says", name = host.name, what);
        let clock = host.clock();

        let all_killed = report.ends.iter().all(|end| end.facts.obituary.is_some());
        for (number, injection) in self.placement.of(Some(index)).zip(report.injections) {
            let skipped = all_killed && injection.proof.is_none()
                || self.placement.is_race(number) && injection.missed.is_some();
            let injection = converted(injection, &clock, &host.name);
            self.injections.entry(number).or_default().push(HostInjection { injection, skipped });
        }

        for (from, to) in report.host.standstills {
            self.stalls.push((clock.convert(from), clock.convert(to)));
        }
        if let Some(facts) = report.driver {
            self.drivers.push(HostDriver { facts, cpu_us: report.driver_cpu_us });
        }
        digests.extend(report.digests);

        watched.troubles.extend(report.warnings.into_iter().map(named));
        if report.late_ns > 0 {
            let late = message!("host-started-late", count = report.late_ns.div_ceil(1_000_000));
            watched.troubles.push(named(late));
        }

        // Only the first anomaly, unhealed fault and exceeded ceiling are kept.
        let named = |what: String| String::from(named(what.into()));
        watched.host.anomaly = watched.host.anomaly.take().or(report.host.anomaly.map(named));
        watched.harm.broken = watched.harm.broken.take().or(report.broken.map(named));
        let exceeded_here = report.exceeded.map(|it| Exceeded { cause: named(it.cause), ..it });
        *exceeded = exceeded.take().or(exceeded_here);

        host.late_ns = report.late_ns;
        host.cpu_percent = report.host.cpu_percent;
        host.scheduled = report.ends.iter().map(|end| end.scheduled).sum();

        // The controller later compresses or removes the history files, so a host must not choose
        // their names.
        for (mut end, agent) in report.ends.into_iter().zip(&host.agents) {
            end.facts.histories = self.assignments[*agent as usize].histories().collect();
            ends.push(end);
        }
    }

    /// Adds a placeholder for each agent of a `host` that did not report.
    fn add_lost_agents(&mut self, host: &RemoteHost) {
        for agent in &host.agents {
            let assignment = &self.assignments[*agent as usize];
            self.loaded.ends.push(AgentEnd {
                facts: placeholder_facts(assignment),
                scheduled: due_within(assignment, self.visits, assignment.measure_ns),
                recording_stopped: None,
            });
        }
    }

    /// Combines what was collected from all hosts.
    fn finish(self) {
        let Loaded { watched, ends, driver, driver_cpu_us, .. } = self.loaded;
        ends.sort_by_key(|end| end.facts.agent);

        let overall = &mut watched.host;
        overall.cpu_percent = overall.remote.iter().filter_map(|host| host.cpu_percent).max();
        overall.standstills = union(self.stalls.into_iter().sorted()).collect();

        let harm = &mut watched.harm;
        harm.broken =
            overall.remote.iter().find_map(|host| host.lost.clone()).or(harm.broken.take());
        harm.injections.extend(self.injections.into_values().filter_map(merge_records));
        harm.injections.sort_by_key(|injection| injection.planned);

        *driver_cpu_us = if self.drivers.is_empty() {
            None
        } else {
            self.drivers.iter().map(|driver| driver.cpu_us).sum()
        };
        // The trial records one driver, so choose the worst: a failed one, or else a cold one.
        let facts = self.drivers.into_iter().map(|driver| driver.facts);
        *driver = facts.max_by_key(|it| (it.failure.is_some(), it.warm == Some(false)));
    }
}

/// Merges all hosts' records of one injection. Those of hosts that skipped it are used only if
/// every host did.
fn merge_records(records: Vec<HostInjection>) -> Option<Injection> {
    let relevant = records.into_iter().min_set_by_key(|record| record.skipped);
    relevant.into_iter().map(|record| record.injection).reduce(merge_injections)
}

/// Converts the times of `injection` to the controller's clock, and names `host` in its messages.
fn converted(mut injection: Injection, clock: &ClockMap, host: &str) -> Injection {
    let times = [&mut injection.begun, &mut injection.ended, &mut injection.back];
    for time in times.into_iter().flatten().chain([&mut injection.planned]) {
        *time = clock.convert(*time);
    }

    if injection.workers.is_some() {
        injection.target = text!("fault-target-on-host", what = injection.target, host);
    }
    injection.unproved = injection.unproved.map(|why| text!("host-says", name = host, what = why));
    injection
}

/// Merges two hosts' records of the same fault injection. It spans from the earlier start to the
/// later end, and its effect counts as confirmed only if both hosts confirmed it.
fn merge_injections(one: Injection, other: Injection) -> Injection {
    let partly =
        (one.missed.is_some() != other.missed.is_some()).then(|| text!("fault-missed-by-a-host"));
    Injection {
        planned: one.planned.min(other.planned),
        begun: one.begun.into_iter().chain(other.begun).min(),
        ended: one.ended.max(other.ended),
        // Keep either host's evidence that the fault took effect, so that the checkers still allow
        // for the fault's effect on that host's clients.
        proof: one.proof.or(other.proof),
        unproved: one.unproved.or(other.unproved).or(partly),
        missed: one.missed.and(other.missed),
        ..one
    }
}
