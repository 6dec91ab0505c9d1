//! Charges each part of the time of requests to its cause.

use crate::cause::application;
use crate::cause::calls::Call;
use crate::cause::kind::Cause;
use crate::cause::ledger::Ledger;
use crate::cause::load::{self, BUSY, Group};
use crate::cause::server::Server;
use crate::metrics::account::Account;
use crate::metrics::account::disturbance::Disturbance;
use crate::metrics::account::evidence::Evidence;
use crate::metrics::account::key::{KeyPart, KeyTime};
use crate::metrics::account::request::{RequestPart, RequestTime};

/// A handoff to a waiter that must be notified takes the release, the notification and an acquire.
const NOTIFIED: HandoffCalls = HandoffCalls { releases: 1.0, acquires: 2.0 };
/// A waiter that polls can take the key as soon as the release has reached the server.
const POLLED: HandoffCalls = HandoffCalls { releases: 0.5, acquires: 1.0 };
/// Handoffs are slow if the wait for a free key is at least this share of that for a held one.
const SLOW_HANDOFF_SHARE: f64 = 0.5;
/// Workers are held up by their keys if they wait for holders for this share of their own hold.
const CONTENDED_SHARE: f64 = 0.5;
/// A shorter mean wait for holders comes from calls that meet a release, and not from a queue.
const QUEUED_MIN_US: f64 = 1.0;
/// The waits for second locks are deadlocks if those take this share of them, and otherwise a queue.
const DEADLOCKED_SHARE_MIN: f64 = 0.25;

/// The calls that one handoff takes at most.
struct HandoffCalls {
    releases: f64,
    acquires: f64,
}

/// The causes of the time that explains the result with this `account`.
pub(super) fn attribute(account: &Account) -> Ledger {
    let evidence = &account.evidence;
    let attribution = Attribution {
        evidence,
        key: account.busiest_key,
        acquire: Call::acquire(evidence),
        release: Call::release(evidence),
        store: Call::of_store(evidence),
    };

    // A request's own work counts against the workers, unless their keys limit them anyway. Under
    // open-loop load, it is a delay only for those that wait for its worker.
    let occupant = if is_contended(account) { None } else { Some(occupant(evidence)) };
    let explained = account.explained();
    let owner = if evidence.open_load { None } else { occupant };
    let group = Group::explained(account);
    let mut ledger = attribution.service(explained, owner, group);

    let workers = attribution.service(&evidence.running, occupant, Group::All);
    ledger.charge_like(&workers, explained.worker_us - explained.late_start_us);

    let (cause, most_us) = match late_starts(evidence) {
        Cause::HostCpu => (Cause::HostCpu, load::cpu_wait_us(evidence, explained, group)),
        cause => (cause, f64::MAX),
    };
    ledger.charge(cause, explained.late_start_us.min(most_us));
    ledger.charge(Cause::LateStarts, explained.late_start_us - most_us);

    let mut events = Ledger::default();
    for (kind, occurrences) in &account.disturbances {
        events.charge(Cause::Events(*kind), occurrences.delay_us / explained.count.max(1.0));
    }
    ledger.displace(&events);
    ledger
}

/// Why holders wait for their second lock. A deadlock has at least two waiters.
fn second_locks(evidence: &Evidence) -> Cause {
    let waiters = evidence.running.second_lock_us * evidence.offered_per_second / 1e6;
    let deadlocked = 2.0 * evidence.deadlocked_share;
    if deadlocked > DEADLOCKED_SHARE_MIN * waiters.min(evidence.workers.into()) {
        Cause::Events(Disturbance::Deadlock)
    } else {
        Cause::HotKey
    }
}

/// Whether the workers wait for their keys so much that more of them would not help.
fn is_contended(account: &Account) -> bool {
    let running = &account.evidence.running;
    let hold_us = running.work_us + running.part_us(RequestPart::RoundTrips);
    let key_is_busy = account.busiest_key.is_some_and(|key| key.busy() >= BUSY);
    let waits_long = running.key_held_us >= CONTENDED_SHARE * (hold_us + running.outside_work_us);
    running.key_held_us >= QUEUED_MIN_US && (key_is_busy || waits_long)
}

