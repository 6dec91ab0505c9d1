//! Collects what the calls, the servers and the host of a trial showed.

use history::event::Outcome;
use itertools::Itertools as _;

use crate::check::account::application;
use crate::check::account::classes::{holder_limit, starved};
use crate::check::account::cpu::Cpu;
use crate::check::account::measured::{Measured, Part};
use crate::check::account::sample::{self, Request};
use crate::check::account::silences::overtaken_pings;
use crate::check::account::tally::{Fastest, micros};
use crate::metrics::account::evidence::{CallTime, Evidence};

/// The fewest acquire calls without a holder from which their typical length is taken.
const UNOPPOSED_MIN: usize = 5;

/// The evidence of a `part` of `trial`. `scheduled` is the sample of its requests, and `running`
/// that of those that its workers ran.
pub(super) fn of(
    trial: &Measured<'_>,
    part: &Part<'_>,
    scheduled: &[Request],
    running: &[Request],
    fastest: &Fastest,
) -> Evidence {
    let Measured { facts, metrics, instruments, .. } = *trial;
    let Part { window, timeouts, errors, .. } = *part;
    let offered = part.offered.max(1) as f64;
    let cpu = Cpu { trial, window };

    let lock_servers = trial.lock_servers();
    let store_servers = trial.store_servers();
    let slow_commands = lock_servers.slow_commands().chain(store_servers.slow_commands());

    let release = release(running, fastest);
    let expiries = metrics.period.as_deref().and_then(|period| period.expiries);
    let http = trial.history.http_trial.as_deref();
    let application =
        http.map(|http| application::load(http, window, cpu.application(), running, fastest));

    Evidence {
        open_load: facts.open_load,
        slo_us: facts.slo_response_ns.map(micros),
        workers: facts.workers,
        running: sample::mean(running),
        offered_per_second: part.offered as f64 / window.seconds(),
        served_per_second: part.served as f64 / window.seconds(),
        timeout_share: timeouts as f64 / offered,
        error_share: errors as f64 / offered,
        commonest_error: metrics.request_errors.commonest().map(str::to_owned),
        acquire: acquire(running, fastest, release),
        release,
        accesses: accesses(running, fastest),
        driver_call_us: facts.driver.as_ref().map(|driver| driver.call_us as f64),
        lock_server: lock_servers.load(&cpu),
        resource_store: store_servers.load(&cpu),
        one_server: trial.has_one_server(),
        holds_overlap: 2 * metrics.hand_overs.overlapped > metrics.locks.unwrap_or(0),
        ceiling_delayed: instruments.ceiling_delayed,
        commands: trial.commands(&lock_servers),
        commands_shared: lock_servers.backends.iter().any(|backend| backend.external),
        generator_cpu: cpu.generator(),
        host_cpu: cpu.host(),
        own_cores: cpu.own_cores(),
        application,
        cpu_wait: cpu.wait(),
        overworked_share: overworked_share(scheduled, facts.slo_response_ns.map(micros)),
        bystander_share: expiries.map_or(0.0, |it| it.bystander_share),
        deadlocked_share: trial.deadlocked_share(),
        holder_limit: holder_limit(running, fastest),
        starved: starved(scheduled),
        overtaken_pings: overtaken_pings(&lock_servers, running),
        slow_commands: slow_commands.unique().cloned().collect(),
    }
}

/// The share of the `requests` that missed the SLO whose own work takes at least `slo_us`. Those that
/// were not served have the work of the others.
fn overworked_share(requests: &[Request], slo_us: Option<f64>) -> f64 {
    let count = |wanted: &dyn Fn(&Request) -> bool| {
        sample::mean(requests.iter().filter(|it| wanted(it))).count
    };
    let overworked = count(&|it| it.missed && it.is_overworked(slo_us));
    let unserved = count(&|it| it.missed && !it.acquired && it.outcome != Outcome::Granted);
    let all = count(&|_| true);
    (overworked * all / (all - unserved).max(1.0) / count(&|it| it.missed).max(1.0)).min(1.0)
}

fn release(running: &[Request], fastest: &Fastest) -> Option<CallTime> {
    let released = sample::mean(running.iter().filter(|request| request.time.release_us > 0.0));
    Some(CallTime::new(fastest.release.micros()?, released.release_us))
}

/// The acquire calls that met no holder. A few of them still lose a race for the key and then
/// sleep, so the typical one is their median.
fn acquire(running: &[Request], fastest: &Fastest, release: Option<CallTime>) -> Option<CallTime> {
    let fastest_us = fastest.acquire.micros()?;
    let unopposed = running.iter().filter(|request| {
        request.acquired && request.time.unopposed_us > 0.0 && request.time.sleeps == 0.0
    });

    // On a key that is never free, assume that an acquire queues for as long as a release does.
    if unopposed.clone().count() < UNOPPOSED_MIN {
        let queued_us = release.map_or(0.0, |it| it.typical_us - it.fastest_us);
        return Some(CallTime::new(fastest_us, fastest_us + queued_us));
    }
    Some(CallTime::new(fastest_us, sample::median(unopposed, |time| time.unopposed_us)?))
}

fn accesses(running: &[Request], fastest: &Fastest) -> Option<CallTime> {
    let holders = running.iter().filter(|it| it.acquired && it.outcome == Outcome::Granted);
    Some(CallTime::new(fastest.accesses.micros()?, sample::mean(holders).round_trips_us?))
}
