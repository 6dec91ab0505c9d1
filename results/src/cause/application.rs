//! Charges the delay of an application's replies to its cause. Its lock is not recorded under load,
//! so the lock's utilisation comes from the hold of requests that ran alone.

use crate::cause::kind::Cause;
use crate::cause::ledger::Ledger;
use crate::cause::load::{self, Group};
use crate::cause::server::Server;
use crate::metrics::account::evidence::{ApplicationLoad, Evidence};

/// An application is full if it is this close to its highest concurrency while requests wait.
const FULL: f64 = 0.7;
/// An application is overloaded if it delays this share of its replies.
const DELAYED_MOST: f64 = 0.75;
/// The requests that a lock delays or rejects are at most this many times its utilisation.
const MEETING_FACTOR: f64 = 2.0;

/// Charges `delay_us`, by which the replies of `group` took longer than without load.
pub(super) fn charge(
    ledger: &mut Ledger,
    delay_us: f64,
    group: Group,
    application: &ApplicationLoad,
    evidence: &Evidence,
) {
    // A lock that is tried once delays nobody, but rejects those that find it held. Each rejection
    // weighs as much as a reply that misses the SLO.
    if group != Group::All && rejects_when_held(application, evidence) {
        ledger.charge(Cause::HotKey, evidence.slo_us.unwrap_or(application.unloaded_us));
    }

    let for_key_us = delay_us.min(key_wait_us(application, group)).max(0.0);
    ledger.charge(Cause::HotKey, for_key_us);
    ledger.charge(queue(application, evidence), delay_us - for_key_us);
}

/// Whether the application answers "busy" to about the share of requests that find its lock held.
fn rejects_when_held(application: &ApplicationLoad, evidence: &Evidence) -> bool {
    let rejected = evidence.timeout_share;
    let most = MEETING_FACTOR * application.key_busy.unwrap_or(0.0);
    rejected > application.delayed_share && rejected <= most
}

/// The longest wait that the utilisation of the traced lock explains.
fn key_wait_us(application: &ApplicationLoad, group: Group) -> f64 {
    let Some((hold_us, busy)) = application.hold_us.zip(application.key_busy) else { return 0.0 };
    let longest_us = application.longest_wait_us.unwrap_or(f64::MAX);
    longest_us.min(load::queueing_us(hold_us, busy, group))
}

/// Where replies wait, if not for a held lock.
fn queue(application: &ApplicationLoad, evidence: &Evidence) -> Cause {
    let overload = Server::of_lock(evidence).overload();
    let is_cpu_bound = load::is_cpu_bound(application.cores, evidence);
    if let Some(cause) = overload.filter(|cause| *cause != Cause::HostCpu || !is_cpu_bound) {
        return cause;
    }
    if is_cpu_bound {
        return Cause::Application;
    }
    let delay_us = evidence.running.other_us - application.unloaded_us;
    if Server::of_lock(evidence).row_locks_explain(delay_us) {
        return Cause::RowLocks;
    }
    if !application.traced {
        return Cause::UntracedApplication;
    }

    // A lock delays only the requests that find it held, and a full pool delays all.
    let meeting_lock = MEETING_FACTOR * application.key_busy.unwrap_or(0.0);
    let only_lock_delays = application.delayed_share <= meeting_lock;
    let is_full = application.fullness >= Some(FULL);
    if is_full || application.delayed_share >= DELAYED_MOST && !only_lock_delays {
        Cause::Application
    } else if only_lock_delays && application.key_in_redis && evidence.is_polling() {
        Cause::Polling
    } else {
        Cause::Unexplained
    }
}
