//! Estimates how much each key is wanted, and how many keys the window lacks.
//!
//! The rows of a key are a Poisson count of its rate. The distribution of those rates is fitted by
//! expectation maximisation, without assuming a shape. It shrinks the counts of evenly used keys to
//! their mean, and leaves that of a hot key as it is.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The lowest rate, in rows for each window.
const RATE_MIN: f64 = 1e-3;
/// The factor between the rates that are tried.
const RATE_STEP: f64 = 1.1;
/// A larger count is more exact than those rates, and is taken as it is.
const COUNT_MAX: u32 = 400;
const ITERATIONS: usize = 100;
/// Every rate begins with at least this weight, because a window can have keys unlike all others.
const WEIGHT_MIN: f64 = 1e-9;

/// The number of keys that have each number of rows.
pub(super) type Histogram = BTreeMap<u32, u32>;

/// The keys of a whole log, which tell what those of a short window cannot.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WholeLog {
    /// The number of its rows.
    pub rows: u64,
    /// Pairs of a number of rows and the keys that have it, in a random sample of its keys.
    pub counts: Vec<(u32, u32)>,
}

/// The keys that share one rate.
#[derive(Clone, Copy)]
pub(super) struct Class {
    /// The expected rows of each.
    pub(super) rate: f64,
    /// How many of them have a row.
    seen: f64,
}

impl Class {
    /// How many of them have no row.
    pub(super) fn unseen(self) -> f64 {
        self.seen / self.rate.exp_m1()
    }

    /// The logarithm of the chance that a key with any row has `count`, up to a constant.
    fn log_likelihood(self, count: u32) -> f64 {
        f64::from(count) * self.rate.ln() - self.rate - chance_of_a_row(self.rate).ln()
    }
}

/// The distribution of the rates of keys.
pub(super) struct Popularity(pub(super) Vec<Class>);

impl Popularity {
    /// Fits the keys of a window. Where they leave a choice, it follows the `whole` log.
    pub(super) fn of(window: &Histogram, whole: Option<&WholeLog>) -> Self {
        let mut popularity = Self::even(window);
        let rows: f64 = window.iter().map(|(it, keys)| f64::from(*it) * f64::from(*keys)).sum();
        if let Some(whole) = whole.filter(|it| it.rows as f64 > rows && !it.counts.is_empty()) {
            let counts = whole.counts.iter().copied().collect();
            popularity.begin_like(&Self::even(&counts).fitted(&counts), rows / whole.rows as f64);
        }
        popularity.fitted(window)
    }

    /// The rows that a key with this `count` would have in another window.
    pub(super) fn rate_of(&self, count: u32) -> f64 {
        if count > COUNT_MAX {
            return count.into();
        }
        let shares = self.shares(&self.likelihoods(count));
        shares.iter().zip(&self.0).map(|(share, class)| share * class.rate).sum()
    }

    fn even(counts: &Histogram) -> Self {
        let most = f64::from(counts.keys().last().copied().unwrap_or(1));
        let next = |rate: &f64| (*rate <= most).then_some(rate * RATE_STEP);
        let rates = std::iter::successors(Some(RATE_MIN), next);
        Self(rates.map(|rate| Class { rate, seen: 1.0 }).collect())
    }

    /// Takes the weights that a `whole` log has in a window with this `share` of its rows.
    fn begin_like(&mut self, whole: &Self, share: f64) {
        let seen =
            |class: &Class| (class.seen + class.unseen()) * chance_of_a_row(class.rate * share);
        let total: f64 = whole.0.iter().map(seen).sum();
        for class in &mut self.0 {
            class.seen = WEIGHT_MIN;
        }

        let last = self.0.len() - 1;
        for class in &whole.0 {
            let nearest =
                self.0.partition_point(|it| it.rate * RATE_STEP.sqrt() < class.rate * share);
            self.0[nearest.min(last)].seen += seen(class) / total;
        }
    }

    fn fitted(mut self, counts: &Histogram) -> Self {
        let likelihoods: Vec<_> = counts.keys().map(|count| self.likelihoods(*count)).collect();
        for _ in 0..ITERATIONS {
            let mut seen = vec![0.0; self.0.len()];
            for (likelihoods, keys) in likelihoods.iter().zip(counts.values()) {
                for (sum, share) in seen.iter_mut().zip(self.shares(likelihoods)) {
                    *sum += share * f64::from(*keys);
                }
            }
            for (class, seen) in self.0.iter_mut().zip(seen) {
                class.seen = seen;
            }
        }
        self
    }

    /// The likelihood of `count` in each class, relative to the highest.
    fn likelihoods(&self, count: u32) -> Vec<f64> {
        let logarithms = self.0.iter().map(|class| class.log_likelihood(count));
        let highest = logarithms.clone().fold(f64::MIN, f64::max);
        logarithms.map(|logarithm| (logarithm - highest).exp()).collect()
    }

    /// The chance that a key with these `likelihoods` is in each class.
    fn shares(&self, likelihoods: &[f64]) -> Vec<f64> {
        let weights = likelihoods.iter().zip(&self.0).map(|(it, class)| it * class.seen);
        let total: f64 = weights.clone().sum();
        weights.map(|weight| weight / total).collect()
    }
}

fn chance_of_a_row(rate: f64) -> f64 {
    -(-rate).exp_m1()
}
