//! Parses durations with units.

use std::time::Duration;

const SECONDS_PER_DAY: u64 = 86_400;

/// Parses the duration at the start of `text`, such as `80ms`, `1.5 s` or `1m 30s`. Returns it in
/// nanoseconds with the remaining text, or `None` if there is no valid duration.
pub fn read(text: &str) -> Option<(f64, &str)> {
    let mut nanos = 0.0;
    let mut rest = text;
    loop {
        let (number, tail) = split(rest, |c| c.is_ascii_digit() || c == '.');
        let (word, tail) = split(tail, char::is_alphabetic);
        nanos += number.parse::<f64>().ok()? * unit(word)?;

        rest = tail;
        if !rest.starts_with(|c: char| c.is_ascii_digit()) {
            return nanos.is_finite().then_some((nanos, rest));
        }
    }
}

/// Splits `text` into the prefix whose characters satisfy `accept`, and the rest without leading
/// whitespace.
fn split(text: &str, accept: impl Fn(char) -> bool) -> (&str, &str) {
    let end = text.find(|c| !accept(c)).unwrap_or(text.len());
    (&text[..end], text[end..].trim_start())
}

/// Nanoseconds in the unit `word`, using the same units as strategy options. Units longer than a
/// day are rejected, because `M` would mean a month.
fn unit(word: &str) -> Option<f64> {
    let unit = humantime::parse_duration(&format!("1{}", word.replace(['µ', 'μ'], "u"))).ok()?;
    (unit.as_secs() <= SECONDS_PER_DAY).then_some(unit.as_nanos() as f64)
}

/// `time` as one word with at most one decimal, such as `400ms`, `2.5s` or `24h`.
pub fn rounded(time: Duration) -> String {
    let (size, unit) = match time.as_millis() {
        0 => (1e-6, "µs"),
        1..1_000 => (1e-3, "ms"),
        1_000..180_000 => (1.0, "s"),
        180_000..3_600_000 => (60.0, "min"),
        _ => (3_600.0, "h"),
    };

    let number = time.as_secs_f64() / size;
    let scale = if number < 10.0 { 10.0 } else { 1.0 };
    format!("{}{unit}", (number * scale).round() / scale)
}

#[cfg(test)]
mod tests {
    use super::read;

    #[test]
    fn parses_a_leading_duration_and_returns_the_rest() {
        assert_eq!(read("80ms"), Some((80e6, "")));
        assert_eq!(read("1.5 s where load == closed"), Some((1.5e9, "where load == closed")));
        assert_eq!(read("1m 30s where"), Some((90e9, "where")));
        assert_eq!(read("1h30m"), Some((5_400e9, "")));
        for bad in ["", "80", "80 where", "ms", "1..5s", "-1s", "5 lightyears", "1m 30"] {
            assert_eq!(read(bad), None, "{bad}");
        }
    }
}
