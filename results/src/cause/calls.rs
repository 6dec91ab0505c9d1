//! Tells why the calls to a server take as long as they do.
//!
//! A call has a fixed part, which even the fastest call pays, and a part in queues. Pings show how
//! much of the fixed part is distance, and whether the queues are at the server.

use crate::cause::kind::Cause;
use crate::cause::ledger::Ledger;
use crate::cause::load::{self, ORDINARY_US};
use crate::cause::server::{ROUND_TRIPS_MAX, Server};
use crate::metrics::account::evidence::{CallTime, Evidence};

/// The most round trips of an acquire. In ZooKeeper, the first of a key also creates its parents.
const ACQUIRE_ROUND_TRIPS: f64 = 8.0;
/// The most round trips of a release.
const RELEASE_ROUND_TRIPS: f64 = 4.0;
/// The most round trips of a call that waits for replicas: the write and its `WAIT`.
const REPLICATED_ROUND_TRIPS: f64 = 2.0;
/// Calls that meet no queue still take up to this many times as long as the fastest.
const SPREAD: f64 = 1.25;
/// A command is part of the lock if an acquisition has this many on average.
const COMMAND_SHARE_MIN: f64 = 0.5;
/// A pool is the queue if waits for it make up this share of the time in lock calls.
const POOL_SHARE_MIN: f64 = 0.25;

/// One kind of call, divided by its causes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Call {
    pub(super) typical_us: f64,
    network_us: f64,
    /// The time that the server or the library needs even for the fastest call.
    fixed_us: f64,
    /// What takes that time; `None` if it is ordinary.
    fixed: Option<Cause>,
    /// Where the remaining time is spent; `None` if nothing shows a queue.
    pub(super) queue: Option<Cause>,
}

impl Call {
    pub(super) fn acquire(evidence: &Evidence) -> Self {
        let call = Self::of_lock(evidence.acquire, ACQUIRE_ROUND_TRIPS, evidence);
        let queue = if Server::of_lock(evidence).row_locks_explain(evidence.running.unopposed_us) {
            Some(Cause::RowLocks)
        } else if evidence.holder_limit.is_some() && call.queue != Some(Cause::Pool) {
            // The pings may wait in the same pool, and then say nothing of the server.
            Some(Cause::HolderLimit)
        } else {
            call.queue
        };
        Self { queue, ..call }
    }

    pub(super) fn release(evidence: &Evidence) -> Self {
        Self::of_lock(evidence.release, RELEASE_ROUND_TRIPS, evidence)
    }

    /// A call to the lock's server that takes `time`, in at most `round_trips`.
    fn of_lock(time: Option<CallTime>, round_trips: f64, evidence: &Evidence) -> Self {
        let CallTime { fastest_us, typical_us } = time.unwrap_or_default();
        let server = Server::of_lock(evidence);
        let replicated = evidence.commands_like("WAIT") >= Some(COMMAND_SHARE_MIN);
        let round_trips = if replicated { REPLICATED_ROUND_TRIPS } else { round_trips };

        let unqueued_us = typical_us.min(SPREAD * fastest_us);
        let network_us = (SPREAD * round_trips * server.distance_us()).min(unqueued_us);
        let overload = server.overload();

        let beyond_pings_us =
            server.load.idle_ping_us.map(|ping_us| fastest_us - round_trips * ping_us);
        let is_slow = |micros: f64| micros - evidence.driver_call_us.unwrap_or(0.0) >= ORDINARY_US;
        let fixed = match beyond_pings_us {
            _ if overload.is_some_and(|it| it != Cause::HostCpu) => overload,
            Some(micros) if is_slow(micros) => Some(slow_writes(replicated, evidence)),
            // Without steady pings, distance and a slow server cannot be told apart.
            _ if is_slow(fastest_us) && network_us <= 0.0 && !server.is_near() => {
                Some(Cause::Unexplained)
            }
            _ => overload,
        };

        let queued_us = typical_us - unqueued_us;
        let queue = lock_queue(overload, fixed, queued_us, evidence);
        Self { typical_us, network_us, fixed_us: unqueued_us - network_us, fixed, queue }
    }

