//! Durations as people write them: numbers with their units.

/// Reads the duration at the begin of `text`, such as `80ms`, `1.5 s` or `1m 30s`: nanoseconds, and what stands behind it.
/// `None` if there is none.
pub fn read(text: &str) -> Option<(f64, &str)> {
    let (mut nanos, mut rest) = (0.0, text);
    loop {
        let (number, behind) = split(rest, |c| c.is_ascii_digit() || c == '.');
        let (word, behind) = split(behind, char::is_alphabetic);
        nanos += number.parse::<f64>().ok()? * unit(word)?;
        rest = behind;
        if !rest.starts_with(|c: char| c.is_ascii_digit()) {
            return nanos.is_finite().then_some((nanos, rest));
        }
    }
}

/// The characters at the begin of `text` that `belong` together, and what stands behind them and the space there.
fn split(text: &str, belong: impl Fn(char) -> bool) -> (&str, &str) {
    let end = text.find(|c| !belong(c)).unwrap_or(text.len());
    (&text[..end], text[end..].trim_start())
}

/// Nanoseconds in the unit `word`, as in the options of strategies. Nothing longer than a day: `M` would be a month.
fn unit(word: &str) -> Option<f64> {
    let unit = humantime::parse_duration(&format!("1{}", word.replace(['µ', 'μ'], "u"))).ok()?;
    (unit.as_secs() <= 86_400).then_some(unit.as_nanos() as f64)
}

#[cfg(test)]
mod tests {
    use super::read;

    #[test]
    fn a_duration_ends_where_no_number_follows() {
        assert_eq!(read("80ms"), Some((80e6, "")));
        assert_eq!(read("1.5 s where load == closed"), Some((1.5e9, "where load == closed")));
        assert_eq!(read("1m 30s where"), Some((90e9, "where")));
        assert_eq!(read("1h30m"), Some((5_400e9, "")));
        for bad in ["", "80", "80 where", "ms", "1..5s", "-1s", "5 lightyears", "1m 30"] {
            assert_eq!(read(bad), None, "{bad}");
        }
    }
}
