//! Merges the reports of all load hosts into the facts of one trial, with times converted to the
//! controller's clock.

use std::collections::BTreeMap;

use itertools::Itertools;
use results::history::injection::Injection;
use results::hosts::{ClockMap, RemoteHost};
use results::stats::intervals::union;
use results::text::message::text;
use traffic::generator::schedule::due_in_window;

use crate::agent::process::AgentEnd;
use crate::agent::protocol::Assignment;
use crate::ceilings::guard::Exceeded;
use crate::fleet::placement::Placement;
use crate::fleet::protocol::TrialReport;
use crate::trial::load::Loaded;
use crate::trial::partial::placeholder_facts;

pub(super) fn merge(
    loaded: &mut Loaded,
    hosts: Vec<(RemoteHost, anyhow::Result<TrialReport>)>,
    assignments: &[Assignment],
    placement: &Placement,
) {
    let Loaded { watched, exceeded, ends, driver, driver_cpu_us, digests, .. } = loaded;
    let all = &mut watched.host;
    let harm = &mut watched.harm;
    let mut injections = BTreeMap::<_, Vec<_>>::new();
    let mut stalls = Vec::new();
    let mut drivers = Vec::new();
    for (index, (mut host, report)) in (0..).zip(hosts) {
        host.lost = report.as_ref().err().map(|error| format!("{error:#}"));
        let named = |text: String| text!("host-says", name = host.name, what = text);
        if let Ok(report) = report {
            let clock = host.clock();
            let killed = report.ends.iter().all(|it| it.facts.obituary.is_some());
            for (number, injection) in placement.of(Some(index)).zip(report.injections) {
                // Prefer other hosts' records if this host injected nothing: all its agents had
                // been killed, or another host's client reached the injection point first.
                let skipped = killed && injection.proof.is_none()
                    || placement.is_race(number) && injection.missed.is_some();
                injections
                    .entry(number)
                    .or_default()
                    .push((skipped, converted(injection, &clock, &host.name)));
            }
            stalls.extend(
                report
                    .host
                    .standstills
                    .iter()
                    .map(|(from, to)| (clock.convert(*from), clock.convert(*to))),
            );
            drivers.extend(report.driver.map(|it| (it, report.driver_cpu_us)));
            digests.extend(report.digests);
            watched.troubles.extend(report.warnings.into_iter().map(named));
            let late = (report.late_ns > 0)
                .then(|| text!("host-started-late", count = report.late_ns.div_ceil(1_000_000)));
            watched.troubles.extend(late.map(named));
            all.anomaly = all.anomaly.take().or(report.host.anomaly.map(named));
            harm.broken = harm.broken.take().or(report.broken.map(named));
            let own = report.exceeded.map(|it| Exceeded { cause: named(it.cause), ..it });
            *exceeded = exceeded.take().or(own);
            (host.late_ns, host.cpu_percent) = (report.late_ns, report.host.cpu_percent);
            host.scheduled = report.ends.iter().map(|it| it.scheduled).sum();
            // The controller later compresses or removes these files, so a host must not choose
            // their names.
            for (mut end, agent) in report.ends.into_iter().zip(&host.agents) {
                end.facts.histories = assignments[*agent as usize].histories().collect();
                ends.push(end);
            }
        } else {
            let own = host.agents.iter().map(|agent| &assignments[*agent as usize]);
            ends.extend(own.map(|it| AgentEnd {
                facts: placeholder_facts(it),
                scheduled: due_in_window(it),
                recording_stopped: None,
            }));
        }
        all.clock_step_back_ns = all.clock_step_back_ns.max(host.clock_step_back_ns);
        all.remote.push(host);
    }
    ends.sort_by_key(|end| end.facts.agent);
    all.cpu_percent = all.remote.iter().filter_map(|it| it.cpu_percent).max();
    all.standstills = union(stalls.into_iter().sorted()).collect();
    harm.broken = all.remote.iter().find_map(|it| it.lost.clone()).or(harm.broken.take());
    harm.injections.extend(injections.into_values().filter_map(|parts| {
        parts
            .into_iter()
            .min_set_by_key(|(skipped, _)| *skipped)
            .into_iter()
            .map(|it| it.1)
            .reduce(merge_injections)
    }));
    harm.injections.sort_by_key(|it| it.planned);
    *driver_cpu_us = drivers.first().and(drivers.iter().map(|it| it.1).sum());
    *driver = drivers
        .into_iter()
        .map(|it| it.0)
        .max_by_key(|it| (it.failure.is_some(), it.warm == Some(false)));
}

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
