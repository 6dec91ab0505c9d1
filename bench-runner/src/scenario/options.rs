//! Converts the option block of a strategy or workload from the YAML tree to the JSON that its
//! constructor takes.

use std::time::Duration;

use serde_json::{Map, Value};

use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::values::{Length, SECONDS_MAX, parse_length, show};
use crate::scenario::syntax::yaml::{Node, Scalar, Shape};

/// The base durations for relative values such as `2x lease`; `None` where unknown.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Yardsticks {
    /// The lease of the lock under test.
    pub lease: Option<Duration>,
    /// The time that the workload spends under the lock.
    pub work: Option<Duration>,
}

impl Yardsticks {
    /// Converts `length` to a duration. Fails if its reference duration is unknown or the result is
    /// out of range.
    pub(crate) fn resolve(self, length: Length) -> Result<Duration, &'static str> {
        let (factor, base) = match length {
            Length::Fixed(duration) => return Ok(duration),
            Length::Leases(factor) => {
                (factor, self.lease.ok_or("a multiple of the lease is not allowed here")?)
            }
            Length::Works(factor) => {
                (factor, self.work.ok_or("a multiple of the work is not allowed here")?)
            }
        };
        Duration::try_from_secs_f64((base.as_secs_f64() * factor).min(SECONDS_MAX))
            .map_err(|_| "the multiple is out of range")
    }
}

/// The JSON of `node`, with relative durations resolved against `yardsticks`. Invalid scalars are
/// reported and omitted.
pub(crate) fn to_json(
    node: &Node,
    yardsticks: Yardsticks,
    errors: &mut Vec<ValidationError>,
) -> Value {
    match &node.shape {
        _ if node.is_empty() => Value::Null,
        Shape::Scalar(scalar) => match scalar_to_json(scalar, yardsticks) {
            Ok(value) => value,
            Err((problem, remedy)) => {
                errors.push(ValidationError::at(node.place, problem).remedy(remedy));
                Value::Null
            }
        },
        Shape::List(items) => items.iter().map(|item| to_json(item, yardsticks, errors)).collect(),
        Shape::Map(pairs) => {
            let mut map = Map::new();
            for pair in pairs {
                let before = errors.len();
                let value = to_json(&pair.value, yardsticks, errors);
                // Omit an invalid scalar, so that it is not reported twice.
                if errors.len() == before || matches!(pair.value.shape, Shape::Map(_)) {
                    map.insert(pair.key.clone(), value);
                }
            }
            Value::Object(map)
        }
    }
}

/// Converts a scalar, and rejects one that YAML parsers read in different ways. The error is a
/// problem and its remedy.
fn scalar_to_json(scalar: &Scalar, yardsticks: Yardsticks) -> Result<Value, (String, String)> {
    let text = scalar.text.as_str();
    if let Ok(length @ (Length::Leases(_) | Length::Works(_))) = parse_length(text) {
        return yardsticks.resolve(length).map(|length| show(length).into()).map_err(|why| {
            (format!("`{text}`: {why}"), "write a duration with its unit, such as 500ms".into())
        });
    }
    if !scalar.plain {
        return Ok(text.into());
    }

    match text {
        "true" => return Ok(true.into()),
        "false" => return Ok(false.into()),
        _ => {}
    }
    let ambiguous = |remedy: String| Err((format!("`{text}` is ambiguous"), remedy));
    match text.to_lowercase().as_str() {
        "yes" | "on" | "true" | "y" => return ambiguous(format!("write true or \"{text}\"")),
        "no" | "off" | "false" | "n" => return ambiguous(format!("write false or \"{text}\"")),
        ".inf" | "+.inf" | "-.inf" | ".nan" => return ambiguous("write a number".into()),
        _ => {}
    }

    let digits = text.strip_prefix(['-', '+']).unwrap_or(text);
    let may_have_radix = digits.len() > 1
        && digits.starts_with('0')
        && digits.as_bytes().get(1).is_some_and(u8::is_ascii_alphanumeric)
        && digits.bytes().all(|byte| byte.is_ascii_hexdigit() || b"xob_".contains(&byte));
    if may_have_radix {
        return ambiguous("write a decimal number without leading zeros".into());
    }

    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text
            .parse::<u64>()
            .map(Value::from)
            .map_err(|_| (format!("`{text}` is far too large"), "write a smaller number".into()));
    }
    if digits.bytes().all(|byte| byte.is_ascii_digit())
        && let Ok(number) = text.parse::<i64>()
    {
        return Ok(number.into());
    }

    let numeric = digits.bytes().next().is_some_and(|byte| byte.is_ascii_digit() || byte == b'.');
    match text.parse::<f64>() {
        Ok(_) if numeric && text.contains(['e', 'E']) => {
            ambiguous(format!("write the digits out, or \"{text}\""))
        }
        Ok(number) if numeric => Ok(number.into()),
        _ => Ok(text.into()),
    }
}

