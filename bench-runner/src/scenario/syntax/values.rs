//! Parses scalar values: durations, counts, rates and keywords. No value is coerced silently.

use std::time::Duration;

use text::duration;

use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::yaml::{Node, Scalar, Shape};

/// An absolute duration, or a relative one such as `2x lease`, which is resolved once the lease and
/// the work duration are known.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Length {
    /// An absolute duration.
    Fixed(Duration),
    /// A multiple of the lease.
    Leases(f64),
    /// A multiple of the work duration.
    Works(f64),
}

/// The inclusive range of a valid duration.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bounds {
    /// The shortest.
    pub min: Duration,
    /// The longest.
    pub max: Duration,
}

/// The upper limit of every duration in a scenario.
pub(crate) const DAY: Duration = Duration::from_hours(24);

/// The cap on a parsed duration, in seconds. About a century exceeds every bound, but cannot
/// overflow a `Duration`.
pub(crate) const SECONDS_MAX: f64 = 3.2e9;

/// The largest multiple, as in `100x` or `2x lease`.
const FACTOR_MAX: f64 = 1e6;

impl Bounds {
    /// From `min` to a day.
    pub(crate) const fn from(min: Duration) -> Self {
        Self { min, max: DAY }
    }

    /// Returns a validation error if `length` is out of bounds.
    pub(crate) fn check(
        self,
        what: &str,
        length: Duration,
        place: Place,
    ) -> Option<ValidationError> {
        if length < self.min {
            return Some(
                ValidationError::at(place, format!("{what} is {}, too short", show(length)))
                    .remedy(format!("at least {}", show(self.min))),
            );
        }
        (length > self.max).then(|| {
            ValidationError::at(place, format!("{what} is {}, too long", show(length)))
                .remedy(format!("at most {}", show(self.max)))
        })
    }
}

/// A duration as people write it: `1m 30s`, `2ms`.
pub(crate) fn show(length: Duration) -> String {
    humantime::format_duration(length).to_string()
}

/// The scalar in `node`. Reports an error if it is empty or not a scalar.
pub(crate) fn scalar<'n>(
    what: &str,
    wanted: &str,
    node: &'n Node,
    errors: &mut Vec<ValidationError>,
) -> Option<&'n Scalar> {
    match &node.shape {
        Shape::Scalar(scalar) if !node.is_empty() => Some(scalar),
        _ => {
            errors.push(
                ValidationError::at(
                    node.place,
                    format!("{what} must be {wanted}, not {}", node.kind()),
                )
                .remedy("set a value, or remove the key to use the default"),
            );
            None
        }
    }
}

