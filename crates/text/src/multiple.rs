//! Multiples such as `3x`.

/// Parses a multiple such as `3x` or `0.5x`, which must be above 0.
pub fn parse_multiple(text: &str) -> Option<f64> {
    let number: f64 = text.strip_suffix('x')?.trim().parse().ok()?;
    (number.is_finite() && number > 0.0).then_some(number)
}