/// The position of the value at the dotted `path` in `node`, or else of the nearest enclosing
/// block.
pub(crate) fn find(node: &Node, path: &str) -> Place {
    let mut node = node;
    let mut place = node.place;
    for step in path.split('.').filter(|step| !step.is_empty()) {
        match &node.shape {
            Shape::Map(pairs) => {
                let Some(pair) = pairs.iter().find(|pair| pair.key == step) else { return place };
                node = &pair.value;
                place = if node.is_empty() { pair.place } else { node.place };
            }
            Shape::List(items) => {
                let index = step.trim_matches(['[', ']']).parse::<usize>().ok();
                let Some(item) = index.and_then(|index| items.get(index)) else { return place };
                node = item;
                place = node.place;
            }
            Shape::Scalar(_) => return place,
        }
    }
    place
}

/// The position of the last key of the dotted `path`, if it is a key of a block.
pub(crate) fn find_key(node: &Node, path: &str) -> Option<Place> {
    let (parent, key) = path.rsplit_once('.').unwrap_or(("", path));
    let mut node = node;
    for step in parent.split('.').filter(|step| !step.is_empty()) {
        node = node.get(step)?;
    }
    let Shape::Map(pairs) = &node.shape else { return None };
    pairs.iter().find(|pair| pair.key == key).map(|pair| pair.place)
}

/// Removes the value at the dotted `path` from `value`, and returns whether there was one.
pub(crate) fn remove(value: &mut Value, path: &str) -> bool {
    let (step, rest) = path.split_once('.').unwrap_or((path, ""));
    let Value::Object(map) = value else { return false };
    if rest.is_empty() {
        return map.shift_remove(step).is_some();
    }
    match map.get_mut(step) {
        Some(inner @ Value::Object(_)) => remove(inner, rest),
        // A list or a scalar can only be removed whole.
        Some(_) => map.shift_remove(step).is_some(),
        None => false,
    }
}

/// Whether `value`, the JSON made from `node`, lacks any key that `node` has on or below the dotted
/// `path`.
pub(crate) fn lacks(node: &Node, value: &Value, path: &str) -> bool {
    let (step, rest) = path.split_once('.').unwrap_or((path, ""));
    let Shape::Map(pairs) = &node.shape else { return false };
    let mut meant = pairs.iter().filter(|pair| step.is_empty() || pair.key == step);
    meant.any(|pair| value.get(&pair.key).is_none_or(|value| lacks(&pair.value, value, rest)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plain(text: &str) -> Result<Value, (String, String)> {
        scalar_to_json(&Scalar { text: text.into(), plain: true }, Yardsticks::default())
    }

    #[test]
    fn ambiguous_scalars_are_rejected() {
        for text in ["yes", "No", "on", "010", "0x1f", "0o17", "1e3", "TRUE", ".inf"] {
            assert!(plain(text).is_err(), "{text}");
        }
        assert_eq!(plain("10"), Ok(10.into()));
        assert_eq!(plain("-3"), Ok((-3).into()));
        assert_eq!(plain("0.5"), Ok(0.5.into()));
        assert_eq!(plain("0"), Ok(0.into()));
        assert_eq!(plain("true"), Ok(true.into()));
        assert_eq!(plain("10ms"), Ok("10ms".into()));
        assert_eq!(plain("0ms"), Ok("0ms".into()));
    }

    #[test]
    fn multiples_become_durations() {
        let yardsticks = Yardsticks { lease: Some(Duration::from_millis(15)), work: None };
        let scalar = |text: &str| Scalar { text: text.into(), plain: true };
        assert_eq!(scalar_to_json(&scalar("1.5x lease"), yardsticks), Ok("22ms 500us".into()));
        assert!(scalar_to_json(&scalar("2x work"), yardsticks).is_err());
    }
}
