//! The Mann-Whitney U test of whether one of two distributions tends to have larger values.
//!
//! H. B. Mann and D. R. Whitney, "On a Test of Whether one of Two Random Variables is
//! Stochastically Larger than the Other" (1947). Small samples use the exact permutation
//! distribution, including ties. Larger ones use the normal approximation, with tie and continuity
//! corrections.

use std::f64::consts::SQRT_2;

use text::order::Order;

/// The largest sample size for the exact test. Beyond it, U is close to normal.
const EXACT_MAX: usize = 25;

/// The two-sided p-value for `one` and `other`; `None` if a side is empty or contains NaN.
pub(super) fn p_value(one: &[f64], other: &[f64]) -> Option<f64> {
    if one.is_empty() || other.is_empty() || one.iter().chain(other).any(|value| value.is_nan()) {
        return None;
    }
    let ranks = Ranks::of(one, other);
    Some(if one.len().max(other.len()) <= EXACT_MAX {
        ranks.exact_p_value(one.len())
    } else {
        ranks.normal_p_value(one.len(), other.len())
    })
}

/// The smallest p-value possible with samples of sizes `n` and `m`, reached when they do not
/// overlap.
pub(super) fn least_p_value(n: usize, m: usize) -> f64 {
    // 2 / (n + m choose n)
    (1..=m).fold(2.0, |p, k| p * k as f64 / (n + k) as f64).min(1.0)
}

/// The ranks of both samples, doubled so that the mean ranks of ties are integers.
struct Ranks {
    all: Vec<usize>,
    /// The rank sum of the first sample.
    sum: usize,
    /// The size of each group of equal values.
    ties: Vec<usize>,
}

impl Ranks {
    fn of(one: &[f64], other: &[f64]) -> Self {
        let mut values: Vec<(f64, bool)> = one.iter().map(|value| (*value, true)).collect();
        values.extend(other.iter().map(|value| (*value, false)));
        values.order_by(|a, b| a.0.total_cmp(&b.0));

        let mut ranks = Self { all: Vec::new(), sum: 0, ties: Vec::new() };
        for equal in values.chunk_by(|a, b| a.0.total_cmp(&b.0).is_eq()) {
            // Ranks start at 1, and tied values share their mean rank.
            let doubled = 2 * ranks.all.len() + equal.len() + 1;
            ranks.sum += doubled * equal.iter().filter(|(_, first)| *first).count();
            ranks.all.extend(equal.iter().map(|_| doubled));
            ranks.ties.push(equal.len());
        }
        ranks
    }

    /// Twice the smaller tail probability of the rank sum, over all ways to assign `n` ranks to the
    /// first sample.
    fn exact_p_value(&self, n: usize) -> f64 {
        let most: usize = self.all.iter().sum();
        // ways[k][s]: how many sets of k of the ranks have the sum s.
        let mut ways = vec![vec![0.0_f64; most + 1]; n + 1];
        ways[0][0] = 1.0;
        for (seen, &rank) in self.all.iter().enumerate() {
            for k in (0..n.min(seen + 1)).rev() {
                let (fewer, more) = ways.split_at_mut(k + 1);
                for (sum, count) in fewer[k].iter().enumerate().filter(|(_, count)| **count > 0.0) {
                    more[0][sum + rank] += count;
                }
            }
        }

        let ways = &ways[n];
        let below: f64 = ways[..=self.sum].iter().sum();
        let above: f64 = ways[self.sum..].iter().sum();
        (2.0 * below.min(above) / ways.iter().sum::<f64>()).min(1.0)
    }

    fn normal_p_value(&self, n: usize, m: usize) -> f64 {
        let pairs = (n * m) as f64;
        let total = (n + m) as f64;
        let u = self.sum as f64 / 2.0 - (n * (n + 1)) as f64 / 2.0;
        let ties: f64 = self.ties.iter().map(|&count| (count as f64).powi(3) - count as f64).sum();
        let deviation = (pairs / 12.0 * (total + 1.0 - ties / (total * (total - 1.0)))).sqrt();
        if deviation == 0.0 {
            return 1.0;
        }

        let z = (u.max(pairs - u) - pairs / 2.0 - 0.5) / deviation;
        libm::erfc(z / SQRT_2).min(1.0)
    }
}

#[cfg(test)]
mod tests;
