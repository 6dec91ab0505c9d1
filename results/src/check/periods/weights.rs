//! How often each request of a staged window would occur in the real period.

use std::ops::Range;

use history::event::{Nanos, Outcome};
use history::paging::array::Paged;
use history::period::conditions::seconds_since;
use history::period::quota::QuotaStaging;
use history::trial::TrialFacts;

use super::episodes::Episode;
use super::request::Request;
use crate::check::trial_result::TrialMetrics;
use crate::metrics::latency::{Latencies, LatencyKind, LatencySet, Tag};
use crate::metrics::periodic::{Weighted, saved};

/// The weight of a request is the requests per second that it stands for.
pub(super) struct Weights<'a> {
    /// Empty if all moments weigh the same.
    episodes: &'a [Episode],
    /// The requests of the window.
    pub(super) requests: &'a [Request],
    pub(super) facts: &'a TrialFacts,
    /// The weight outside the episodes.
    quiet: f64,
    /// Episodes that would really overlap are divided by this, to fill the time once.
    crowding: f64,
    balance: Option<Balance>,
}

/// Factors for the decisions on the staged users of a limiter, which run out of their small quota sooner or
/// later than they really would.
struct Balance {
    users: Range<u32>,
    /// Whether the requests of the episode keep their weights.
    spares_episode: bool,
    admitted: f64,
    rejected: f64,
}

impl<'a> Weights<'a> {
    pub(super) fn of(episodes: &'a [Episode], all: &'a [Request], facts: &'a TrialFacts) -> Self {
        let first = all.partition_point(|request| request.intended < facts.window_start);
        let count = all[first..].partition_point(|request| request.is_measured(facts));
        let requests = &all[first..first + count];

        let window = seconds_since(facts.window_start, facts.window_end);
        let length = |episode: &Episode| seconds_since(episode.start, episode.end);
        let staged: f64 = episodes.iter().map(length).sum();
        let real_share: f64 = episodes.iter().map(|it| length(it) * it.per_second).sum();
        let quiet = (1.0 - real_share).max(0.0) / (window - staged);
        let weights =
            Self { episodes, requests, facts, quiet, crowding: real_share.max(1.0), balance: None };

        // Both parts of the period need a sample.
        let affected =
            requests.iter().filter(|it| weights.episode_at(it.intended).is_some()).count();
        if affected == 0 || affected == requests.len() {
            return Self { episodes: &[], quiet: window.recip(), ..weights };
        }
        weights
    }

    /// Moves weight between the admissions and the rejections of the users of `quota`, until they have their
    /// real shares.
    pub(super) fn balance(&mut self, quota: &QuotaStaging) {
        let rate = |outcome, spares_episode: bool| {
            self.per_second(|it| {
                let is_spared = spares_episode && self.episode_at(it.intended).is_some();
                quota.users.contains(&it.key) && it.outcome == outcome && !is_spared
            })
        };
        let real = quota.admitted * self.per_second(|it| quota.users.contains(&it.key));
        let excess = rate(Outcome::Granted, false) - real;

        // The rush after a renewal is real, so it loses no admissions.
        let spares_episode = excess > 0.0;
        let admitted = rate(Outcome::Granted, spares_episode);
        let rejected = rate(Outcome::Refused, spares_episode);
        let has_both_parts = !quota.renews() || !self.episodes.is_empty();
        if admitted > 0.0 && rejected > 0.0 && has_both_parts {
            let moved = excess.max(-rejected).min(admitted);
            self.balance = Some(Balance {
                users: quota.users.clone(),
                spares_episode,
                admitted: 1.0 - moved / admitted,
                rejected: 1.0 + moved / rejected,
            });
        }
    }

    pub(super) fn of_request(&self, request: &Request) -> f64 {
        let balance = self.balance.as_ref().filter(|it| {
            let is_spared = it.spares_episode && self.episode_at(request.intended).is_some();
            it.users.contains(&request.key) && !is_spared
        });
        let factor = match (balance, request.outcome) {
            (Some(balance), Outcome::Granted) => balance.admitted,
            (Some(balance), Outcome::Refused) => balance.rejected,
            _ => 1.0,
        };
        factor * self.at(request.intended)
    }

    fn episode_at(&self, moment: Nanos) -> Option<&Episode> {
        self.episodes.iter().find(|episode| (episode.start..episode.end).contains(&moment))
    }

    /// The weight of what happened at this `moment`.
    pub(super) fn at(&self, moment: Nanos) -> f64 {
        self.episode_at(moment).map_or(self.quiet, |episode| episode.per_second / self.crowding)
    }

    /// The real rate of the requests that are `wanted`.
    pub(super) fn per_second(&self, wanted: impl Fn(&Request) -> bool) -> f64 {
        self.requests.iter().filter(|it| wanted(it)).fold(0.0, |sum, it| sum + self.of_request(it))
    }

    /// Weights the response times in `metrics` and `latencies`, and returns the other weighted results.
    /// `None` if all requests weigh the same.
    pub(super) fn apply(
        &self,
        metrics: &mut TrialMetrics,
        latencies: &mut LatencySet,
    ) -> Option<Weighted> {
        if self.episodes.is_empty() && self.balance.is_none() {
            return None;
        }

        // An arrival that an overloaded generator never recorded was not served.
        let recorded = self.requests.len() as f64 / metrics.offered.max(1) as f64;
        let all = self.per_second(|_| true);
        let share = |wanted: fn(&Request) -> bool| saved(recorded * self.per_second(wanted) / all);
        let served = share(|it| it.was_served);

        let by_response = self.requests.iter().copied().collect::<Paged<_>>();
        let by_response = by_response.sorted_by_key(Request::response);
        for outcome in [Outcome::Granted, Outcome::Refused] {
            let tag = Tag::new(LatencyKind::Response, outcome);
            let Some(count) = latencies.get(tag).map(Latencies::count) else { continue };
            let weighted = self.histogram(&by_response, count as f64, |it| it.outcome == outcome);
            if weighted.count() == count {
                metrics.latencies.insert(tag.to_string(), weighted.percentiles());
                latencies.replace(tag, weighted);
            }
        }

        let offered = metrics.offered as f64;
        let answers = self.histogram(&by_response, served * offered, |it| it.was_served);
        metrics.service.as_mut()?.set_responses(&answers, metrics.offered);

        let rate = if metrics.open_load { offered * 1e9 / metrics.window_ns as f64 } else { all };
        Some(Weighted {
            in_time: share(|it| it.is_in_time),
            good: share(|it| it.is_in_time && it.outcome == Outcome::Granted),
            timeouts: share(|it| it.outcome == Outcome::Denied),
            served_per_second: saved(served * rate),
        })
    }

    /// `count` response times with the weighted distribution, and the real maximum, of the `wanted` requests.
    fn histogram(
        &self,
        by_response: &[Request],
        count: f64,
        wanted: impl Fn(&Request) -> bool,
    ) -> Latencies {
        let total = self.per_second(&wanted);
        let mut latencies = Latencies::new();
        let mut sum = 0.0;
        for request in by_response.iter().filter(|it| wanted(it)) {
            sum += self.of_request(request);
            latencies.raise_max(request.response());
            while (latencies.count() as f64) < (count * sum / total).round() {
                latencies.record(request.response());
            }
        }
        latencies
    }
}
