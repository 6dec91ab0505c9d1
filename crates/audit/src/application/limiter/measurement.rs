//! What a rate limiter does with requests that come one after another.

use std::time::Duration;

use applications::commands::{Shape, Verb};
use history::event::Outcome as Reply;
use history::http::quota::{Limiting, Quota, Scope};
use results::http::limiter::excess::Excess;
use results::http::limiter::refill::Refill;
use strategies::strategy::BackendKind;
use text::audit::{Code, Message};
use text::duration::rounded;
use text::message::{message, text};

use crate::application::check_result::Events;
use crate::application::trace::Trace;

/// The measured behaviour of a rate limiter.
pub(super) struct Measurement {
    /// The quota that the scenario declares.
    pub(super) declared: Quota,
    pub(super) sharing: Sharing,
    /// Whether the user of `sequence` certainly began with a full quota.
    pub(super) had_full_quota: bool,
    /// The case in which a user with a full quota sends requests to each instance in turn, until
    /// that instance limits them.
    pub(super) sequence: RepeatedCase,
    pub(super) refill_watch: RefillWatch,
    /// How the quota comes back, or `None` if no request was ever limited.
    pub(super) refill: Option<Refill>,
    pub(super) counter: Option<Counter>,
    /// Whether the counter of a later user had the same TTL, rather than the same deadline.
    pub(super) has_fixed_ttl: bool,
    /// Whether the audit may expire a counter, and that restores its quota.
    pub(super) can_reset: bool,
    /// The first two requests of a user. Empty without proxies.
    pub(super) traces: Vec<Trace>,
    /// How the names of keys show the user of `traces`.
    pub(super) traced_user: String,
    /// The name of a key that one request changes twice with the same command.
    pub(super) twice_changed_key: Option<String>,
    /// The server that the limiter uses, if one was seen.
    pub(super) server: Option<BackendKind>,
}

/// The Redis keys in which a user's requests are counted: the last that a limited request uses.
pub(super) struct Counter {
    /// The name of the first key, without secrets.
    pub(super) name: String,
    /// The longest TTL of the keys, or `None` if one of them does not expire.
    pub(super) ttl: Option<Duration>,
    /// Whether each key holds a bare count, and has no time in its name. Only its expiry can reset
    /// such a counter.
    pub(super) is_plain: bool,
}

/// Which clients share one quota.
pub(super) struct Sharing {
    /// `None` if users share a quota, and requests from other addresses showed nothing.
    pub(super) scope: Option<Scope>,
    /// The case that shows the scope.
    pub(super) events: Events,
    /// Whether its users had certainly sent no request before.
    pub(super) had_new_users: bool,
}

/// A case that was repeated for as long as the edge of a window could explain an excess of
/// admissions.
pub(super) struct RepeatedCase {
    /// The repetition that proves an excess, or else the one with the fewest admissions.
    pub(super) events: Events,
    pub(super) excess: Option<Excess>,
    /// The number of repetitions that it took to rule out an edge, or `None` if they did not.
    pub(super) proved_after: Option<usize>,
}

/// The requests of the users who show how the quota comes back.
#[derive(Default)]
pub(super) struct RefillWatch {
    /// The users who keep sending requests while they are limited.
    pub(super) eager_users: Vec<Events>,
    /// A user who pauses after being limited. There is one only if no eager user was admitted
    /// again.
    pub(super) patient_user: Option<Events>,
    /// A key of an eager user's counter that had no TTL at the end.
    pub(super) key_without_ttl: Option<String>,
}

impl Measurement {
    /// Whether the limiter rejected any request while it was measured.
    pub(super) const fn has_limited(&self) -> bool {
        self.refill.is_some()
    }

    pub(super) fn counter_ttl(&self) -> Option<Duration> {
        self.counter.as_ref()?.ttl
    }

    /// Whether a command of this `shape` reads from the limiter's server.
    pub(super) fn is_read_of_limiter(&self, shape: &Shape) -> bool {
        shape.verb == Verb::Read && Some(shape.backend) == self.server
    }

    fn admitted_by_first_instance(&self) -> usize {
        let requests = self.sequence.events.requests.iter();
        requests.filter(|request| request.succeeded() && request.instance == 0).count()
    }

    /// Whether further instances admitted a user whom the first had limited. Together they must
    /// have admitted more than half as many requests again.
    pub(super) fn is_per_instance(&self) -> bool {
        let events = &self.sequence.events;
        events.count(Reply::Refused) > 0
            && 2 * events.count(Reply::Granted) > 3 * self.admitted_by_first_instance()
            && self.sequence.excess.is_some()
    }

    /// The number of requests that a full quota admits at once. Without an excess, admissions
    /// beyond the declared burst are what the quota gained meanwhile, and do not count.
    pub(super) fn burst(&self) -> u32 {
        let admitted = self.admitted_by_first_instance().try_into().unwrap_or(u32::MAX);
        if self.sequence.excess.is_some() { admitted } else { admitted.min(self.declared.burst) }
    }

    /// The algorithm that fits the measured refill.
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

    /// Whether the quota comes back in parts that are smaller than the limit.
    pub(super) fn is_gradual(&self) -> bool {
        let Quota { limit, window_ns, .. } = self.declared;
        match self.refill {
            Some(Refill::Gradual { .. }) => limit > 1,
            Some(Refill::Steps { count, every, .. }) => count < limit as usize && every < window_ns,
            _ => false,
        }
    }

    /// The `name` of a key in the traces, with `{{user}}` in place of the traced user.
    pub(super) fn key_pattern(&self, name: &str) -> String {
        name.replace(&self.traced_user, "{{user}}")
    }

    /// The declared quota, adjusted to what was measured, so that one mismatch does not fail every
    /// check.
    pub(super) fn effective_quota(&self) -> Quota {
        let declared = self.declared;
        let algorithm = match self.refill {
            _ if self.is_gradual() => None,
            Some(
                Refill::Steps { .. } | Refill::Once { count: 2.., .. } | Refill::Sliding { .. },
            ) => Some(Limiting::SteppedBucket),
            _ => declared.algorithm,
        };
        let burst =
            if self.has_limited() { self.burst().clamp(1, declared.burst) } else { declared.burst };

        Quota { algorithm, burst, per: self.sharing.effective_scope(), ..declared }
    }

    /// The whole measurement in one sentence.
    pub(super) fn summary(&self) -> Message {
        let Some(refill) = self.refill else {
            return Code::SequenceNotLimited.with([self.sequence.events.count(Reply::Granted)]);
        };

        let what =
            self.sharing.scope.map_or_else(|| message!("limit-for-all-users"), Scope::describe);
        let scope = if self.is_per_instance() {
            text!("limit-on-each-instance", what)
        } else {
            what.into()
        };

        let burst = self.burst().to_string();
        match self.counter_ttl() {
            Some(ttl) => {
                Code::MeasuredWithTtl.with([burst, refill.describe().into(), scope, rounded(ttl)])
            }
            None => Code::Measured.with([burst, refill.describe().into(), scope]),
        }
    }
}

impl Sharing {
    /// The scope, or else the narrowest one in which users share a quota.
    pub(super) fn effective_scope(&self) -> Scope {
        self.scope.unwrap_or(Scope::Address)
    }
}
