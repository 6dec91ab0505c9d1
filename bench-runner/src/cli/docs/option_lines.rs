//! Turns the JSON Schema of a strategy's or workload's options into documentation, one line per
//! option.

use serde_json::Value;

/// The deepest nesting of options that is listed.
const DEPTH_MAX: usize = 4;

/// The documentation of one option.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OptionLine {
    /// The option's name, as a dotted path if it is nested.
    pub path: String,
    /// The type of its value.
    pub form: String,
    /// Its default.
    pub default: String,
    /// Its description.
    pub meaning: String,
}

/// The options that a JSON Schema describes. Nested options are named by dotted paths.
pub(crate) fn options(schema: &Value) -> Vec<OptionLine> {
    let mut lines = Vec::new();
    collect(schema, schema, "", &mut lines, 0);
    lines
}

fn collect(root: &Value, schema: &Value, path: &str, lines: &mut Vec<OptionLine>, depth: usize) {
    let schema = resolve(root, schema);
    let Some(properties) = schema.get("properties").and_then(Value::as_object) else { return };
    for (name, property) in properties {
        let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        let inner = resolve(root, property);
        let text = |key: &str| {
            property.get(key).or_else(|| inner.get(key)).cloned().unwrap_or(Value::Null)
        };

        let description = text("description").as_str().unwrap_or_default().replace('\n', " ");
        // A default that is not a fixed value is stated in the last sentence of the description.
        let (meaning, default) = match description.split_once(" Default: ") {
            Some((meaning, default)) => {
                (meaning.to_owned(), default.trim_end_matches('.').to_owned())
            }
            None => (description, yaml(&text("default"))),
        };
        lines.push(OptionLine { path: path.clone(), form: form(root, inner), default, meaning });

        if depth < DEPTH_MAX {
            collect(root, inner, &path, lines, depth + 1);
        }
    }
}

/// `value` as a scenario would write it; empty for `null`.
fn yaml(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        Value::Object(map) if !map.is_empty() => {
            let pairs = map.iter().map(|(key, value)| format!("{key}: {}", yaml(value)));
            format!("{{ {} }}", pairs.collect::<Vec<_>>().join(", "))
        }
        other => other.to_string(),
    }
}

fn resolve<'v>(root: &'v Value, schema: &'v Value) -> &'v Value {
    let reference = schema.get("$ref").and_then(Value::as_str);
    let target = reference.and_then(|reference| root.pointer(reference.strip_prefix('#')?));
    target.unwrap_or(schema)
}

/// Describes one alternative of a union. Its nested keys have no line of their own, so they are
/// shown inline.
fn spelled(root: &Value, schema: &Value) -> String {
    let Some(keys) = resolve(root, schema).get("properties").and_then(Value::as_object) else {
        return form(root, schema);
    };
    let keys = keys.iter().map(|(name, inner)| format!("{name}: {}", spelled(root, inner)));
    format!("{{ {} }}", keys.collect::<Vec<_>>().join(", "))
}

/// Describes the type of the values that `schema` allows.
fn form(root: &Value, schema: &Value) -> String {
    let schema = resolve(root, schema);
    for key in ["oneOf", "anyOf"] {
        if let Some(forms) = schema.get(key).and_then(Value::as_array) {
            let mut forms: Vec<String> =
                forms.iter().map(|alternative| spelled(root, alternative)).collect();
            forms.dedup();
            return forms.join(" | ");
        }
    }

    if let Some(words) = schema.get("enum").and_then(Value::as_array) {
        let words: Vec<&str> = words.iter().filter_map(Value::as_str).collect();
        return words.join(" | ");
    }
    if let Some(word) = schema.get("const").and_then(Value::as_str) {
        return word.to_owned();
    }

    let kind = match schema.get("type") {
        Some(Value::String(kind)) => kind.clone(),
        Some(Value::Array(kinds)) => {
            kinds.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" | ")
        }
        _ => "any".to_owned(),
    };
    match kind.as_str() {
        "string" if schema.get("pattern").is_some() => "duration".to_owned(),
        "object" => {
            let keys = schema.get("properties").and_then(Value::as_object);
            keys.map_or_else(
                || "mapping".to_owned(),
                |keys| format!("{{ {} }}", keys.keys().cloned().collect::<Vec<_>>().join(", ")),
            )
        }
        _ => kind,
    }
}
