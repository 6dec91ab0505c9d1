//! Finds the resource that is too busy to answer at once: a CPU, a disk, a whole server or a key.

use crate::cause::kind::Cause;
use crate::metrics::account::evidence::{Evidence, ServerLoad};
use crate::metrics::saturation::SATURATED;

/// A CPU or a key that is this busy makes requests queue.
pub(super) const BUSY: f64 = 0.8;
/// A key that is held for this share of the time explains any wait, because handoffs come on top.
const KEY_SATURATED: f64 = 0.75;
/// In an M/M/1 queue, the slowest 1% wait about this many times as long as the mean.
const TAIL_FACTOR: f64 = 4.6;
/// A server that spends this share of its time in log syncs makes writes queue.
const FSYNC_BUSY: f64 = 0.4;
/// A delay shorter than this is the ordinary cost of a call, in microseconds.
pub(super) const ORDINARY_US: f64 = 1_000.0;
/// The delay that the scheduler of a saturated host can add to a call, in microseconds.
const SCHEDULING_US: f64 = 10_000.0;
/// A host whose CPUs are less busy than this adds no such delay.
const HOST_QUIET: f64 = 0.5;
/// Pings have slowed down if they take this many times as long as the fastest.
const PING_RISE: f64 = 1.5;
/// On a saturated host, a process cannot get a whole core. It still is the limit if it uses this
/// share of the CPU time of the whole run.
const DOMINANT_SHARE: f64 = 0.75;
/// A run that uses less than this many cores mostly waits, so a saturated host does not limit it.
const ACTIVE_CORES: f64 = 0.3;
/// A call waits for the scheduler up to this many times as often as a ping does.
const WAKE_UPS: f64 = 3.0;
/// A run that uses this many cores of a saturated host slows its own servers and their pings.
const CROWDING_CORES: f64 = 1.0;

/// The longest wait that a key explains, if it is held for `hold_us` at a time and for the share
/// `held` of all time. `are_slowest` asks for the wait of the slowest requests.
pub(super) fn queueing_us(hold_us: f64, held: f64, are_slowest: bool) -> f64 {
    if held >= KEY_SATURATED || held.is_nan() {
        return f64::MAX;
    }
    let mean_us = hold_us * held / (1.0 - held);
    if are_slowest { TAIL_FACTOR * mean_us } else { mean_us }
}

/// The delay of one call that the host can explain, in microseconds.
pub(super) fn noise_us(evidence: &Evidence) -> f64 {
    let pressure = (evidence.host_cpu.unwrap_or(0.0) - HOST_QUIET) / (SATURATED - HOST_QUIET);
    ORDINARY_US + (SCHEDULING_US - ORDINARY_US) * pressure.clamp(0.0, 1.0)
}

pub(super) fn host_is_saturated(evidence: &Evidence) -> bool {
    evidence.host_cpu >= Some(SATURATED)
}

/// Whether a process with the utilisation `cpu` has no time to spare.
pub(super) fn is_cpu_bound(cpu: Option<f64>, evidence: &Evidence) -> bool {
    let dominant = ACTIVE_CORES.max(DOMINANT_SHARE * evidence.own_cores);
    cpu.is_some_and(|cpu| cpu >= BUSY || host_is_saturated(evidence) && cpu >= dominant)
}

/// Whether the load made a ping to `server` take `loaded_us`, which is slower by more than
/// `tolerance_us`; `None` if it was not pinged.
fn is_slower(server: &ServerLoad, loaded_us: Option<f64>, tolerance_us: f64) -> Option<bool> {
    let idle_us = server.idle_ping_us?;
    Some(loaded_us? > (PING_RISE * idle_us).max(idle_us + tolerance_us))
}

/// Whether the pings of `server` slowed down by more than the host explains. A saturated host
/// delays some pings for long, but a saturated server delays most.
fn pings_rose(server: &ServerLoad, evidence: &Evidence) -> Option<bool> {
    let loaded_us =
        if host_is_saturated(evidence) { server.median_ping_us } else { server.loaded_ping_us };
    is_slower(server, loaded_us, noise_us(evidence))
}

/// Whether `server` was pinged, and answered as fast under the load as the host allows.
pub(super) fn pings_are_steady(server: &ServerLoad, evidence: &Evidence) -> bool {
    pings_rose(server, evidence) == Some(false)
}

/// The time of a ping that the load did not change, which therefore is distance and not the work
/// of a slow server.
pub(super) fn steady_ping_us(server: &ServerLoad, evidence: &Evidence) -> Option<f64> {
    let rose = is_slower(server, server.median_ping_us, ORDINARY_US) == Some(true)
        || pings_rose(server, evidence) == Some(true);
    if rose { None } else { server.idle_ping_us }
}

/// The longest queueing of a call that the scheduler of the host explains, judging by how much it
/// delayed the pings to `server`. It is in microseconds.
pub(super) fn scheduling_us(server: &ServerLoad) -> f64 {
    let pings = server.loaded_ping_us.zip(server.idle_ping_us);
    pings.map_or(0.0, |(loaded_us, idle_us)| WAKE_UPS * (loaded_us - idle_us))
}

/// Whether a saturated host explains that calls to `server` queue for `queued_us`: the run is
/// active enough to compete for its CPUs, or the scheduler alone delays a call that much.
pub(super) fn host_explains(server: &ServerLoad, queued_us: f64, evidence: &Evidence) -> bool {
    let is_short = queued_us <= SCHEDULING_US.max(scheduling_us(server));
    host_is_saturated(evidence) && (evidence.own_cores >= ACTIVE_CORES || is_short)
}

/// The measured resource that makes calls to `server` queue. Causes come before their symptoms.
pub(super) fn overload(server: &ServerLoad, evidence: &Evidence) -> Option<Cause> {
    // An external server is taken to compete for the CPUs of this host only if its pings are slow.
    let is_slow = pings_rose(server, evidence) == Some(true);
    let shares_host = !evidence.commands_shared || is_slow;

    if evidence.ceiling_delayed {
        Some(Cause::Ceiling)
    } else if is_cpu_bound(evidence.generator_cpu, evidence) {
        Some(Cause::GeneratorCpu)
    } else if server.cpu >= Some(BUSY) || shares_host && is_cpu_bound(server.cpu, evidence) {
        Some(Cause::ServerCpu)
    } else if server.fsync >= Some(FSYNC_BUSY) {
        Some(Cause::Fsync)
    } else if host_is_saturated(evidence) && evidence.own_cores >= CROWDING_CORES {
        Some(Cause::HostCpu)
    } else if is_slow {
        Some(Cause::SlowServer)
    } else {
        None
    }
}
