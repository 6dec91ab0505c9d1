//! Tells from its pings and its counters whether a server is distant, overloaded or neither.

use crate::cause::kind::Cause;
use crate::cause::load::{self, ACTIVE_CORES, BUSY, CROWDING_CORES, ORDINARY_US, SCHEDULING_US};
use crate::metrics::account::evidence::{Evidence, ServerLoad};

/// A Redis is distant if its fastest ping takes this long, in microseconds.
const DISTANT_REDIS_US: f64 = 400.0;
/// The same for other servers, which can take a millisecond to answer a ping on their own host.
const DISTANT_US: f64 = 1_500.0;
/// A server that spends this share of its time in log syncs makes writes queue.
const FSYNC_BUSY: f64 = 0.4;
/// Pings have slowed down if they take this many times as long as the fastest.
const PING_RISE: f64 = 1.5;
/// A call waits in a queue up to this many times as often as a ping does.
const QUEUES_PER_CALL: f64 = 4.0;
/// Row locks explain a delay if the waits for them make up this share of it.
const ROW_LOCK_SHARE_MIN: f64 = 0.5;
/// The most round trips to the protected resource within one hold, or of an application's request.
pub(super) const ROUND_TRIPS_MAX: f64 = 8.0;

/// One server of a result.
#[derive(Clone, Copy)]
pub(super) struct Server<'a> {
    pub(super) load: &'a ServerLoad,
    /// The time of one call of the clients, which slow pings would have to explain.
    call_us: f64,
    evidence: &'a Evidence,
}

impl<'a> Server<'a> {
    /// The server of the lock, or of an application.
    pub(super) fn of_lock(evidence: &'a Evidence) -> Self {
        let call_us = match evidence.application {
            Some(it) => (evidence.running.other_us - it.unloaded_us) / ROUND_TRIPS_MAX,
            None => evidence.release.map_or(0.0, |release| release.typical_us),
        };
        Self { load: &evidence.lock_server, call_us, evidence }
    }

    /// The server of the protected resource.
    pub(super) fn of_store(evidence: &'a Evidence) -> Self {
        let call_us = evidence.accesses.map_or(0.0, |it| it.typical_us) / ROUND_TRIPS_MAX;
        Self { load: &evidence.resource_store, call_us, evidence }
    }

    /// Whether a ping that takes `loaded_us` is slower than an idle one by more than
    /// `tolerance_us`, and slow enough to explain the calls; `None` without pings.
    fn is_slower(self, loaded_us: Option<f64>, tolerance_us: f64) -> Option<bool> {
        let idle_us = self.load.idle_ping_us?;
        let least_us = (PING_RISE * idle_us).max(idle_us + tolerance_us);
        Some(loaded_us? > least_us.max(self.call_us / QUEUES_PER_CALL))
    }

    /// Whether its pings slowed down by more than the host explains. A saturated host, a freeze or a
    /// lost packet delays some pings for long, but a saturated server delays many.
    fn pings_rose(self) -> Option<bool> {
        let ServerLoad { median_ping_us, quartile_ping_us, loaded_ping_us, .. } = *self.load;
        let many_us =
            loaded_ping_us.map(|mean_us| quartile_ping_us.unwrap_or(mean_us).min(mean_us));
        let is_saturated = load::host_is_saturated(self.evidence);
        let loaded_us = if is_saturated { median_ping_us } else { many_us };
        self.is_slower(loaded_us, load::noise_us(self.evidence))
    }

    /// Whether it was pinged, and its pings do not explain why calls are slow.
    pub(super) fn pings_are_steady(self) -> bool {
        self.pings_rose() == Some(false)
    }

    /// Whether it is known to be close to the clients.
    pub(super) fn is_near(self) -> bool {
        let distant_us = if self.load.durable { DISTANT_US } else { DISTANT_REDIS_US };
        self.load.idle_ping_us.is_some_and(|ping_us| ping_us < distant_us)
    }

    /// The time that a round trip spends on the way; 0 unless the server is distant. A ping that the
    /// load has changed is the work of a slow server instead.
    pub(super) fn distance_us(self) -> f64 {
        let rose = self.is_slower(self.load.median_ping_us, ORDINARY_US) == Some(true)
            || self.pings_rose() == Some(true);
        if rose || self.is_near() { 0.0 } else { self.load.idle_ping_us.unwrap_or(0.0) }
    }

    /// The longest queueing of a call that the delay of the pings explains, in microseconds.
    pub(super) fn jitter_us(self) -> f64 {
        let pings = self.load.loaded_ping_us.zip(self.load.idle_ping_us);
        pings.map_or(0.0, |(loaded_us, idle_us)| QUEUES_PER_CALL * (loaded_us - idle_us))
    }

    /// Whether a saturated host explains that calls queue for `queued_us`: the run is active enough
    /// to compete for its CPUs, or the scheduler alone delays a call that much.
    pub(super) fn host_explains(self, queued_us: f64) -> bool {
        let is_short = queued_us <= SCHEDULING_US.max(self.jitter_us());
        load::host_is_saturated(self.evidence)
            && (self.evidence.own_cores >= ACTIVE_CORES || is_short)
    }

    /// Whether its waits for row locks, beyond those of requests for their held keys, explain that
    /// requests take `delay_us` longer.
    pub(super) fn row_locks_explain(self, delay_us: f64) -> bool {
        let Evidence { running, served_per_second, .. } = self.evidence;
        let waited_us =
            self.load.row_lock_waiters.unwrap_or(0.0) * 1e6 / served_per_second.max(1.0);
        let for_keys_us = running.key_held_us + running.key_free_us - running.unopposed_us;
        delay_us >= ORDINARY_US && waited_us - for_keys_us >= ROW_LOCK_SHARE_MIN * delay_us
    }

    /// The measured resource that makes its calls queue. Causes come before their symptoms.
    pub(super) fn overload(self) -> Option<Cause> {
        let evidence = self.evidence;
        let ServerLoad { cpu, fsync, .. } = *self.load;

        // An external server is taken to compete for the CPUs of this host only if its pings are slow.
        let is_slow = self.pings_rose() == Some(true);
        let shares_host = !evidence.commands_shared || is_slow;

        if evidence.ceiling_delayed {
            Some(Cause::Ceiling)
        } else if load::is_cpu_bound(evidence.generator_cpu, evidence) {
            Some(Cause::GeneratorCpu)
        } else if cpu >= Some(BUSY) || shares_host && load::is_cpu_bound(cpu, evidence) {
            Some(Cause::ServerCpu)
        } else if fsync >= Some(FSYNC_BUSY) {
            Some(Cause::Fsync)
        } else if load::host_is_saturated(evidence) && evidence.own_cores >= CROWDING_CORES {
            Some(Cause::HostCpu)
        } else if is_slow {
            Some(Cause::SlowServer)
        } else {
            None
        }
    }
}