/// What limits workers whose keys are free. If they do no work but calls, more of them need CPUs.
fn occupant(evidence: &Evidence) -> Cause {
    let only_calls =
        evidence.application.is_none() && evidence.running.all_work_us() < load::ORDINARY_US;
    if only_calls && load::host_is_crowded(evidence) { Cause::HostCpu } else { Cause::Workers }
}

fn late_starts(evidence: &Evidence) -> Cause {
    if load::is_cpu_bound(evidence.generator_cpu, evidence) {
        Cause::GeneratorCpu
    } else if load::host_is_saturated(evidence) {
        Cause::HostCpu
    } else {
        Cause::LateStarts
    }
}

/// The evidence of one result, and what it shows about each kind of call.
struct Attribution<'a> {
    evidence: &'a Evidence,
    key: Option<KeyTime>,
    acquire: Call,
    release: Call,
    store: Call,
}

impl Attribution<'_> {
    /// The causes of the time for which the requests of `group` kept their workers. Their own work and
    /// ordinary calls go to `owner`.
    fn service(&self, time: &RequestTime, owner: Option<Cause>, group: Group) -> Ledger {
        let mut ledger = self.parts(time, owner, group);
        ledger.limit(Cause::HostCpu, load::cpu_wait_us(self.evidence, time, group));
        ledger
    }

    /// Like [`Self::service`], with everything that a busy host could explain charged to it.
    fn parts(&self, time: &RequestTime, owner: Option<Cause>, group: Group) -> Ledger {
        let mut ledger = Ledger::default();
        if let Some(load) = &self.evidence.application {
            ledger.charge_owner(owner, time.other_us.min(load.unloaded_us));
            let delay_us = time.other_us - load.unloaded_us;
            application::charge(&mut ledger, delay_us, group, load, self.evidence);
            return ledger;
        }

        // A saturated CPU is the limit even of requests that need no server.
        let cpu = self.saturated_cpu();
        let owner = if time.all_work_us() < load::ORDINARY_US { cpu.or(owner) } else { owner };
        ledger.charge_owner(owner, time.all_work_us());
        ledger.charge(Cause::Pool, time.pool_before_lock_us);
        self.store.charge(&mut ledger, time.part_us(RequestPart::RoundTrips), 1.0, owner);
        self.store.charge(&mut ledger, time.unlocked_calls_us(), 1.0, owner);
        self.acquire.charge(&mut ledger, time.unopposed_us, 1.0, owner);
        self.release.charge(&mut ledger, time.release_us, 1.0, owner);

        self.charge_nested_waits(&mut ledger, time);
        ledger.charge(Cause::Events(Disturbance::Leftover), time.leftover_us);

        let free_us = time.key_free_us - time.unopposed_us;
        let needless_us = self.needless_wait_us(time, group);
        if self.evidence.starved.is_some() {
            ledger.charge(Cause::Starvation, time.behind_holders_us());
        } else {
            ledger.charge_like(&self.holders(), time.behind_holders_us() - needless_us);
        }
        ledger.charge_like(&self.handoffs(time), free_us + needless_us);
        ledger
    }

    /// Charges the time in which holders waited for a further lock.
    fn charge_nested_waits(&self, ledger: &mut Ledger, time: &RequestTime) {
        ledger.charge(second_locks(self.evidence), time.second_lock_us);
        ledger.charge(Cause::OwnLock, time.own_lock_us);
    }

    /// The wait for holders that slow handoffs cause: they let a queue build up on a key that could
    /// take its load. It is what exceeds the wait in a queue that has the holds alone.
    fn needless_wait_us(&self, time: &RequestTime, group: Group) -> f64 {
        let Evidence { open_load, offered_per_second, served_per_second, .. } = *self.evidence;
        let Some(key) = self.key else { return 0.0 };
        let held = [KeyPart::Work, KeyPart::RoundTrips, KeyPart::Blocked];
        let hold_us = held.map(|part| key.turn_us(part)).iter().sum();
        let utilisation: f64 = held.map(|part| key.share(part)).iter().sum();

        // A closed loop always keeps its queue, so there the handoffs must be the larger part.
        let free_us = time.key_free_us - time.unopposed_us;
        let least_share = if open_load { SLOW_HANDOFF_SHARE } else { 1.0 };
        if free_us < least_share * time.key_held_us {
            return 0.0;
        }

        let demand = utilisation * (offered_per_second / served_per_second).max(1.0);
        (time.behind_holders_us() - load::queueing_us(hold_us, demand, group)).max(0.0)
    }

    /// The CPU that all lock calls queue for, if there is one.
    fn saturated_cpu(&self) -> Option<Cause> {
        let overload = Server::of_lock(self.evidence).overload();
        overload.filter(|it| matches!(it, Cause::GeneratorCpu | Cause::ServerCpu | Cause::HostCpu))
    }

    /// The causes of the time for which holders keep their keys.
    fn holders(&self) -> Ledger {
        let running = &self.evidence.running;
        let round_trips_us = running.part_us(RequestPart::RoundTrips);

        let mut ledger = Ledger::default();
        ledger.charge(Cause::HotKey, running.work_us);
        self.store.charge(&mut ledger, round_trips_us, 1.0, Some(Cause::HotKey));
        self.charge_nested_waits(&mut ledger, running);
        ledger
    }

    /// The causes of the time in which requests waited for a free key, after they had met a holder.
    /// Each handoff needs some calls. In the rest of the time, no waiter asked for the key.
    fn handoffs(&self, time: &RequestTime) -> Ledger {
        let mut ledger = Ledger::default();
        let free_us = time.key_free_us - time.unopposed_us;
        let polls = self.evidence.running.sleeps > 0.0 || self.evidence.is_polling();
        let HandoffCalls { releases, acquires } = if polls { POLLED } else { NOTIFIED };
        let handoff_us = releases * self.release.typical_us + acquires * self.acquire.typical_us;

        let handoffs =
            if handoff_us > 0.0 { time.free_periods.min(free_us / handoff_us) } else { 0.0 };
        let key = Some(Cause::HotKey);
        for (call, each) in [(&self.release, releases), (&self.acquire, acquires)] {
            let calls = each * handoffs;
            call.charge(&mut ledger, calls * call.typical_us, calls, key);
        }
        let mut unasked_us = free_us - handoffs * handoff_us;

        // In a closed loop, waiters that woke earlier would only queue for a saturated process.
        let cpu = self.saturated_cpu();
        let sleepers = match cpu {
            Some(cause) if cause != Cause::HostCpu && !self.evidence.open_load => cause,
            _ => Cause::Sleeps,
        };
        let asleep_us = unasked_us.min(time.asleep_us);
        ledger.charge(sleepers, asleep_us);
        unasked_us -= asleep_us;

        let waking_us = unasked_us.min(time.free_periods * load::ORDINARY_US);
        ledger.charge_owner(cpu.or(key), waking_us);
        unasked_us -= waking_us;

        let gap_us = unasked_us / time.free_periods.max(1.0);
        ledger.charge(self.idle_waiters(gap_us), unasked_us);
        ledger
    }

    /// Why a key stays free for a further `gap_us` at each handoff, although nobody is known to
    /// sleep.
    fn idle_waiters(&self, gap_us: f64) -> Cause {
        let evidence = self.evidence;
        let queue = self.acquire.queue.or(self.release.queue);

        // A queue that delays the calls, such as that of a busy host, delays a wake-up as much.
        let queued_us = self.acquire.queued_us() + self.release.queued_us();
        let beyond_queues = gap_us > load::ORDINARY_US.max(queued_us);

        if !beyond_queues {
            queue.unwrap_or(Cause::Unexplained)
        } else if let Some(cause @ (Cause::HolderLimit | Cause::RowLocks)) = queue {
            cause
        } else if evidence.driver_call_us.is_none() {
            queue.filter(|cause| *cause == Cause::Pool).unwrap_or(Cause::Unexplained)
        } else if evidence.is_polling() {
            Cause::Polling
        } else if Server::of_lock(evidence).pings_are_steady() {
            Cause::LibraryWaiters
        } else {
            Cause::Unexplained
        }
    }
}
