//! What a scenario declares about a rate limiter.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::duration::rounded;
use text::message::{Message, message};

use crate::event::Nanos;

/// The algorithm that a limiter promises.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
pub enum Limiting {
    /// At most `limit` in each of consecutive windows, wherever they begin for each user.
    FixedWindow,
    /// At most `limit` in any interval of one window.
    SlidingWindow,
    /// Fixed windows, in which the count of the previous one has a falling weight.
    SlidingCounter,
    /// A bucket of `burst` tokens, which gains `limit` in each window at a constant rate.
    TokenBucket,
    /// The generic cell rate algorithm, which admits what a token bucket does.
    Gcra,
    /// A bucket of `burst` tokens, which gains `limit` at once in each window.
    SteppedBucket,
    /// The bucket of nginx: a constant rate, and `burst` requests beyond the first.
    LeakyBucket,
}

/// Who has one quota, from the narrowest to the widest.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
pub enum Scope {
    /// Each user.
    #[default]
    User,
    /// Each client address.
    Address,
    /// All clients together.
    Everyone,
}

/// The promise of a rate limiter.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quota {
    /// The declared algorithm; `None` allows whatever any of the algorithms does.
    pub algorithm: Option<Limiting>,
    /// The admissions in each window.
    pub limit: u32,
    /// The most admissions of an idle user at once: `limit`, or the size of a bucket.
    pub burst: u32,
    /// The length of a window.
    pub window_ns: Nanos,
    /// Who shares one quota.
    #[serde(default)]
    pub per: Scope,
    /// Whether limited requests use the quota too.
    #[serde(default)]
    pub counts_limited: bool,
    /// For how long a user who has exceeded the quota may be blocked.
    #[serde(default)]
    pub block_ns: Nanos,
}

impl Scope {
    /// Names the scope, as the end of a sentence about a quota.
    pub fn describe(self) -> Message {
        match self {
            Self::User => message!("limit-per-user"),
            Self::Address => message!("limit-per-address"),
            Self::Everyone => message!("limit-for-everyone"),
        }
    }
}

impl Quota {
    /// The length of a window.
    pub const fn window(&self) -> Duration {
        Duration::from_nanos(self.window_ns)
    }

    /// This quota with an algorithm whose windows have edges, as those of the real limiter may.
    #[must_use]
    pub fn with_edges(self) -> Self {
        Self { algorithm: self.has_steps().then_some(Limiting::SteppedBucket), ..self }
    }

    /// Whether the quota gains nothing within a fraction of a window.
    pub const fn has_steps(&self) -> bool {
        matches!(
            self.algorithm,
            Some(Limiting::FixedWindow | Limiting::SlidingWindow | Limiting::SteppedBucket)
        )
    }

    /// Whether all requests from one address use the same quota.
    pub fn is_shared(&self) -> bool {
        self.per != Scope::User
    }

    /// The longest time for which a request can count against a later one that is within `limit`
    /// and `burst`. It includes a margin for limiters that round to whole seconds.
    pub fn memory(&self) -> Duration {
        let windows =
            if matches!(self.algorithm, None | Some(Limiting::SlidingCounter)) { 2 } else { 1 };
        let rounding = (self.window() / 4).min(Duration::from_secs(1)) + self.window() / 1_000;
        self.window() * windows + rounding + Duration::from_nanos(self.block_ns)
    }

    /// The time without requests after which the whole quota is available again.
    pub fn refilled_after(&self) -> Duration {
        self.memory() + self.window() * (self.burst.div_ceil(self.limit) - 1)
    }

    /// Describes the quota in a few words.
    pub fn describe(&self) -> Message {
        message!(
            "limit-declared",
            count = self.burst,
            count_limit = self.limit,
            count_window = rounded(self.window()),
            what = self.per.describe()
        )
    }

    /// Names whoever has the quota that `user` draws on.
    pub fn owner(&self, user: u32) -> Message {
        if self.is_shared() {
            return message!("limit-of-all");
        }
        message!("limit-of-user", name = user)
    }
}