    /// The round trips to the protected resource within one hold.
    pub(super) fn of_store(evidence: &Evidence) -> Self {
        let CallTime { fastest_us, typical_us } = evidence.accesses.unwrap_or_default();
        let server = Server::of_store(evidence);
        let network_us = (SPREAD * ROUND_TRIPS_MAX * server.distance_us()).min(typical_us);
        let rest_us = typical_us - network_us;

        // Statements that are slow although pings are quick wait for a disk, or for a row.
        let pings_us = ROUND_TRIPS_MAX * server.load.idle_ping_us.unwrap_or(0.0);
        let always_slow = fastest_us > pings_us + ORDINARY_US;
        let has_slow_statements = server.pings_are_steady()
            && rest_us > (load::noise_us(evidence) + ORDINARY_US).max(pings_us)
            && (server.load.durable || always_slow);

        // Without a lock in front of it, the row is the key, and its holder's round trips keep it.
        let waits_for_row = has_slow_statements && evidence.holds_overlap && !always_slow;

        let queue = match server.overload() {
            Some(Cause::ServerCpu | Cause::Fsync | Cause::SlowServer) if !evidence.one_server => {
                Some(Cause::ResourceStore)
            }
            Some(cause) => Some(cause),
            None if waits_for_row && network_us > 0.0 => Some(Cause::Network),
            None if waits_for_row => Some(Cause::HotKey),
            None if server.row_locks_explain(rest_us) => Some(Cause::RowLocks),
            None if has_slow_statements => Some(Cause::ResourceStore),
            None if server.host_explains(rest_us) => Some(Cause::HostCpu),
            None => None,
        };
        Self { typical_us, network_us, fixed_us: 0.0, fixed: None, queue }
    }

    /// The time that the typical call spends in queues.
    pub(super) fn queued_us(&self) -> f64 {
        self.typical_us - self.network_us - self.fixed_us
    }

    /// Charges `micros` that were spent in about `calls` calls. Ordinary time goes to `owner`.
    pub(super) fn charge(
        &self,
        ledger: &mut Ledger,
        micros: f64,
        calls: f64,
        owner: Option<Cause>,
    ) {
        // Calls that were slower than the typical one queued for longer; they were no further away.
        let scale = if self.typical_us > 0.0 { (micros / self.typical_us).min(calls) } else { 0.0 };
        ledger.charge(Cause::Network, scale * self.network_us);
        ledger.charge_owner(self.fixed.or(owner), scale * self.fixed_us);

        let queued_us = micros - scale * (self.network_us + self.fixed_us);
        if let Some(cause) = self.queue {
            return ledger.charge(cause, queued_us);
        }
        let ordinary_us = queued_us.min(calls * ORDINARY_US);
        ledger.charge_owner(owner, ordinary_us);
        ledger.charge(Cause::Unexplained, queued_us - ordinary_us);
    }
}

/// Why even the fastest call takes much longer than its round trips.
fn slow_writes(replicated: bool, evidence: &Evidence) -> Cause {
    if replicated {
        Cause::Replicas
    } else if evidence.lock_server.durable || evidence.driver_call_us.is_none() {
        Cause::SlowWrites
    } else if evidence.commands.is_some() {
        // Redis runs one command at a time, so a slow one would delay the pings too.
        Cause::LibraryCalls
    } else {
        Cause::Unexplained
    }
}

/// Where a typical lock call spends the `queued_us` beyond its fixed part.
fn lock_queue(
    overload: Option<Cause>,
    fixed: Option<Cause>,
    queued_us: f64,
    evidence: &Evidence,
) -> Option<Cause> {
    let running = &evidence.running;
    let in_calls_us = running.key_free_us + running.release_us;
    let waits_for_pool = running.pool_us >= ORDINARY_US.max(POOL_SHARE_MIN * in_calls_us);

    // The writes of a durable server vary more than its pings show.
    let server = Server::of_lock(evidence);
    let usual_us = if server.load.durable { load::noise_us(evidence) } else { server.jitter_us() };
    let is_long = queued_us >= usual_us.max(ORDINARY_US) && server.pings_are_steady();

    if overload.is_some() {
        overload
    } else if waits_for_pool {
        Some(Cause::Pool)
    } else if matches!(fixed, Some(Cause::Replicas | Cause::SlowWrites)) {
        // Slow writes also fill the pools and the pipelines in front of them.
        fixed
    } else if evidence.overtaken_pings > 0 && server.pings_are_steady() {
        Some(Cause::LateReplies)
    } else if server.host_explains(queued_us) {
        Some(Cause::HostCpu)
    } else if is_long && evidence.driver_call_us.is_some() {
        Some(Cause::LibraryCalls)
    } else if is_long && server.load.durable {
        Some(Cause::SlowWrites)
    } else {
        None
    }
}
