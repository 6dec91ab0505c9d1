//! The rate of a schedule over time, and the inverse of its cumulative operation count.

use crate::assignment::load::Leg;

/// A piecewise linear rate that stays constant after the last segment.
#[derive(Debug, Clone, PartialEq)]
pub struct Profile {
    /// The segments of non-zero duration. Never empty.
    segments: Vec<Segment>,
}

/// One linear segment of the profile.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Segment {
    /// Its start, in seconds after the start of the schedule.
    begin: f64,
    /// The number of operations scheduled before it.
    passed: f64,
    /// Its initial rate, in operations per second.
    rate: f64,
    /// The change in rate per second.
    growth: f64,
}

impl Profile {
    /// A constant rate, in operations per second.
    pub fn even(rate: f64) -> Self {
        Self { segments: vec![Segment { begin: 0.0, passed: 0.0, rate, growth: 0.0 }] }
    }

    /// Builds a profile from consecutive `legs` (periods with a constant or linearly changing
    /// rate). If `legs` is empty, no operation is ever scheduled.
    pub fn of(legs: &[Leg]) -> Self {
        let mut segments = Vec::with_capacity(legs.len() + 1);
        let mut begin = 0.0;
        let mut passed = 0.0;
        let mut last_rate = 0.0;
        for leg in legs.iter().filter(|leg| !leg.length.is_zero()) {
            let length = leg.length.as_secs_f64();
            let growth = (leg.to - leg.from) / length;
            segments.push(Segment { begin, passed, rate: leg.from, growth });
            begin += length;
            passed += leg.operations();
            last_rate = leg.to;
        }

        // An open-ended last segment, so that rounding cannot leave a final operation without a
        // time.
        segments.push(Segment { begin, passed, rate: last_rate, growth: 0.0 });
        Self { segments }
    }

    /// The time in seconds at which the cumulative count reaches `operations`; infinite if it never
    /// does.
    pub fn when(&self, operations: f64) -> f64 {
        let after = self.segments.partition_point(|segment| segment.passed <= operations);
        let segment = &self.segments[after.saturating_sub(1)];
        let end = self.segments.get(after).map_or(f64::INFINITY, |next| next.begin);
        (segment.begin + segment.reaches(operations - segment.passed)).min(end)
    }
}

impl Segment {
    /// The time in seconds from the start of this segment until it has scheduled `operations`.
    ///
    /// Solves `rate x + growth x² / 2 = operations` in the form that avoids catastrophic
    /// cancellation.
    fn reaches(&self, operations: f64) -> f64 {
        if operations <= 0.0 {
            return 0.0;
        }
        let discriminant = (self.rate * self.rate + 2.0 * self.growth * operations).max(0.0);
        2.0 * operations / (self.rate + discriminant.sqrt())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::Profile;
    use crate::assignment::load::Leg;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn constant_rate_spaces_operations_evenly() {
        let profile = Profile::even(800.0);
        for number in [0.0, 1.0, 2.0, 799.0, 1e9] {
            assert_eq!(profile.when(number).to_bits(), (number / 800.0).to_bits(), "{number}");
        }
    }

    #[test]
    fn ramp_times_follow_the_integral_of_the_rate() {
        // A ramp from 0 reaches half of its area at sqrt(1/2) of its length.
        let ramp = Profile::of(&[Leg { length: SECOND, from: 0.0, to: 200.0 }]);
        assert!((ramp.when(50.0) - 0.5_f64.sqrt()).abs() < 1e-12);
        assert!((ramp.when(100.0) - 1.0).abs() < 1e-12);
    }

    #[test]
    fn segments_run_in_order_and_the_last_rate_continues() {
        let legs =
            [Leg::even(SECOND, 10.0), Leg::even(Duration::ZERO, 99.0), Leg::even(SECOND, 100.0)];
        let profile = Profile::of(&legs);
        for (operations, when) in [(5.0, 0.5), (10.0, 1.0), (60.0, 1.5), (110.0, 2.0), (210.0, 3.0)]
        {
            assert!((profile.when(operations) - when).abs() < 1e-12, "{operations}");
        }
    }

    #[test]
    fn empty_profile_schedules_nothing() {
        assert!(Profile::of(&[]).when(1.0).is_infinite());
    }
}
