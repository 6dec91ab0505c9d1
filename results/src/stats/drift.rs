//! Tells a slope in a series from its steps.
//!
//! A straight line is fitted by least squares. It replaces the steps if its slope is significant, and if it
//! explains the series better by Schwarz's criterion (BIC), which charges for each parameter.

use std::ops::Range;

use statrs::distribution::{ContinuousCDF as _, StudentsT};
use statrs::function::beta::beta_reg;

use crate::stats::change_points::level::Level;
use crate::stats::change_points::{ChangePoint, P_MAX, segments, with_excursions};

/// Fewer values have no slope, and no step either.
pub const VALUES_MIN: usize = 5;

/// A steady change over some values of a series.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Slope {
    pub(crate) values: Range<usize>,
    /// The fitted line at the first and at the last of them.
    pub(crate) ends: [f64; 2],
    pub(crate) p: f64,
    /// The sum of the squared residuals.
    misfit: f64,
}

/// The steps of `series`, and the slopes between them. All values must be finite.
pub(crate) fn steps_and_slopes(series: &[f64]) -> (Vec<ChangePoint>, Vec<Slope>) {
    let steps = with_excursions(series);
    let places: Vec<usize> = steps.iter().map(|step| step.index).collect();
    let parts = segments(&places, series.len());
    let misfit =
        |part: &Range<usize>| Level::of(&series[part.clone()]).variance * part.len() as f64;
    let count = series.len() as f64;
    let cost =
        |misfit: f64, parameters: usize| count * misfit.ln() + parameters as f64 * count.ln();

    // Each step has a place and a level.
    let stepped = || cost(parts.iter().map(misfit).sum(), 2 * steps.len());
    match slope(series, 0..series.len()) {
        Some(whole) if cost(whole.misfit, 1) <= stepped() => (Vec::new(), vec![whole]),
        _ => (steps, parts.iter().filter_map(|part| slope(series, part.clone())).collect()),
    }
}

/// The 95% interval of the mean of the latest values of `series`, as a multiple of that of the earlier ones.
pub(crate) fn latest_change(series: &[f64]) -> Option<[f64; 2]> {
    let recent = (series.len() >= VALUES_MIN).then_some(VALUES_MIN.min(series.len() / 2))?;
    let [earlier, latest] = <[_; 2]>::from(series.split_at(series.len() - recent)).map(Level::of);
    let freedom = series.len() as f64 - 2.0;
    let pooled = (earlier.count * earlier.variance + latest.count * latest.variance) / freedom;
    let error = (pooled * (1.0 / earlier.count + 1.0 / latest.count)).sqrt();
    let margin = StudentsT::new(0.0, 1.0, freedom).ok()?.inverse_cdf(0.975) * error;
    (earlier.mean > 0.0).then(|| [-margin, margin].map(|it| (latest.mean + it) / earlier.mean))
}

/// The line through these `values` of `series`, if a t-test finds that it is not level.
fn slope(series: &[f64], values: Range<usize>) -> Option<Slope> {
    let own = Some(&series[values.clone()]).filter(|own| own.len() >= VALUES_MIN)?;
    let Level { count, mean, variance } = Level::of(own);
    let middle = (count - 1.0) / 2.0;
    let centred = || (0..).map(|at: u32| f64::from(at) - middle).zip(own);

    let spread: f64 = centred().map(|(x, _)| x * x).sum();
    let rise = centred().map(|(x, y)| x * (y - mean)).sum::<f64>() / spread;
    let misfit: f64 = centred().map(|(x, y)| (y - mean - rise * x).powi(2)).sum();

    let unexplained = Some(misfit / (variance * count)).filter(|share| *share < 1.0)?;
    let p = beta_reg((count - 2.0) / 2.0, 0.5, unexplained);
    let ends = [-middle, middle].map(|x| mean + rise * x);
    (p < P_MAX).then_some(Slope { values, ends, p, misfit })
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};
    use rand_xoshiro::SplitMix64;

    use super::*;

    /// Of 200 series of 12 values with this `shape` and a noise of 3%, those with a step and those with a slope.
    fn found(shape: fn(f64) -> f64) -> [usize; 2] {
        let mut counts = [0; 2];
        for seed in 0..200 {
            let mut random = SplitMix64::seed_from_u64(seed);
            let value = |at: u32| shape(at.into()) * random.random_range(0.97..1.03);
            let (steps, slopes) = steps_and_slopes(&(0..12).map(value).collect::<Vec<_>>());
            counts[0] += usize::from(!steps.is_empty());
            counts[1] += usize::from(!slopes.is_empty());
        }
        counts
    }

    #[test]
    fn a_slope_is_told_from_a_step_and_from_noise() {
        let [steps, slopes] = found(|at| 40.0 * 0.96_f64.powf(at));
        assert!(steps <= 10 && slopes >= 190, "{steps} {slopes}");
        let [steps, slopes] = found(|at| if at < 6.0 { 40.0 } else { 30.0 });
        assert!(steps == 200 && slopes <= 2, "{steps} {slopes}");
        assert!(found(|_| 40.0)[1] <= 2);
    }

    #[test]
    fn a_slope_has_the_p_value_of_a_linear_regression() {
        // The slope is 0.99 with a standard error of 0.0597, so t is 16.6 with 3 degrees of freedom.
        let line = slope(&[1.1, 1.9, 3.2, 3.8, 5.1], 0..5).unwrap();
        assert!(
            (line.p - 0.000_478).abs() < 5e-6 && (line.ends[0] - 1.04).abs() < 1e-9,
            "{line:?}"
        );
        assert_eq!(steps_and_slopes(&[7.0; 9]), (Vec::new(), Vec::new()));
        assert_eq!(steps_and_slopes(&[]), (Vec::new(), Vec::new()));
    }
}
