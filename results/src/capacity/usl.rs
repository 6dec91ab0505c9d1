//! Fits the Universal Scalability Law, X = λN / (1 + σ(N − 1) + κN(N − 1)).
//!
//! X is the throughput and N the number of workers. N / X is a linear combination of 1, N − 1 and
//! N(N − 1), so linear least squares finds the coefficients. Each point is scaled by X / N, so that
//! the fit minimises relative errors.

use std::array::from_fn;

use statrs::distribution::{ContinuousCDF, StudentsT};
use text::message::message;

use crate::run::capacity::Scalability;

/// The fewest points that are fitted.
const POINTS_MIN: usize = 5;
/// The largest relative error of a point in a good fit.
const ERROR_MAX: f64 = 0.1;

type Vector = [f64; 3];

/// A coefficient with its 95% confidence interval.
#[derive(Clone, Copy)]
struct Estimate {
    value: f64,
    low: f64,
    high: f64,
}

impl Estimate {
    /// The form in which [`Scalability`] saves a coefficient.
    const fn to_array(self) -> [f64; 3] {
        [self.value, self.low, self.high]
    }
}

fn dot(a: Vector, b: Vector) -> f64 {
    a[0] * b[0] + a[1] * b[1] + a[2] * b[2]
}

/// The inverse of a symmetric matrix.
fn inverse(m: [Vector; 3]) -> [Vector; 3] {
    let at = |row: usize, column: usize| m[row % 3][column % 3];
    let cofactors: [Vector; 3] = from_fn(|i| {
        from_fn(|j| at(i + 1, j + 1) * at(i + 2, j + 2) - at(i + 1, j + 2) * at(i + 2, j + 1))
    });
    cofactors.map(|row| row.map(|it| it / dot(m[0], cofactors[0])))
}

/// Fits the law to `points`, each a number of workers and its throughput.
pub(super) fn fit(points: &[(f64, f64)]) -> Scalability {
    let freedom = points.len() as f64 - 3.0;
    let student = match StudentsT::new(0.0, 1.0, freedom) {
        Ok(student) if points.len() >= POINTS_MIN => student,
        _ => {
            return Scalability::Refused(message!(
                "fit-too-few-points",
                count_min = POINTS_MIN,
                count = points.len()
            ));
        }
    };

    // Solve the normal equations. After scaling, the target value of every row is 1.
    let rows: Vec<Vector> = points
        .iter()
        .map(|(n, x)| [1.0, n - 1.0, n * (n - 1.0)].map(|term| term * x / n))
        .collect();
    let inverse = inverse(from_fn(|i| from_fn(|j| rows.iter().map(|row| row[i] * row[j]).sum())));
    let fitted = inverse.map(|it| dot(it, from_fn(|i| rows.iter().map(|row| row[i]).sum())));

    let errors = rows.iter().map(|row| (dot(*row, fitted) - 1.0).abs());
    let worst = errors.clone().fold(0.0, f64::max);
    if worst > ERROR_MAX {
        let percent = format!("{:.0}", worst * 100.0);
        return Scalability::Refused(message!("fit-point-off-curve", percent));
    }

    let variance = errors.map(|error| error * error).sum::<f64>() / freedom;
    // `fitted` is [1/λ, σ/λ, κ/λ], so λ, σ and κ are 1, `fitted[1]` and `fitted[2]`, each divided
    // by `fitted[0]`. This returns such a `value` with its 95% interval, by the delta method.
    // `second` and `third` are the derivatives of the numerator by `fitted[1]` and `fitted[2]`.
    let interval = |value: f64, second, third| {
        let gradient = [-value, second, third].map(|it| it / fitted[0]);
        let half = student.inverse_cdf(0.975)
            * (variance * dot(gradient, inverse.map(|row| dot(row, gradient)))).sqrt();
        Estimate { value, low: value - half, high: value + half }
    };
    let lambda = interval(1.0 / fitted[0], 0.0, 0.0);
    let sigma = interval(fitted[1] / fitted[0], 1.0, 0.0);
    let kappa = interval(fitted[2] / fitted[0], 0.0, 1.0);

    if !(lambda.low > 0.0 && sigma.high >= 0.0 && kappa.high >= 0.0) {
        return Scalability::Refused(message!("fit-negative-coefficient"));
    }

    // The throughput has a peak only if κ is positive, so report none if κ may be 0.
    let peak_workers =
        (kappa.low > 0.0).then(|| ((1.0 - sigma.value) / kappa.value).max(1.0).sqrt());
    Scalability::Fitted {
        lambda: lambda.to_array(),
        sigma: sigma.to_array().map(|value| value.max(0.0)),
        kappa: kappa.to_array().map(|value| value.max(0.0)),
        peak_workers,
    }
}
