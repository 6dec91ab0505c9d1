//! What a rate limiter does with requests that come one after another.

use std::time::Duration;

use results::audit::message::{Code, Message};
use results::history::event::Outcome as Reply;
use results::internal::http::{Excess, Limiting, Quota, Refill, Scope, rounded};
use results::text::message::text;
use strategies::strategy::BackendKind;

use crate::audit::application::ending::Events;
use crate::audit::application::trace::Trace;

/// The Redis keys that a limited request uses last.
pub(super) struct Counter {
    /// That of the first, without secrets.
    pub(super) name: String,
    /// The longest; `None` if a key has none.
    pub(super) ttl: Option<Duration>,
    /// Whether it is a bare count, under a name without a time. Only its expiry can reset such a counter.
    pub(super) is_plain: bool,
}

/// Who has one quota.
pub(super) struct Sharing {
    /// `None` if users share one, and no other address could be tried.
    pub(super) scope: Option<Scope>,
    /// The case that shows it.
    pub(super) events: Events,
}

/// One case, which was repeated for as long as the edge of a window could explain an excess.
pub(super) struct Repeated {
    /// The repetition that proves an excess, or else that with the fewest admissions.
    pub(super) events: Events,
    pub(super) excess: Option<Excess>,
    /// The repetitions that rule out an edge; `None` if they do not.
    pub(super) proved_by: Option<usize>,
}

/// The users who show how the quota comes back.
#[derive(Default)]
pub(super) struct Watched {
    /// Those who keep asking.
    pub(super) eager: Vec<Events>,
    /// One who pauses after being limited, if none of those was admitted again.
    pub(super) patient: Option<Events>,
    /// A key without a TTL in the counter of an eager user, at the end.
    pub(super) endless: Option<String>,
}

pub(super) struct Measurement {
    pub(super) declared: Quota,
    pub(super) sharing: Sharing,
    /// A user with a whole quota asks each instance until it limits them.
    pub(super) sequence: Repeated,
    pub(super) watched: Watched,
    /// `None` if the requests were never limited.
    pub(super) refill: Option<Refill>,
    pub(super) counter: Option<Counter>,
    /// Whether the counter of a later user had the same TTL, and not the same deadline.
    pub(super) has_fixed_ttl: bool,
    /// Whether letting a counter expire is allowed, and restores its quota.
    pub(super) can_reset: bool,
    /// The first two requests of a user.
    pub(super) traces: Vec<Trace>,
    /// The value of `user` in them.
    pub(super) user: String,
    pub(super) server: Option<BackendKind>,
}

impl Measurement {
    /// The admissions of the first instance.
    fn at_first(&self) -> usize {
        self.sequence
            .events
            .requests
            .iter()
            .filter(|request| request.succeeded() && request.instance == 0)
            .count()
    }

    /// Whether further instances admitted a user again whom the first had limited.
    pub(super) fn is_per_instance(&self) -> bool {
        let events = &self.sequence.events;
        events.count(Reply::Refused) > 0
            && 2 * events.count(Reply::Granted) > 3 * self.at_first()
            && self.sequence.excess.is_some()
    }

    /// The admissions at once, without what the quota has gained meanwhile.
    pub(super) fn burst(&self) -> u32 {
        let most = if self.sequence.excess.is_some() { u32::MAX } else { self.declared.burst };
        self.at_first().try_into().unwrap_or(most).min(most)
    }

    /// The algorithm that refills in this way.
    pub(super) fn algorithm(&self) -> Option<Limiting> {
        Some(match self.refill? {
            Refill::Never { .. } | Refill::Once { .. } => return None,
            Refill::Sliding { .. } => Limiting::SlidingWindow,
            Refill::Gradual { after_pause: true, .. } => Limiting::SlidingCounter,
            Refill::Gradual { .. } => Limiting::TokenBucket,
            Refill::Steps { count, .. } if count < self.burst() as usize => Limiting::SteppedBucket,
            Refill::Steps { .. } => Limiting::FixedWindow,
        })
    }

    /// Whether the quota comes back in parts, which are smaller than the limit.
    pub(super) fn is_gradual(&self) -> bool {
        let Quota { limit, window_ns, .. } = self.declared;
        match self.refill {
            Some(Refill::Gradual { .. }) => limit > 1,
            Some(Refill::Steps { count, every, .. }) => count < limit as usize && every < window_ns,
            _ => false,
        }
    }

    /// The `name` of a key in its traces, for any user.
    pub(super) fn general(&self, name: &str) -> String {
        name.replace(&self.user, "{{user}}")
    }

    /// The declaration with what was measured, so that one mismatch does not fail every check.
    pub(super) fn quota(&self) -> Quota {
        let declared = self.declared;
        Quota {
            algorithm: match self.refill {
                _ if self.is_gradual() => None,
                Some(
                    Refill::Steps { .. } | Refill::Once { count: 2.., .. } | Refill::Sliding { .. },
                ) => Some(Limiting::SteppedBucket),
                _ => declared.algorithm,
            },
            burst: self.refill.map_or(declared.burst, |_| self.burst().clamp(1, declared.burst)),
            per: self.sharing.scope.unwrap_or(Scope::Address),
            ..declared
        }
    }

    /// All of it in one sentence.
    pub(super) fn sentence(&self) -> Message {
        let Some(refill) = self.refill else {
            return Code::SequenceNotLimited.with([self.sequence.events.count(Reply::Granted)]);
        };
        let what = self.sharing.scope.map_or_else(|| text!("limit-for-all-users"), Scope::describe);
        let owner =
            if self.is_per_instance() { text!("limit-on-each-instance", what) } else { what };
        let ttl = self.counter.as_ref().and_then(|counter| counter.ttl).map(rounded);
        let code = if ttl.is_some() { Code::MeasuredWithTtl } else { Code::Measured };
        code.with([self.burst().to_string(), refill.describe(), owner].into_iter().chain(ttl))
    }
}