/// A duration within `bounds`.
pub(crate) fn duration(
    what: &str,
    bounds: Bounds,
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> Option<Duration> {
    if let Length::Fixed(duration) = length(what, bounds, node, errors)? {
        return Some(duration);
    }
    errors.push(
        ValidationError::at(node.place, format!("{what} cannot be a multiple"))
            .remedy("write a duration with its unit, such as 500ms"),
    );
    None
}

/// A duration within `bounds`, or a multiple of the lease or of the work.
pub(crate) fn length(
    what: &str,
    bounds: Bounds,
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> Option<Length> {
    let text = &scalar(what, "a duration with its unit", node, errors)?.text;
    match parse_length(text) {
        Ok(Length::Fixed(duration)) => {
            if let Some(error) = bounds.check(what, duration, node.place) {
                errors.push(error);
                return None;
            }
            Some(Length::Fixed(duration))
        }
        Ok(multiple) => Some(multiple),
        Err((problem, remedy)) => {
            errors
                .push(ValidationError::at(node.place, format!("{what}: {problem}")).remedy(remedy));
            None
        }
    }
}

/// Parses `250ms`, `1m 30s`, `1.5x lease`, `2x work`; the error is a problem and its remedy.
pub(crate) fn parse_length(text: &str) -> Result<Length, (String, String)> {
    if let Some(multiple) = parse_multiple(text) {
        return multiple;
    }

    let text = text.trim();
    if text.starts_with('-') {
        return Err((format!("`{text}` is negative"), "durations must be at least 0s".into()));
    }
    if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
        return Err((format!("`{text}` has no unit"), format!("write {text}s or {text}ms")));
    }

    let bad = || {
        (
            format!("`{text}` is not a duration"),
            "write a number with its unit: 500us, 2ms, 1.5s, 1m 30s".to_owned(),
        )
    };
    let (nanos, rest) = duration::read(text).ok_or_else(bad)?;
    if !rest.is_empty() {
        return Err(bad());
    }

    let seconds = (nanos / 1e9).min(SECONDS_MAX);
    let whole = Duration::try_from_secs_f64(seconds).map_err(|_| bad())?;
    Ok(Length::Fixed(whole))
}

fn parse_multiple(text: &str) -> Option<Result<Length, (String, String)>> {
    let (number, of) = text.trim().split_once('x')?;
    let of = of.trim();
    if !matches!(of, "lease" | "work") {
        return None;
    }

    let factor =
        number.trim().parse::<f64>().ok().filter(|factor| (0.0..=FACTOR_MAX).contains(factor));
    Some(match (factor, of) {
        (Some(factor), "lease") => Ok(Length::Leases(factor)),
        (Some(factor), _) => Ok(Length::Works(factor)),
        (None, _) => Err((
            format!("`{text}` is not a multiple"),
            "write a number up to 1000000, such as 1.5x lease".into(),
        )),
    })
}

/// A whole number within `min..=max`.
pub(crate) fn count(
    what: &str,
    (min, max): (u64, u64),
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> Option<u64> {
    let scalar = scalar(what, "a whole number", node, errors)?;
    match whole(scalar) {
        Ok(number) if (min..=max).contains(&number) => Some(number),
        Ok(number) => {
            errors.push(
                ValidationError::at(node.place, format!("{what} is {number}"))
                    .remedy(format!("it must be from {min} to {max}")),
            );
            None
        }
        Err(remedy) => {
            errors.push(
                ValidationError::at(
                    node.place,
                    format!("{what}: `{}` is not a whole number", scalar.text),
                )
                .remedy(remedy),
            );
            None
        }
    }
}

fn whole(scalar: &Scalar) -> Result<u64, String> {
    let text = scalar.text.as_str();
    if !scalar.plain {
        return Err("write a number, without quotes".into());
    }
    if text.len() > 1 && text.starts_with('0') && text.bytes().all(|byte| byte.is_ascii_digit()) {
        let plain = text.trim_start_matches('0');
        return Err(format!(
            "a leading zero may mean octal; write {}",
            if plain.is_empty() { "0" } else { plain }
        ));
    }
    if text.starts_with('-') {
        return Err("it must not be negative".into());
    }

    if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.parse().map_err(|_| "it is far too large".into());
    }
    match text.parse::<f64>() {
        Ok(number) if number.fract() == 0.0 && (0.0..1e15).contains(&number) => {
            Err(format!("write {number:.0}"))
        }
        _ => Err("write digits only, such as 10".into()),
    }
}

/// `true` or `false`, nothing else.
pub(crate) fn flag(what: &str, node: &Node, errors: &mut Vec<ValidationError>) -> Option<bool> {
    let scalar = scalar(what, "true or false", node, errors)?;
    match scalar.text.as_str() {
        "true" if scalar.plain => return Some(true),
        "false" if scalar.plain => return Some(false),
        _ => {}
    }

    let remedy = match scalar.text.to_lowercase().as_str() {
        "yes" | "on" | "y" | "true" | "1" => "write true",
        "no" | "off" | "n" | "false" | "0" => "write false",
        _ => "write true or false",
    };
    errors.push(
        ValidationError::at(
            node.place,
            format!("{what}: `{}` is neither true nor false", scalar.text),
        )
        .remedy(remedy),
    );
    None
}

/// The highest rate, in operations per second.
pub(crate) const MOST_PER_SECOND: f64 = 1e7;

/// Operations per second: `800/s`, `2.5/s`, `60/m`; above 0 and up to ten million per second.
pub(crate) fn rate(what: &str, node: &Node, errors: &mut Vec<ValidationError>) -> Option<f64> {
    let rate = rate_or_zero(what, node, errors)?;
    if rate > 0.0 {
        return Some(rate);
    }
    let problem = format!("{what}: `0/s` is out of range");
    errors.push(ValidationError::at(node.place, problem).remedy(RATE_RANGE));
    None
}

const RATE_RANGE: &str = "it must be above 0 and at most 10000000/s";

/// Like [`rate`], for one phase of a load, which may be quiet.
pub(crate) fn rate_or_zero(
    what: &str,
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> Option<f64> {
    let text = scalar(what, "a rate with its unit", node, errors)?.text.trim();
    let mut reject = |problem: String, remedy: String| {
        errors.push(ValidationError::at(node.place, format!("{what}: {problem}")).remedy(remedy));
        None
    };

    if text == "0" {
        return Some(0.0);
    }
    let Some((number, unit)) = text.split_once('/') else {
        return reject(format!("`{text}` has no unit"), "write it per second: 800/s".into());
    };
    let seconds = match unit.trim() {
        "s" => 1.0,
        "m" | "min" => 60.0,
        "h" => 3600.0,
        _ => return reject(format!("`{text}` is not a rate"), "write 800/s or 60/m".into()),
    };

    let digits = number.trim();
    let plain = digits.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    match digits.parse::<f64>() {
        Ok(number) if plain && number / seconds <= MOST_PER_SECOND => Some(number / seconds),
        Ok(_) if plain || digits.starts_with('-') => {
            reject(format!("`{text}` is out of range"), RATE_RANGE.into())
        }
        _ => reject(format!("`{text}` is not a rate"), "write 800/s or 60/m".into()),
    }
}

/// A multiple: `100x`, `1.5x`; above 0 and up to a million.
pub(crate) fn factor(what: &str, node: &Node, errors: &mut Vec<ValidationError>) -> Option<f64> {
    let text = scalar(what, "a multiple such as 100x", node, errors)?.text.trim();
    let number = text.strip_suffix('x').unwrap_or(text).trim();
    let plain = number.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    let factor =
        number.parse().ok().filter(|factor| plain && *factor > 0.0 && *factor <= FACTOR_MAX);
    if factor.is_none() {
        errors.push(
            ValidationError::at(node.place, format!("{what}: `{text}` is not a multiple"))
                .remedy("write a number above 0 and up to 1000000, such as 100x"),
        );
    }
    factor
}

/// Whether two single values mean the same, however they are written: `100ms` and `0.1s`, `1/s` and
/// `60/m`.
pub(crate) fn alike(one: &Node, other: &Node) -> bool {
    fn same<T: PartialEq>(one: Option<T>, other: Option<T>) -> bool {
        one.zip(other).is_some_and(|(one, other)| one == other)
    }

    let text = |node: &Node| match &node.shape {
        Shape::Scalar(scalar) => Some(scalar.text.clone()),
        _ => None,
    };
    let length = |node| parse_length(&text(node)?).ok();
    // A value that is not a rate or a multiple is simply of another type, so the errors are
    // discarded.
    let rate = |node| rate("", node, &mut Vec::new());
    let factor = |node| factor("", node, &mut Vec::new());

    same(text(one), text(other))
        || same(length(one), length(other))
        || same(rate(one), rate(other))
        || same(factor(one), factor(other))
}

/// One of `choices`, by name.
pub(crate) fn choice<T: Copy>(
    what: &str,
    choices: &[(&str, T)],
    node: &Node,
    errors: &mut Vec<ValidationError>,
) -> Option<T> {
    let names: Vec<&str> = choices.iter().map(|(name, _)| *name).collect();
    let scalar = scalar(what, &format!("one of {}", names.join(", ")), node, errors)?;
    if let Some((_, value)) = choices.iter().find(|(name, _)| *name == scalar.text) {
        return Some(*value);
    }

    errors.push(
        ValidationError::at(node.place, format!("unknown {what} `{}`", scalar.text))
            .suggest(&scalar.text, &names),
    );
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_carry_their_unit() {
        let fixed = |text| match parse_length(text) {
            Ok(Length::Fixed(duration)) => Some(duration),
            _ => None,
        };
        assert_eq!(fixed("250ms"), Some(Duration::from_millis(250)));
        assert_eq!(fixed("1m 30s"), Some(Duration::from_secs(90)));
        assert_eq!(fixed("1.5s"), Some(Duration::from_millis(1500)));
        assert_eq!(fixed("15µs"), Some(Duration::from_micros(15)));
        assert_eq!(parse_length("1.5x lease"), Ok(Length::Leases(1.5)));
        assert_eq!(parse_length("2x work"), Ok(Length::Works(2.0)));
        for bad in ["", "5", "-5s", "5 lightyears", "s", "1e3ms", "..s", "x lease", "-1x lease"] {
            assert!(parse_length(bad).is_err(), "{bad:?}");
        }
        assert!(fixed("99999999999999999999999999d").is_some_and(|length| length > DAY));
    }
}
