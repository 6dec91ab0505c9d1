//! Student's t-test for the means of two segments, as implemented by Apache Otava.

use statrs::function::beta::beta_reg;

use crate::stats::change_points::level::Level;

/// The two-sided p-value for the difference of the means; `None` if both segments are constant and
/// equal.
pub(crate) fn p_value(one: &Level, other: &Level) -> Option<f64> {
    let freedom = one.count + other.count - 2.0;
    if freedom <= 0.0 {
        return Some(1.0);
    }

    let pooled =
        ((one.count - 1.0) * one.variance + (other.count - 1.0) * other.variance) / freedom;
    let error = (pooled * (1.0 / one.count + 1.0 / other.count)).sqrt();
    let difference = (one.mean - other.mean).abs();
    if error == 0.0 {
        return (difference > 0.0).then_some(0.0);
    }

    let t = difference / error;
    Some(beta_reg(freedom / 2.0, 0.5, freedom / (freedom + t * t)))
}
