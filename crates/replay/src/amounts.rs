//! The numbers of a log: the work of a row, and the count of an interval.

use history::arrivals::query::{CountPer, DecimalMark, WorkUnit};

use crate::time::time_of_day;

/// The spellings of units, in values and as the last word of a column name.
const UNITS: [(WorkUnit, &[&str]); 4] = [
    (WorkUnit::Ns, &["ns", "nanos", "nanoseconds", "纳秒"]),
    (WorkUnit::Us, &["us", "µs", "μs", "usec", "micros", "microseconds", "微秒"]),
    (WorkUnit::Ms, &["ms", "msec", "millis", "milliseconds", "毫秒"]),
    (WorkUnit::S, &["s", "sec", "secs", "second", "seconds", "秒"]),
];
/// The words in the name of a column that holds a rate.
const RATE_WORDS: [&str; 6] = ["rate", "irate", "qps", "rps", "tps", "throughput"];

/// Why a cell gives no amount.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Flaw {
    Unreadable,
    /// Its point or comma may separate either thousands or a fraction.
    Ambiguous,
    /// It is a duration without a unit.
    NoUnit,
}

/// How a column writes its numbers.
#[derive(Clone, Copy)]
pub(crate) struct Notation {
    /// The decimal mark that the scenario states or the column proves.
    mark: Option<DecimalMark>,
    /// The delimiter of a table, which shows the conventions of the program that wrote it.
    delimiter: Option<u8>,
}

impl Notation {
    /// The notation of a column that starts with these `values`.
    pub(super) fn of<'a>(
        stated: Option<DecimalMark>,
        delimiter: Option<u8>,
        values: impl Iterator<Item = &'a [u8]>,
    ) -> Self {
        let mut texts = values.filter_map(|value| str::from_utf8(value).ok());
        Self { mark: stated.or_else(|| texts.find_map(|it| proven_mark(split(it).0))), delimiter }
    }

    /// Reads a duration, in microseconds. `unit` is that of a plain number.
    pub(super) fn work(self, text: &[u8], unit: Option<WorkUnit>) -> Result<f64, Flaw> {
        // Databases write an interval like a time of day.
        if memchr::memchr_iter(b':', text).count() == 2 {
            return Ok(time_of_day(text).ok_or(Flaw::Unreadable)? as f64 / 1e3);
        }

        let (value, suffix) = self.number(text)?;
        let unit = match suffix {
            "" => unit.ok_or(Flaw::NoUnit)?,
            _ => unit_named(suffix).ok_or(Flaw::Unreadable)?,
        };
        Ok(match unit {
            WorkUnit::Ns => value / 1e3,
            WorkUnit::Us => value,
            WorkUnit::Ms => value * 1e3,
            WorkUnit::S => value * 1e6,
        })
    }

    /// Reads a count, also as Grafana formats it: `1.2K req/s`. Such a unit makes it a rate.
    pub(super) fn count(self, text: &[u8]) -> Result<(f64, Option<CountPer>), Flaw> {
        let (value, suffix) = self.number(text)?;
        let (value, unit) = match suffix.strip_prefix(['K', 'k']) {
            Some(unit) => (value * 1e3, unit.trim()),
            None => (value, suffix),
        };

        let per = match unit {
            "" => None,
            "/s" | "req/s" | "ops/s" | "c/s" | "rps" | "reqps" | "qps" => Some(CountPer::Second),
            "/m" | "/min" | "req/m" | "req/min" | "ops/m" | "c/m" | "rpm" => Some(CountPer::Minute),
            _ => return Err(Flaw::Unreadable),
        };
        Ok((value, per))
    }

    /// Reads a number that is not negative, and returns it with the text after it.
    fn number(self, text: &[u8]) -> Result<(f64, &str), Flaw> {
        let text = str::from_utf8(text).map_err(|_| Flaw::Unreadable)?;
        let (digits, suffix) = split(text);
        let (decimal, thousands) = match proven_mark(digits).or(self.mark) {
            Some(DecimalMark::Comma) => (',', '.'),
            // Where a semicolon separates cells, a comma usually separates fractions.
            None if self.delimiter == Some(b';') && digits.contains(['.', ',']) => {
                return Err(Flaw::Ambiguous);
            }
            None if self.delimiter != Some(b',') && digits.contains(',') => {
                return Err(Flaw::Ambiguous);
            }
            Some(DecimalMark::Point) | None => ('.', ','),
        };

        let separates = |sign: char| sign == thousands || sign == '\'' || sign.is_whitespace();
        let value = if digits.contains(separates) || decimal == ',' {
            let (whole, fraction) = digits.split_once(decimal).unwrap_or((digits, ""));
            let mut groups = whole.split(separates).skip(1);
            if groups.any(|group| group.len() != 3) || fraction.contains(separates) {
                return Err(Flaw::Unreadable);
            }
            digits.replace(separates, "").replace(',', ".").parse()
        } else {
            digits.parse()
        };
        let value = value.ok().filter(|value: &f64| value.is_finite() && *value >= 0.0);
        Ok((value.ok_or(Flaw::Unreadable)?, suffix))
    }
}

