//! Sizes in bytes, such as `1.5MB`.

/// The decimal units, in which sizes are shown.
const DECIMAL: [(&str, f64); 3] = [("GB", 1e9), ("MB", 1e6), ("kB", 1e3)];
/// The other units that are read.
const OTHERS: [(&str, f64); 5] =
    [("B", 1.0), ("KB", 1e3), ("KiB", 1_024.0), ("MiB", 1_048_576.0), ("GiB", 1_073_741_824.0)];

/// Parses a size. Only 0 needs no unit.
pub fn parse(word: &str) -> Option<f64> {
    let end = word.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(word.len());
    let (digits, unit) = word.split_at(end);
    let number: f64 = digits.parse().ok()?;
    if unit.is_empty() {
        return (number == 0.0).then_some(0.0);
    }

    let (_, factor) = DECIMAL.iter().chain(&OTHERS).find(|(name, _)| *name == unit)?;
    Some(number * factor).filter(|bytes| bytes.is_finite())
}

/// Formats `bytes` with three significant digits.
pub fn show(bytes: f64) -> String {
    // A value just below a unit would be rounded up to 1000 of the next smaller one.
    let Some((unit, factor)) = DECIMAL.iter().find(|(_, factor)| bytes >= 0.9995 * factor) else {
        return format!("{bytes:.0}B");
    };
    match bytes / factor {
        value if value >= 99.95 => format!("{value:.0}{unit}"),
        value if value >= 9.995 => format!("{value:.1}{unit}"),
        value => format!("{value:.2}{unit}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_needs_a_unit_and_is_shown_with_three_digits() {
        assert_eq!(["100kB", "1.5MB", "2KiB", "0"].map(parse), [1e5, 1.5e6, 2048.0, 0.0].map(Some));
        assert_eq!(["100", "MB", "1mb", "-1MB", "1.2.3MB"].map(parse), [None; 5]);
        assert_eq!([0.0, 1_500.0, 999_999.0, 27e7].map(show), ["0B", "1.50kB", "1.00MB", "270MB"]);
    }
}
