//! Names the cause of a result from its time account. `run` and `capacity` share it, and
//! `docs/reference/causes.md` describes it for users.
//!
//! The time to explain is that of all requests under closed-loop load, where it sets the rate, and
//! that of the slowest under open-loop load. `attribution` charges each part of it to a `Cause` in
//! a `ledger`, and follows a queue to its source: a wait for a worker is charged to what the
//! workers were doing, and a wait for a held key to what its holder was doing. `calls` tells why
//! the calls to a `server` took as long as they did, and `application` why replies did. The delay
//! that events such as a freeze caused, with their backlogs, is taken from all parts. Time without
//! evidence stays unexplained. The cause with the most time is named if it has enough of it.
//!
//! For example, the slowest requests take 100 ms: 20 of work, 60 of waiting for a holder, and 20 asleep
//! while the key is free. Their own work is no delay. Holders work for 20 ms and spend 10 on a distant
//! database, so the wait is 40 ms for the hot key and 20 for the network. The key has half of the 80 ms,
//! and is named.
//!
//! What no host can change comes first: work that exceeds the SLO, and a key that is asked for more work
//! than it has time. `host` tells gates and choices whether the set-up was the limit.
//!
//! The tests are in `report/causes`, where they also read the sentences.

mod application;
mod attribution;
mod calls;
pub mod host;
pub mod kind;
mod ledger;
mod load;
#[cfg(any(test, feature = "samples"))]
pub mod saved;

mod server;

use self::kind::Cause;
use self::load::HostLimit;
use self::server::Server;
use crate::metrics::account::Account;
use crate::metrics::account::evidence::Evidence;
use crate::metrics::account::key::KeyPart;
use crate::metrics::account::request::RequestTime;

/// A cause is named only if it accounts for this share of the time to explain.
const SHARE_MIN: f64 = 0.4;
/// Errors limit a result if they end this share of its requests.
const ERROR_SHARE_MIN: f64 = 0.05;
/// Words with which client libraries report that a pool of theirs is exhausted.
const POOL_WORDS: [&str; 4] = ["pool", "subscription", "too many connections", "no connection"];

/// Why a result is not faster.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Diagnosis {
    pub cause: Cause,
    /// Whether requests queue mainly for their key, directly or through the workers.
    pub queues_at_key: bool,
}

/// Finds the cause of the result with this `account`.
pub fn diagnose(account: &Account) -> Diagnosis {
    Diagnosis {
        cause: diagnose_against(account, account.evidence.slo_us),
        queues_at_key: queues_at_key(account.queueing()),
    }
}

/// The cause if the SLO has the limit `slo_us`, which the trials need not have had.
pub fn diagnose_against(account: &Account, slo_us: Option<f64>) -> Cause {
    let evidence = &account.evidence;
    if slo_us == evidence.slo_us && evidence.has_bystanders() {
        return Cause::Workers;
    }

    let is_overworked = slo_us == evidence.slo_us && evidence.overworked_share >= SHARE_MIN
        || slo_us.is_some_and(|slo_us| account.own_work_us() >= slo_us);
    if evidence.open_load && is_overworked {
        return Cause::Work;
    }
    let delay = largest_delay(account, slo_us);

    // An overloaded server or library causes errors too, and is then the better answer.
    if delay.is_overload() || !fails_by_errors(account) {
        delay
    } else if is_pool_error(evidence) {
        Cause::LibraryErrors
    } else {
        Cause::Errors
    }
}

/// The share of the time to explain that `account` charges to the `causes`. The one that it names
/// counts for at least as much as a name needs.
pub(crate) fn share_of(account: &Account, causes: impl Fn(Cause) -> bool) -> f64 {
    let ledger = attribution::attribute(account);
    let share = ledger.entries().filter(|it| causes(it.cause)).map(|it| it.share).sum::<f64>();
    if causes(diagnose(account).cause) { share.max(SHARE_MIN) } else { share }
}

fn largest_delay(account: &Account, slo_us: Option<f64>) -> Cause {
    let largest = attribution::attribute(account).largest().filter(|it| it.share >= SHARE_MIN);
    let delay = match largest.map_or(Cause::Unexplained, |it| it.cause) {
        // A server that waits for a core looks slow.
        Cause::Unexplained | Cause::SlowServer | Cause::SlowWrites
            if load::host_limit(account, slo_us) == HostLimit::Shown =>
        {
            Cause::HostCpu
        }
        delay => delay,
    };

    let is_hopeless = (delay.bottleneck().is_setup() || delay == Cause::Unexplained)
        && (account.key_overload().is_some() || gives_up_during_work(account));
    if is_hopeless { Cause::HotKey } else { delay }
}

/// Whether the slowest requests timed out on a held key sooner than its holder works. Their own few
/// microseconds then explain nothing.
fn gives_up_during_work(account: &Account) -> bool {
    let slowest = &account.slowest;
    let work_us = account.busiest_key.map_or(0.0, |key| key.turn_us(KeyPart::Work));
    account.evidence.timeout_share > 0.0
        && slowest.key_held_us > slowest.key_free_us
        && slowest.total_us() < work_us
}

/// Whether many requests failed, or errors alone missed the SLO.
fn fails_by_errors(account: &Account) -> bool {
    let Evidence { error_share, timeout_share, slo_us, .. } = account.evidence;
    let none_late = slo_us.is_some_and(|slo_us| account.slowest.total_us() <= slo_us);
    error_share >= ERROR_SHARE_MIN
        || account.evidence.open_load && none_late && error_share > timeout_share
}

/// Whether a library reports an exhausted pool while its server answers pings promptly.
fn is_pool_error(evidence: &Evidence) -> bool {
    let error = evidence.commonest_error.as_deref().unwrap_or_default().to_lowercase();
    evidence.driver_call_us.is_some()
        && Server::of_lock(evidence).pings_are_steady()
        && POOL_WORDS.iter().any(|word| error.contains(word))
}

/// Whether requests spend most of their time with a worker waiting for a key that others use.
fn queues_at_key(time: &RequestTime) -> bool {
    2.0 * (time.key_held_us + time.key_free_us - time.unopposed_us) > time.service_us()
}
