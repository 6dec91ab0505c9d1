//! How many there are of something, in words.

use std::fmt::Display;

/// `1 cell`, `2 cells`, `0 breaches`: `one` is what a single one is called.
pub fn quantity(count: impl Display, one: &str) -> String {
    let count = count.to_string();
    let ending = match one {
        _ if count == "1" => "",
        one if one.ends_with(['s', 'x']) || one.ends_with("ch") => "es",
        _ => "s",
    };
    format!("{count} {one}{ending}")
}

#[cfg(test)]
mod tests {
    use super::quantity;

    #[test]
    fn one_of_something_is_not_several() {
        assert_eq!(quantity(1, "cell"), "1 cell");
        assert_eq!(quantity(0_u64, "cell"), "0 cells");
        assert_eq!([1, 212].map(|count| quantity(count, "breach")), ["1 breach", "212 breaches"]);
    }
}
