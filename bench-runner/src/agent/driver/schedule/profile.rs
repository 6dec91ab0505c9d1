//! The rate of a schedule over time, and when so many operations have become due.

use crate::plan::load::Leg;

/// A rate that goes evenly along each of a row of legs, and stays as it is after the last.
#[derive(Debug, Clone, PartialEq)]
pub struct Profile {
    /// Those that take time; at least one.
    stretches: Vec<Stretch>,
}

/// One leg and where it begins.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Stretch {
    /// Seconds after the start.
    begin: f64,
    /// Operations that are due before it.
    passed: f64,
    /// Operations per second at its begin.
    rate: f64,
    /// By how much that grows, per second.
    growth: f64,
}

impl Profile {
    /// Always the same rate, in operations per second.
    pub fn even(rate: f64) -> Self {
        Self { stretches: vec![Stretch { begin: 0.0, passed: 0.0, rate, growth: 0.0 }] }
    }

    /// One leg after the other; without any, nothing is ever due.
    pub fn of(legs: &[Leg]) -> Self {
        let mut stretches = Vec::with_capacity(legs.len() + 1);
        let (mut begin, mut passed, mut last) = (0.0, 0.0, 0.0);
        for leg in legs.iter().filter(|leg| !leg.length.is_zero()) {
            let length = leg.length.as_secs_f64();
            let growth = (leg.to - leg.from) / length;
            stretches.push(Stretch { begin, passed, rate: leg.from, growth });
            begin += length;
            passed += leg.operations();
            last = leg.to;
        }
        // Rounding must not leave an operation at the very end without a moment.
        stretches.push(Stretch { begin, passed, rate: last, growth: 0.0 });
        Self { stretches }
    }

    /// Seconds after the start until `operations` are due; infinite if that never happens.
    pub fn when(&self, operations: f64) -> f64 {
        let after = self.stretches.partition_point(|stretch| stretch.passed <= operations);
        let stretch = &self.stretches[after.saturating_sub(1)];
        let end = self.stretches.get(after).map_or(f64::INFINITY, |next| next.begin);
        (stretch.begin + stretch.reaches(operations - stretch.passed)).min(end)
    }
}

impl Stretch {
    /// Seconds from its begin until `operations` are due on it.
    ///
    /// Solves `rate x + growth x² / 2 = operations` in the form that divides by no small difference.
    fn reaches(&self, operations: f64) -> f64 {
        if operations <= 0.0 {
            return 0.0;
        }
        let under_root = (self.rate * self.rate + 2.0 * self.growth * operations).max(0.0);
        2.0 * operations / (self.rate + under_root.sqrt())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::Profile;
    use crate::plan::load::Leg;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn an_even_rate_divides() {
        let profile = Profile::even(800.0);
        for number in [0.0, 1.0, 2.0, 799.0, 1e9] {
            assert_eq!(profile.when(number).to_bits(), (number / 800.0).to_bits(), "{number}");
        }
    }

    #[test]
    fn a_rising_rate_is_reached_where_its_area_says() {
        // Half of the area of a ramp from 0 lies beyond the root of a half.
        let ramp = Profile::of(&[Leg { length: SECOND, from: 0.0, to: 200.0 }]);
        assert!((ramp.when(50.0) - 0.5_f64.sqrt()).abs() < 1e-12);
        assert!((ramp.when(100.0) - 1.0).abs() < 1e-12);
    }

    #[test]
    fn legs_follow_each_other_and_the_last_rate_stays() {
        let legs =
            [Leg::even(SECOND, 10.0), Leg::even(Duration::ZERO, 99.0), Leg::even(SECOND, 100.0)];
        let profile = Profile::of(&legs);
        for (operations, when) in [(5.0, 0.5), (10.0, 1.0), (60.0, 1.5), (110.0, 2.0), (210.0, 3.0)]
        {
            assert!((profile.when(operations) - when).abs() < 1e-12, "{operations}");
        }
    }

    #[test]
    fn without_a_leg_nothing_is_ever_due() {
        assert!(Profile::of(&[]).when(1.0).is_infinite());
    }
}
