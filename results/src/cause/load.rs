//! How much delay a busy key, CPU or host can explain.

use crate::metrics::account::Account;
use crate::metrics::account::evidence::Evidence;
use crate::metrics::account::request::RequestTime;
use crate::metrics::saturation::SATURATED;

/// A CPU or a key that is this busy makes requests queue.
pub(super) const BUSY: f64 = 0.8;
/// A key that is held for this share of the time explains any wait, because handoffs come on top.
const KEY_SATURATED: f64 = 0.75;
/// In an M/M/1 queue, the slowest 1% wait about this many times as long as the mean.
const TAIL_FACTOR: f64 = 4.6;
/// A delay shorter than this is the ordinary cost of a call, in microseconds.
pub(super) const ORDINARY_US: f64 = 1_000.0;
/// The delay that the scheduler of a saturated host can add to a call, in microseconds.
pub(super) const SCHEDULING_US: f64 = 10_000.0;
/// A host whose CPUs are less busy than this adds no such delay.
const HOST_QUIET: f64 = 0.5;
/// On a saturated host, a process cannot get a whole core. It still is the limit if it uses this
/// share of the CPU time of the whole run.
const DOMINANT_SHARE: f64 = 0.75;
/// A run that uses less than this many cores mostly waits, so a saturated host does not limit it.
pub(super) const ACTIVE_CORES: f64 = 0.3;
/// A run that uses this many cores of a busy host slows its own servers and their pings.
pub(super) const CROWDING_CORES: f64 = 1.0;

/// The requests whose mean a time is.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Group {
    All,
    /// The slowest, which are this share of all.
    Slowest(f64),
}

impl Group {
    /// The requests whose time explains the result with this `account`.
    pub(super) fn explained(account: &Account) -> Self {
        if account.evidence.open_load {
            Self::Slowest(account.slowest.count / account.requests.count.max(1.0))
        } else {
            Self::All
        }
    }

    /// Their wait in a queue whose waits are exponential, with the mean `mean_us`.
    fn wait_us(self, mean_us: f64) -> f64 {
        match self {
            Self::All => mean_us,
            Self::Slowest(share) => (1.0 - share.ln()).clamp(1.0, TAIL_FACTOR) * mean_us,
        }
    }
}

/// The longest wait of `group` that a key explains, if it is held for `hold_us` at a time and for the
/// share `held` of all time.
pub(super) fn queueing_us(hold_us: f64, held: f64, group: Group) -> f64 {
    if held >= KEY_SATURATED || held.is_nan() {
        return f64::MAX;
    }
    group.wait_us(hold_us * held / (1.0 - held))
}

/// How much of `time_us`, which was spent outside the work, can be waiting for the CPUs of a host with
/// the utilisation `cpu`: none of it on a quiet host, and all of it on a saturated one.
pub(super) fn host_delay_us(cpu: Option<f64>, time_us: f64) -> f64 {
    let pressure = (cpu.unwrap_or(0.0) - HOST_QUIET) / (SATURATED - HOST_QUIET);
    time_us.max(0.0) * pressure.clamp(0.0, 1.0)
}

/// The most of its service `time` that a request of `group` can have waited for a CPU: its part of what
/// the threads waited, or as much as the worst thread did meanwhile.
///
/// There is no limit without that measurement. Nor is there one if the run itself fills the CPUs:
/// requests then also queue within each thread.
pub(super) fn cpu_wait_us(evidence: &Evidence, time: &RequestTime, group: Group) -> f64 {
    let Some(wait) = evidence.cpu_wait else { return f64::MAX };
    if host_is_crowded(evidence) {
        return f64::MAX;
    }

    let mean_us = wait.threads * 1e6 / evidence.served_per_second.max(1.0);
    group.wait_us(mean_us).max(wait.longest * time.service_us())
}

/// Whether waiting for the CPUs of the host made requests miss their SLO.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum HostLimit {
    Excluded,
    /// Other programs kept the CPUs busy enough for that. The miss rules no lock out, but the run has
    /// not shown that the host is its cause.
    Possible,
    /// The run's own processes did.
    Shown,
}

/// The part of the host in the slowest requests missing `slo_us`.
pub(super) fn host_limit(account: &Account, slo_us: Option<f64>) -> HostLimit {
    let Account { slowest, evidence, .. } = account;
    let Some((slo_us, cpu)) = slo_us.zip(evidence.host_cpu) else { return HostLimit::Excluded };

    let total_us = slowest.total_us();
    let is_missed = total_us > slo_us || evidence.timeout_share > 0.0;
    let delay_us = host_delay_us(Some(cpu), total_us - slowest.work_us);
    let is_explained = is_missed && cpu >= BUSY && total_us - delay_us < slo_us;

    if !is_explained {
        HostLimit::Excluded
    } else if host_is_crowded(evidence) {
        HostLimit::Shown
    } else {
        HostLimit::Possible
    }
}

/// The delay of one call that the host can explain, in microseconds.
pub(super) fn noise_us(evidence: &Evidence) -> f64 {
    ORDINARY_US + host_delay_us(evidence.host_cpu, SCHEDULING_US - ORDINARY_US)
}

/// Whether the run's own processes compete for the CPUs of a busy host.
pub(super) fn host_is_crowded(evidence: &Evidence) -> bool {
    evidence.host_cpu.is_some_and(|cpu| cpu >= BUSY) && evidence.own_cores >= CROWDING_CORES
}

pub(super) fn host_is_saturated(evidence: &Evidence) -> bool {
    evidence.host_cpu.is_some_and(|cpu| cpu >= SATURATED)
}

/// Whether a process with the utilisation `cpu` has no time to spare.
pub(super) fn is_cpu_bound(cpu: Option<f64>, evidence: &Evidence) -> bool {
    let dominant = ACTIVE_CORES.max(DOMINANT_SHARE * evidence.own_cores);
    cpu.is_some_and(|cpu| cpu >= BUSY || host_is_saturated(evidence) && cpu >= dominant)
}
