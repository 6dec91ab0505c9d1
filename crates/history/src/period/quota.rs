//! Lets the busiest users of a rate limiter reach a quota that outlasts the trial.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::conditions::{Conditions, keys_around, whole};
use crate::aftermath::Aftermath;
use crate::arrivals::earlier::{Earlier, USERS_MAX};
use crate::books::{Algorithm, Rule};

/// The share of the window in which the hottest user is admitted, unless its real share is larger.
const ADMITTED_SHARE: f64 = 0.4;
/// Its requests exceed its quota by this many standard deviations, so that it reaches the quota.
const DEVIATIONS: f64 = 2.5;
/// The staged users together send at least this many requests in the window.
const REQUESTS_WANTED: f64 = 20.0;
/// A smaller bucket would overflow between requests.
const BUCKET_MIN: f64 = 2.0;

/// How a trial covers the window of a quota.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct QuotaStaging {
    pub real: Rule,
    /// The rule of `users`, whose limit is what they have left.
    pub staged: Rule,
    pub users: Range<u32>,
    /// The share of their requests that the real quota admits.
    pub admitted: f64,
    /// `None` if the window holds a real one, and for a bucket that never fills again.
    pub renewal: Option<Renewal>,
    /// What users have left after the earlier rows of a log, unless that is their whole quota.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left: Vec<(u32, u32)>,
}

/// The renewal of all quotas at the start of the window.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Renewal {
    pub hottest: u32,
    /// The seconds for which that user is then admitted.
    pub lasts: f64,
    /// How many such stretches really begin in a second.
    pub per_second: f64,
}

impl QuotaStaging {
    /// `None` if no steady rate tells who reaches the quota.
    pub(super) fn of(real: Rule, trial: &Conditions) -> Option<Self> {
        let period = real.window_us as f64 / 1e6;
        if !trial.is_open_loop || !trial.incidents.is_empty() {
            return None;
        }
        let unchanged = Self {
            real,
            staged: real,
            users: 0..0,
            admitted: 1.0,
            renewal: None,
            left: Vec::new(),
        };
        if period <= trial.window {
            return Some(unchanged);
        }

        let hottest = trial.hottest();
        let reaches_back =
            |it: &&Earlier| it.known_ms.is_none_or(|ms| ms >= real.window_us / 1_000);
        if let Some(earlier) = trial.earlier.as_ref().filter(reaches_back) {
            let lasts = trial.window;
            let renewal =
                Renewal { hottest: hottest.try_into().ok()?, lasts, per_second: lasts.recip() };
            let left = left_after(earlier, real, trial);
            return Some(Self { renewal: Some(renewal), left, ..unchanged });
        }

        let rate = trial.rate_of(hottest);
        let limit = f64::from(real.limit);
        let exceeds = |share: f64| share * trial.rate * period > limit;
        let wanted = REQUESTS_WANTED / (trial.rate * trial.window);
        let mut users = keys_around(&trial.shares, hottest, exceeds, wanted);
        for (user, _) in (0..).zip(&trial.shares).filter(|(_, share)| exceeds(**share)) {
            users = users.start.min(user)..users.end.max(user + 1);
        }
        let demands = users.clone().map(|user| trial.rate_of(user as usize) * period);
        let admitted = demands.clone().map(|it| it.min(limit)).sum::<f64>() / demands.sum::<f64>();

        // The bucket of a user above its rate stays nearly empty, so only the refill counts.
        if real.algorithm == Algorithm::TokenBucket && exceeds(trial.shares[hottest]) {
            let surplus = (rate - limit / period) * trial.warmup;
            let left = whole((surplus / 2.0).max(BUCKET_MIN).min(limit));
            return Some(Self { staged: with_left(real, left), users, admitted, ..unchanged });
        }

        let real_share = (limit / (rate * period)).min(1.0);
        let requests = rate * trial.window;
        let certain = requests - DEVIATIONS * requests.sqrt();
        let left =
            whole((real_share.max(ADMITTED_SHARE) * requests).min(certain).clamp(1.0, limit));
        let lasts = (f64::from(left) / rate).min(trial.window);
        let hottest = u32::try_from(hottest).ok()?;
        let renewal = Some(Renewal { hottest, lasts, per_second: real_share / lasts });
        Some(Self { staged: Rule { limit: left, ..real }, users, admitted, renewal, ..unchanged })
    }

    /// The rule of `user` in this trial.
    pub fn rule_of(&self, user: u32) -> Rule {
        match self.left.binary_search_by_key(&user, |it| it.0) {
            Ok(index) => with_left(self.real, self.left[index].1),
            Err(_) if self.users.contains(&user) => self.staged,
            Err(_) => self.real,
        }
    }

    /// Whether the clock of the limiter skips to a new period at the start of the window.
    pub const fn renews(&self) -> bool {
        self.renewal.is_some()
    }

    /// Gives each user in `aftermath` the rule that it had.
    pub fn apply(&self, aftermath: &mut Aftermath) {
        for user in aftermath.admissions.iter_mut().flatten() {
            user.rule = self.rule_of(user.key);
        }
    }
}

/// The rule of a user who has only `left` of the `real` quota. A bucket keeps its rate.
fn with_left(real: Rule, left: u32) -> Rule {
    let share = |window_us| window_us * u64::from(left) / u64::from(real.limit);
    let is_bucket = real.algorithm == Algorithm::TokenBucket;
    let window_us = if is_bucket { share(real.window_us) } else { real.window_us };
    Rule { limit: left, window_us, ..real }
}

/// The users of `trial` to whom the `earlier` rows do not leave the `real` quota, in order, with theirs.
fn left_after(earlier: &Earlier, real: Rule, trial: &Conditions) -> Vec<(u32, u32)> {
    let least = if real.algorithm == Algorithm::TokenBucket { BUCKET_MIN } else { 1.0 };
    let mut all = BTreeMap::new();
    for own in &earlier.keys {
        // Without keys, the rows are those of all users.
        let users = (0..).take(trial.shares.len().min(USERS_MAX));
        for user in users.filter(|user| own.key.is_none_or(|key| key == *user)) {
            let requests = trial.rate_of(user as usize) * trial.window;
            let left = earlier.quota_left(own, real, requests, trial.window);
            all.insert(user, whole(left.round().max(least.min(f64::from(real.limit)))));
        }
    }
    all.into_iter().filter(|(_, left)| *left != real.limit).collect()
}
