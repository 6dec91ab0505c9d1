//! Golden values from `scipy.stats.mannwhitneyu` 1.17: the exact method without ties, all
//! permutations with ties, and the asymptotic method for large samples.

use super::{least_p_value, p_value};

#[track_caller]
fn gives(one: &[f64], other: &[f64], golden: f64) {
    for (one, other) in [(one, other), (other, one)] {
        let p = p_value(one, other).unwrap();
        assert!((p - golden).abs() < 1e-12, "{p} is not {golden}");
    }
}

#[test]
fn small_samples_are_counted_exactly() {
    gives(&[1.0, 2.0, 3.0, 4.0, 5.0], &[6.0, 7.0, 8.0, 9.0, 10.0], 0.007_936_507_936_507_936);
    gives(&[1.1, 2.2, 3.3], &[2.0, 4.0], 0.8);
    gives(&[5.0, 6.0, 7.0, 8.0, 9.0, 1.0], &[2.0, 3.0, 4.0, 10.0, 11.0], 1.0);
    let one = [103.865, 104.348, 100.199, 97.706, 96.723, 100.094, 96.934, 95.69, 100.598];
    let other = [
        103.4, 104.639, 100.258, 103.015, 102.806, 98.483, 104.614, 103.962, 110.167, 103.609,
        102.566, 106.698,
    ];
    gives(&one, &other, 0.011_757_901_541_183_275);
}

#[test]
fn ties_are_counted_exactly_too() {
    gives(&[1.0, 2.0, 2.0, 3.0], &[2.0, 3.0, 4.0, 5.0], 0.2);
    gives(&[1.0, 1.0, 1.0], &[1.0, 1.0, 1.0], 1.0);
    gives(&[1.0, 1.0, 2.0], &[2.0, 3.0, 3.0, 3.0, 4.0], 0.071_428_571_428_571_42);
    gives(&[5.0, 5.0, 5.0, 6.0], &[5.0, 6.0], 1.0);
    let apart = [297.5, 297.5, 290.0, 300.0, 301.0];
    gives(&apart, &[750.0, 757.5, 760.0, 748.0, 757.5], 0.007_936_507_936_507_936);
}

#[test]
fn large_samples_use_the_normal_approximation() {
    let one: Vec<f64> = (0..60).map(f64::from).collect();
    let other: Vec<f64> = one.iter().map(|value| value + 7.5).collect();
    gives(&one, &other, 0.026_945_856_195_642_96);
    // With ties. Rounds half to even, like the code that produced the golden value.
    let halves = |from: u32| -> Vec<f64> {
        (from..from + 60).map(|value| (f64::from(value) * 0.5).round_ties_even()).collect()
    };
    gives(&halves(0), &halves(15), 3.651_045_762_860_223e-5);
}

#[test]
fn the_least_p_value_is_that_of_separate_samples() {
    assert!((least_p_value(5, 5) - 2.0 / 252.0).abs() < 1e-15);
    assert!(
        (least_p_value(3, 4) - p_value(&[1.0, 2.0, 3.0], &[4.0, 5.0, 6.0, 7.0]).unwrap()).abs()
            < 1e-15
    );
    assert!((least_p_value(1, 1) - 1.0).abs() < 1e-15);
}

#[test]
fn no_p_value_for_an_empty_sample_or_nan() {
    assert_eq!(p_value(&[], &[1.0]), None);
    assert_eq!(p_value(&[f64::NAN], &[1.0]), None);
    assert!(p_value(&[f64::INFINITY], &[1.0]).is_some());
}
