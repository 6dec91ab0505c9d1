//! Holm's correction for multiple comparisons.
//!
//! S. Holm, "A Simple Sequentially Rejective Multiple Test Procedure" (1979). It keeps the
//! probability of any false positive among all tests below the significance level, however the
//! tests depend on each other.

use text::order::Order;
/// The adjusted p-values, in the same order.
pub(super) fn adjusted(p_values: &[f64]) -> Vec<f64> {
    let mut order: Vec<usize> = (0..p_values.len()).collect();
    order.order_by(|&a, &b| p_values[a].total_cmp(&p_values[b]));

    let mut adjusted = vec![1.0; p_values.len()];
    let mut largest = 0.0_f64;
    for (place, &test) in order.iter().enumerate() {
        let remaining = (p_values.len() - place) as f64;
        largest = largest.max((p_values[test] * remaining).min(1.0));
        adjusted[test] = largest;
    }
    adjusted
}

#[cfg(test)]
mod tests {
    use super::adjusted;

    /// Expected values are those of R's `p.adjust(p, "holm")`, for sorted and unsorted input.
    #[test]
    fn adjusts_as_r_does() {
        let close = |one: &[f64], other: &[f64]| {
            assert_eq!(one.len(), other.len());
            assert!(one.iter().zip(other).all(|(a, b)| (a - b).abs() < 1e-12), "{one:?} {other:?}");
        };
        close(&adjusted(&[0.01, 0.02, 0.03, 0.04, 0.05]), &[0.05, 0.08, 0.09, 0.09, 0.09]);
        close(&adjusted(&[0.04, 0.001, 0.3]), &[0.08, 0.003, 0.3]);
        close(&adjusted(&[0.7]), &[0.7]);
        close(&adjusted(&[]), &[]);
    }
}
