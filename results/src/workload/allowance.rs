//! Replays a rate limiter's timestamped decisions against a fixed window, sliding log or token
//! bucket.

use std::collections::VecDeque;

use history::books::{Admissions, Admitted, Algorithm, Rule};
use history::paging::array::Paged;

/// A decision of a limiter.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Decision<'a> {
    Admitted(&'a Admitted),
    Refused,
}

/// Calls `each` for the `admitted` operations and the rejections of `set` in timestamp order, with
/// the quota that remained just before each. A quota below 1 means that the limit was reached. On
/// equal timestamps admissions come first, so that a tie never makes a rejection look wrong.
pub(crate) fn replay<'a>(
    set: &Admissions,
    admitted: impl Iterator<Item = &'a Admitted>,
    mut each: impl FnMut(Decision<'a>, i64),
) {
    let admitted = admitted.collect::<Paged<_>>().sorted_by_key(|admission| admission.stamp_us);
    let refused = set.refused.iter().copied().collect::<Paged<_>>().sorted_by_key(|at| *at);
    let mut refused = refused.iter().copied().peekable();

    let mut allowance = Allowance::new(set.rule);
    for &admission in &*admitted {
        while let Some(at) = refused.next_if(|at| *at < admission.stamp_us) {
            each(Decision::Refused, allowance.left(at));
        }
        each(Decision::Admitted(admission), allowance.left(admission.stamp_us));
        allowance.admit(admission.stamp_us);
    }

    for at in refused {
        each(Decision::Refused, allowance.left(at));
    }
}

/// The remaining quota under a rule. Must be queried in time order. Every admission uses quota,
/// even one beyond the limit.
struct Allowance {
    rule: Rule,
    /// Fixed window: the index of the current window.
    window_index: u64,
    /// Fixed window: the admissions in the current window.
    window_admissions: i64,
    /// Sliding log: the timestamps of admissions within the last window.
    recent: VecDeque<u64>,
    /// Token bucket: the tokens, multiplied by the window length to keep them whole numbers.
    level: i128,
    /// Token bucket: the time of the last refill.
    refilled_at: u64,
}

impl Allowance {
    fn new(rule: Rule) -> Self {
        let full = i128::from(rule.limit) * i128::from(rule.window_us);
        Self {
            rule,
            window_index: 0,
            window_admissions: 0,
            recent: VecDeque::new(),
            level: full,
            refilled_at: 0,
        }
    }

    /// How many more requests may be admitted at `at`.
    fn left(&mut self, at: u64) -> i64 {
        let Rule { algorithm, limit, window_us } = self.rule;
        let window_us = window_us.max(1);
        match algorithm {
            Algorithm::Fixed => {
                if self.window_index != at / window_us {
                    self.window_index = at / window_us;
                    self.window_admissions = 0;
                }
                i64::from(limit) - self.window_admissions
            }
            Algorithm::SlidingLog => {
                while self.recent.front().is_some_and(|first| at - first >= window_us) {
                    self.recent.pop_front();
                }
                i64::from(limit) - i64::try_from(self.recent.len()).unwrap_or(i64::MAX)
            }
            Algorithm::TokenBucket => {
                let full = i128::from(limit) * i128::from(window_us);
                let refill = i128::from(at - self.refilled_at) * i128::from(limit);
                self.level = (self.level + refill).min(full);
                self.refilled_at = at;
                i64::try_from(self.level.div_euclid(i128::from(window_us))).unwrap_or(i64::MIN)
            }
        }
    }

    /// Records an admission. `at` must be the time last passed to [`Allowance::left`].
    fn admit(&mut self, at: u64) {
        match self.rule.algorithm {
            Algorithm::Fixed => self.window_admissions += 1,
            Algorithm::SlidingLog => self.recent.push_back(at),
            Algorithm::TokenBucket => self.level -= i128::from(self.rule.window_us.max(1)),
        }
    }
}

#[cfg(test)]
mod tests {
    use history::event::OpId;

    use super::*;

    fn left(algorithm: Algorithm, limit: u32, admitted: &[u64], refused: &[u64]) -> Vec<i64> {
        let set = Admissions {
            name: "user 0".to_owned(),
            key: 0,
            rule: Rule { algorithm, limit, window_us: 10 },
            lapse: false,
            admitted: admitted.iter().map(|&stamp_us| Admitted { op: OpId(0), stamp_us }).collect(),
            refused: refused.to_vec(),
            clock_set_back: false,
        };
        let mut left = Vec::new();
        replay(&set, set.admitted.iter(), |_, before| left.push(before));
        left
    }

    #[test]
    fn fixed_window_resets_at_its_boundary() {
        // A fixed window allows twice the limit around a window boundary.
        assert_eq!(left(Algorithm::Fixed, 2, &[8, 9, 10, 11, 12], &[9]), [2, 1, 0, 2, 1, 0]);
    }

    #[test]
    fn a_sliding_log_forgets_after_one_whole_window() {
        assert_eq!(left(Algorithm::SlidingLog, 2, &[8, 9, 17, 18, 19], &[]), [2, 1, 0, 0, 0]);
        assert_eq!(left(Algorithm::SlidingLog, 2, &[8, 9, 18, 19], &[17]), [2, 1, 0, 1, 1]);
    }

    #[test]
    fn a_bucket_is_refilled_steadily() {
        // Two tokens in 10 µs: one every 5 µs.
        assert_eq!(left(Algorithm::TokenBucket, 2, &[0, 0, 5, 9, 10], &[4]), [2, 1, 0, 1, 0, 0]);
        assert_eq!(left(Algorithm::TokenBucket, 2, &[0, 0, 100, 100, 100], &[]), [2, 1, 2, 1, 0]);
    }

    /// Compares with a brute-force count over every interval between two admissions.
    #[test]
    fn sliding_log_and_bucket_match_brute_force() {
        let mut seed = 7_u64;
        for _ in 0..300 {
            let mut next = |bound: u64| {
                seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                (seed >> 33) % bound
            };
            let limit = 1 + u32::try_from(next(4)).unwrap();
            let mut stamps: Vec<u64> = (0..12).map(|_| 1_000 + next(60)).collect();
            stamps.sort_unstable();
            for algorithm in [Algorithm::SlidingLog, Algorithm::TokenBucket] {
                let replayed: Vec<bool> =
                    left(algorithm, limit, &stamps, &[]).iter().map(|left| *left < 1).collect();
                let counted: Vec<bool> = (0..stamps.len())
                    .map(|last| {
                        (0..=last).any(|first| exceeds(algorithm, limit, &stamps[first..=last]))
                    })
                    .collect();
                assert_eq!(replayed, counted, "{algorithm:?} {limit} {stamps:?}");
            }
        }
    }

    fn exceeds(algorithm: Algorithm, limit: u32, stamps: &[u64]) -> bool {
        let count = stamps.len() as u64;
        let limit = u64::from(limit);
        let length = stamps[stamps.len() - 1] - stamps[0];
        match algorithm {
            Algorithm::TokenBucket => count * 10 > limit * 10 + limit * length,
            _ => length < 10 && count > limit,
        }
    }
}
