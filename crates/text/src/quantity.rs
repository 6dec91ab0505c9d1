//! Counts with pluralised nouns.

use std::fmt::Display;

/// Formats a count with the singular noun `one`, pluralised as needed: `1 cell`, `2 cells`,
/// `0 batches`.
pub fn quantity(count: impl Display, one: &str) -> String {
    let count = count.to_string();
    let ending = match one {
        _ if count == "1" => "",
        one if one.ends_with(['s', 'x']) || one.ends_with("ch") => "es",
        _ => "s",
    };
    format!("{count} {one}{ending}")
}

/// Rounds to this many significant `digits`, so that the value is saved and read back exactly.
pub fn significant(value: f64, digits: usize) -> f64 {
    format!("{value:.*e}", digits - 1).parse().unwrap_or(value)
}

#[cfg(test)]
mod tests {
    use super::quantity;

    #[test]
    fn noun_is_plural_unless_the_count_is_one() {
        assert_eq!(quantity(1, "cell"), "1 cell");
        assert_eq!(quantity(0_u64, "cell"), "0 cells");
        assert_eq!([1, 212].map(|count| quantity(count, "breach")), ["1 breach", "212 breaches"]);
    }
}
