//! Sends decimals to a driver exactly as the scenario spells them, which a numeric [`Value`] cannot
//! preserve.

use serde_json::Value;

/// The prefix of a string that is to be sent as a number. It starts with a NUL, so that it does not
/// collide with real option values.
const MARK: &str = "\0number:";
/// `MARK` as encoded in JSON, with the opening quote.
const MARK_IN_JSON: &str = r#""\u0000number:"#;

/// Extracts the driver's options from `options`, and prefixes `MARK` to each string that a JSON
/// pointer in `options["numbers"]` selects.
pub(super) fn marked(options: &Value) -> Value {
    let mut driver_options = options.get("options").unwrap_or(options).clone();
    for pointer in options["numbers"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        let Some(value) = driver_options.pointer_mut(pointer) else { continue };
        let Some(text) = value.as_str() else { continue };
        if text.parse::<serde_json::Number>().is_ok() {
            *value = format!("{MARK}{text}").into();
        } else if let Ok(number) = text.parse::<f64>() {
            // A spelling that is invalid in JSON, such as `01.10`, is sent by value instead.
            *value = number.into();
        }
    }
    driver_options
}

/// Replaces each marked string in `json` with a number.
pub(super) fn unquoted(json: &str) -> String {
    let mut pieces = json.split(MARK_IN_JSON);
    let first = pieces.next().unwrap_or_default().to_owned();
    pieces.fold(first, |line, piece| line + &piece.replacen('"', "", 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listed_strings_become_numbers() {
        let options = serde_json::json!({
            "options": { "a": "3.20", "b": "3.20", "c": ["-0.50", "01.10"], "d": 0.5 },
            "numbers": ["/a", "/c/0", "/c/1"],
        });
        assert_eq!(
            unquoted(&marked(&options).to_string()),
            r#"{"a":3.20,"b":"3.20","c":[-0.50,1.1],"d":0.5}"#
        );
    }
}
