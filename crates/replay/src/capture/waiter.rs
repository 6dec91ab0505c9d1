//! Tells a retry from a new request of the same owner, such as a thread that has served another user.
//!
//! A request of Redisson that may wait tries twice at once, before and after it subscribes. After that
//! it tries only when a release wakes it, or when the lease of the holder ends.

use history::arrivals::profile::Client;

use crate::capture::request::between;
use crate::capture::steps::Attempt;

/// A try within this time of an event is a reaction to it.
const AT_ONCE_US: i64 = 10_000;
/// Most waiters that are notified of a release try within this time.
const NOTIFIED_US: i64 = 3_000;
/// A waiter that was notified of a release tries within this time, also on a busy host.
const WAKE_US: i64 = 200_000;
/// Redisson tries again within this time of its first try, once it has subscribed.
const SUBSCRIBE_US: i64 = 3_000_000;
/// Spring polls every 100 ms.
const SPRING_POLL_US: i64 = 300_000;
/// The longest delay between the tries of any other client that polls.
const POLL_US: i64 = 2_000_000;

/// A request whose tries were denied so far.
#[derive(Clone, Copy)]
pub(super) struct Waiter {
    pub(super) asked_us: i64,
    pub(super) tried_us: i64,
    pub(super) family: u16,
    /// When the lease that denied its last try ends.
    pub(super) lease_end_us: i64,
    /// Its try before the last, if a release seemed to wake it in between.
    slept_from_us: Option<i64>,
}

impl Waiter {
    /// A request that has just begun at `time_us`.
    pub(super) const fn new(time_us: i64, family: u16) -> Self {
        Self {
            asked_us: time_us,
            tried_us: time_us,
            family,
            lease_end_us: i64::MAX,
            slept_from_us: None,
        }
    }
}

/// What a further try of an owner means.
pub(super) struct Meaning {
    /// The request that it belongs to, with that try.
    pub(super) current: Waiter,
    /// The earlier request of the owner, if that has given up.
    pub(super) ended: Option<Waiter>,
}

/// A further try of a request.
#[derive(Clone, Copy)]
pub(super) struct Retry {
    pub(super) delay_us: u32,
    /// Whether it followed a release at once.
    pub(super) follows_release: bool,
}

/// Whether the Redisson clients of a family wait at all: the first tries that were repeated at once,
/// less those that were not.
#[derive(Default)]
pub(super) struct Pairs(i64);

/// What can make the waiters of a key try again.
#[derive(Default)]
pub(super) struct Signals {
    released_us: Option<i64>,
    /// The clients of Redisson that have woken a waiter for the last release. Each wakes only one.
    woken: Vec<u64>,
    /// The subscribers of its channel; `None` if it is not known.
    subscribers: Option<i32>,
}

impl Signals {
    pub(super) fn release(&mut self, time_us: i64) {
        self.released_us = Some(time_us);
        self.woken.clear();
    }

    pub(super) fn subscribe(&mut self, count: i32) {
        // A subscriber that left unannounced came before the capture, and others may remain.
        self.subscribers = Some(self.subscribers.unwrap_or(0) + count).filter(|it| *it >= 0);
    }

    /// The try at `time_us` of a request that last tried at `tried_us`.
    pub(super) fn retry(&self, tried_us: i64, time_us: i64) -> Retry {
        let is_cause =
            |released_us| released_us >= tried_us && time_us - released_us <= NOTIFIED_US;
        Retry {
            delay_us: between(tried_us, time_us),
            follows_release: self.released_us.is_some_and(is_cause),
        }
    }

    /// What an `attempt` at `time_us` means, whose owner was a `waiter` before.
    pub(super) fn explain(
        &mut self,
        waiter: Waiter,
        attempt: Attempt,
        time_us: i64,
        pairs: &mut Pairs,
    ) -> Meaning {
        let pause_us = time_us - waiter.tried_us;
        let release = self.released_us.filter(|released_us| *released_us >= waiter.tried_us);
        let is_after_release = |within_us| release.is_some_and(|it| time_us - it <= within_us);
        let is_after_lease =
            (-AT_ONCE_US..=WAKE_US).contains(&time_us.saturating_sub(waiter.lease_end_us));
        let mut current = Waiter { tried_us: time_us, slept_from_us: None, ..waiter };

        let is_retry = match attempt.client {
            Client::RedissonFair => true,
            Client::Spring => {
                pause_us <= SPRING_POLL_US || is_after_release(WAKE_US) || is_after_lease
            }
            Client::SetNx => pause_us <= POLL_US || is_after_release(WAKE_US),
            Client::Redisson if waiter.asked_us == waiter.tried_us => {
                // The first two tries of a request may precede the capture.
                let is_woken = is_after_release(AT_ONCE_US) && pause_us > AT_ONCE_US;
                is_woken && pairs.0 >= 0 || self.is_second_try(pause_us, pairs)
            }
            Client::Redisson if release.is_none() && pause_us <= AT_ONCE_US => {
                // A thread that was woken does not try twice, so its last try began a request.
                let ended = waiter.slept_from_us.map(|tried_us| Waiter { tried_us, ..waiter });
                current.asked_us = if ended.is_some() { waiter.tried_us } else { waiter.asked_us };
                return Meaning { current, ended };
            }
            Client::Redisson => {
                let process = attempt.owner.process;
                let may_wake = self.subscribers != Some(0) && !self.woken.contains(&process);
                let is_woken = is_after_release(if may_wake { WAKE_US } else { AT_ONCE_US });
                if is_woken && may_wake {
                    self.woken.push(process);
                }
                current.slept_from_us =
                    (pause_us > AT_ONCE_US && !is_after_lease).then_some(waiter.tried_us);
                is_woken || is_after_lease
            }
        };

        if is_retry {
            return Meaning { current, ended: None };
        }
        Meaning { current: Waiter::new(time_us, waiter.family), ended: Some(waiter) }
    }

    /// Whether a try of Redisson that follows a first one by `pause_us` is its second.
    fn is_second_try(&self, pause_us: i64, pairs: &mut Pairs) -> bool {
        let is_subscribed = self.subscribers.is_some_and(|count| count > 0);
        let is_in_time = pause_us <= if is_subscribed { SUBSCRIBE_US } else { AT_ONCE_US };
        pairs.0 += if is_in_time { 1 } else { -1 };
        is_in_time && (is_subscribed || pairs.0 > 0)
    }
}
