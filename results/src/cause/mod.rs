//! Names the cause of a result from its time account. `run` and `capacity` share it, and
//! `docs/causes.md` describes it for users.
//!
//! The time to explain is that of all requests under closed-loop load, where it sets the rate, and
//! that of the slowest under open-loop load. `attribution` charges each part of it to a `Cause` in
//! a `ledger`, and follows a queue to its source: a wait for a worker is charged to what the
//! workers were doing, and a wait for a held key to what its holder was doing. `calls` tells why
//! the calls to a `server` took as long as they did, and `application` why replies did. Time without
//! evidence stays unexplained. The cause with the most time is named if it has enough of it.
//!
//! The tests are in `report/causes`, where they also read the sentences.

mod application;
mod attribution;
mod calls;
pub(crate) mod kind;
mod ledger;
mod load;
mod server;

use self::kind::Cause;
use self::server::Server;
use crate::metrics::account::Account;
use crate::metrics::account::evidence::Evidence;
use crate::metrics::account::request::RequestTime;

/// A cause is named only if it accounts for this share of the time to explain.
const SHARE_MIN: f64 = 0.4;
/// Errors limit a result if they end this share of its requests.
const ERROR_SHARE_MIN: f64 = 0.05;
/// Words with which client libraries report that a pool of theirs is exhausted.
const POOL_WORDS: [&str; 4] = ["pool", "subscription", "too many connections", "no connection"];

/// Why a result is not faster.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Diagnosis {
    pub(crate) cause: Cause,
    /// Whether requests queue mainly for their key, directly or through the workers.
    pub(crate) queues_at_key: bool,
}

/// Finds the cause of the result with this `account`.
pub(crate) fn diagnose(account: &Account) -> Diagnosis {
    Diagnosis { cause: cause(account), queues_at_key: queues_at_key(account.queueing()) }
}

fn cause(account: &Account) -> Cause {
    let evidence = &account.evidence;
    if evidence.open_load && evidence.slo_us.is_some_and(|slo_us| account.own_work_us() >= slo_us) {
        return Cause::Work;
    }

    let largest = attribution::attribute(account).largest().filter(|it| it.share >= SHARE_MIN);
    let delay = largest.map_or(Cause::Unexplained, |it| it.cause);

    // An overloaded server or library causes errors too, and is then the better answer.
    if delay.is_overload() || !fails_by_errors(account) {
        delay
    } else if is_pool_error(evidence) {
        Cause::LibraryErrors
    } else {
        Cause::Errors
    }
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