/// The number at the start of `text`, and the rest. No unit starts with the `e` of an exponent.
fn split(text: &str) -> (&str, &str) {
    let is_numeric = |it: char| it.is_ascii_digit() || it.is_whitespace() || ".,'eE+-".contains(it);
    let (digits, suffix) = text.split_at(text.find(|it| !is_numeric(it)).unwrap_or(text.len()));
    (digits.trim(), suffix)
}

/// The decimal mark of a number, unless it has none or can be read in two ways, like `1,234`.
fn proven_mark(digits: &str) -> Option<DecimalMark> {
    let at = digits.rfind(['.', ','])?;
    let (whole, rest) = digits.split_at(at);
    let (last, other) = if rest.starts_with('.') {
        (DecimalMark::Point, DecimalMark::Comma)
    } else {
        (DecimalMark::Comma, DecimalMark::Point)
    };

    // A repeated mark separates thousands, except in a list such as the `0.012, 0.034` of nginx.
    if whole.contains(&rest[..1]) && !whole.contains(' ') {
        return Some(other);
    }
    let may_be_thousands = (1..=3).contains(&whole.len()) && whole != "0" && rest.len() == 4;
    (!may_be_thousands).then_some(last)
}

fn unit_named(word: &str) -> Option<WorkUnit> {
    let names = |spellings: &[&str]| spellings.iter().any(|it| it.eq_ignore_ascii_case(word));
    UNITS.iter().find(|(_, spellings)| names(spellings)).map(|(unit, _)| *unit)
}

/// Whether `text` is a number with a unit of time, such as `12ms`.
pub(super) fn has_unit(text: &[u8]) -> bool {
    let parts = str::from_utf8(text).map(split);
    parts.is_ok_and(|(digits, unit)| digits.parse::<f64>().is_ok() && unit_named(unit).is_some())
}

/// Whether `text` can be a duration, with or without a unit.
pub(super) fn resembles_length(text: &[u8]) -> bool {
    let is_number = |text: &str| text.parse::<f64>().is_ok_and(|it| (0.0..1e9).contains(&it));
    has_unit(text) || str::from_utf8(text).is_ok_and(is_number)
}

/// The words of a column `name` such as `lockWait_ms`, in lower case.
pub(super) fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut previous = ' ';
    for sign in name.chars() {
        if previous.is_lowercase() && sign.is_uppercase() {
            spaced.push(' ');
        }
        spaced.extend(sign.to_lowercase());
        previous = sign;
    }

    let words = spaced.split(|sign: char| !sign.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// The unit at the end of a column `name`.
pub(super) fn unit_of_column(name: &str) -> Option<WorkUnit> {
    let last = words(name).pop()?;

    // Chinese has no spaces between words.
    let is_ending = |unit: &&str| {
        last.strip_suffix(unit).is_some_and(|rest| !rest.ends_with(|it: char| it.is_ascii()))
    };
    UNITS.iter().find(|(_, spellings)| spellings.iter().any(is_ending)).map(|(unit, _)| *unit)
}

/// Whether the `name` of a column suggests a rate.
pub(super) fn names_rate(name: &str) -> bool {
    let is_rate = |word: &String| RATE_WORDS.contains(&word.as_str()) || word.starts_with("sec");
    words(name).iter().any(is_rate) || name.contains("/s") || name.contains('秒')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn work(delimiter: u8, column: &[&str]) -> Result<String, Flaw> {
        let notation = Notation::of(None, Some(delimiter), column.iter().map(|it| it.as_bytes()));
        notation.work(column[0].as_bytes(), Some(WorkUnit::Ms)).map(|us| format!("{us:.0}"))
    }

    #[test]
    fn work_has_its_own_unit_or_that_of_its_column() {
        for text in ["12.5", "12.5ms", "0.0125 s", "12500µs", "1.25e1", "00:00:00.0125", "12,5毫秒"]
        {
            assert_eq!(work(b',', &[text]).unwrap(), "12500", "{text}");
        }
        for text in ["-1", "fast", "12 kg", "inf", "1e999", "10.0.0.1", "0.012, 0.034"] {
            assert_eq!(work(b',', &[text]), Err(Flaw::Unreadable), "{text}");
        }
    }

    #[test]
    fn the_column_decides_between_thousands_and_a_fraction() {
        assert_eq!(work(b';', &["1,234", "0,5"]).unwrap(), "1234");
        assert_eq!(work(b';', &["1.234", "0,5"]).unwrap(), "1234000");
        assert_eq!(work(b';', &["1 234,5"]).unwrap(), "1234500");
        assert_eq!(work(b',', &["1,234", "7"]).unwrap(), "1234000");
        assert_eq!(work(b',', &["1.234", "7"]).unwrap(), "1234");
        assert_eq!(work(b';', &["1.234", "7"]), Err(Flaw::Ambiguous));
        assert_eq!(work(b'\t', &["1,234", "7"]), Err(Flaw::Ambiguous));
    }

    #[test]
    fn only_the_last_word_of_a_name_is_its_unit() {
        for name in ["took_ms", "durationMs", "Work (ms)", "耗时（毫秒）", "耗时毫秒", "耗时ms"]
        {
            assert_eq!(unit_of_column(name), Some(WorkUnit::Ms), "{name}");
        }
        assert_eq!(unit_of_column("lock.held_s"), Some(WorkUnit::S));
        assert_eq!(["items", "status", "ms_total", "took"].map(unit_of_column), [None; 4]);
    }
}
