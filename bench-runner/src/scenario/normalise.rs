//! Rewrites a scenario as it was typed into its canonical spelling, before anything reads it.
//!
//! The JSON Schema says what each value is, so names, addresses, commands and other free text are
//! never changed.

use std::sync::LazyLock;

use itertools::Itertools;
use results::comparison::column::comparable;
use results::gate::Gate;
use serde_json::{Value, json};

use crate::scenario::schema::schema;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::spelling;
use crate::scenario::syntax::yaml::{Node, Pair, Scalar, Shape};

/// The schema of scenarios, extended by the keys of a gate block and the format of a rule.
static SCHEMA: LazyLock<Value> = LazyLock::new(|| {
    let mut block =
        json!({ "versus": { "properties": { "variant": {}, "baseline": {} } }, "where": {} });
    comparable().for_each(|metric| block[metric.name] = json!({}));
    let mut schema = schema();
    schema["properties"]["gates"]["items"] = json!({ "format": "rule", "properties": block });
    schema
});

/// The schemas that a value may match.
#[derive(Default)]
struct Schemas(Vec<&'static Value>);

/// Normalises the whole tree, and drops the top-level keys that start with `x-`.
pub(super) fn scenario(root: &mut Node, errors: &mut Vec<ValidationError>) {
    if let Shape::Map(pairs) = &mut root.shape {
        pairs.retain(|pair| !pair.key.to_lowercase().starts_with("x-"));
    }
    Schemas::root().apply(root, errors);

    // The schema does not describe the contents of `variants` and `sweep`, which mirror the top
    // level.
    for pair in pairs(root) {
        match &*pair.key {
            "variants" => {
                for variant in pairs(&mut pair.value) {
                    Schemas::root().apply(&mut variant.value, errors);
                }
            }
            "sweep" => {
                for dimension in pairs(&mut pair.value) {
                    sweep(dimension, errors);
                }
                duplicates(pairs(&mut pair.value), errors);
            }
            _ => {}
        }
    }
}

fn pairs(node: &mut Node) -> &mut [Pair] {
    if let Shape::Map(pairs) = &mut node.shape { pairs } else { &mut [] }
}

/// Normalises one path of `sweep` and its values.
fn sweep(pair: &mut Pair, errors: &mut Vec<ValidationError>) {
    let mut schemas = Schemas::root();
    let mut steps: Vec<String> = pair.key.split('.').map(str::to_owned).collect();
    for step in &mut steps {
        // A step may name an item of a list, as in `strategies.redis-lua`.
        schemas.0.extend(schemas.items().0);
        schemas = schemas.property(step);
    }
    pair.key = steps.join(".");

    // Each swept value is a single one, so it must not be wrapped in a list.
    schemas.0.retain(|it| it["type"] != "array");
    wrap_in_list(&mut pair.value);
    if let Shape::List(values) = &mut pair.value.shape {
        for value in values {
            schemas.apply(value, errors);
        }
    }
}

/// Makes a single value a list of one.
fn wrap_in_list(node: &mut Node) {
    if !node.is_empty() && !matches!(node.shape, Shape::List(_)) {
        node.shape = Shape::List(vec![node.clone()]);
    }
}

fn duplicates(pairs: &[Pair], errors: &mut Vec<ValidationError>) {
    let repeated = pairs.iter().duplicates_by(|pair| &pair.key);
    errors.extend(repeated.map(|it| {
        ValidationError::at(it.place, format!("duplicate key `{}`, in another spelling", it.key))
            .remedy("remove one of them")
    }));
}

impl Schemas {
    fn root() -> Self {
        Self(vec![&SCHEMA])
    }

    /// Adds `schema`, after following its reference or splitting it into its alternatives.
    fn add(mut self, schema: &'static Value) -> Self {
        if let Some(target) =
            schema["$ref"].as_str().and_then(|it| SCHEMA.pointer(it.strip_prefix('#')?))
        {
            return self.add(target);
        }
        if let Some(choices) =
            ["anyOf", "oneOf", "allOf"].iter().find_map(|key| schema[key].as_array())
        {
            return choices.iter().fold(self, Self::add);
        }

        if schema.is_object() && schema["type"] != "null" {
            self.0.push(schema);
        }
        self
    }

    fn items(&self) -> Self {
        self.0.iter().map(|it| &it["items"]).fold(Self::default(), Self::add)
    }

    /// Corrects the spelling of `key`, and returns the schemas that its value may match.
    fn property(&self, key: &mut String) -> Self {
        let known =
            self.0.iter().filter_map(|it| it["properties"].as_object()).flat_map(|it| it.keys());
        if let Some(name) = spelling::name(key, known.map(String::as_str)) {
            name.clone_into(key);
        }

        let schema = |it: &&'static Value| match &it["additionalProperties"] {
            any if is_text(any) => any,
            _ => &it["properties"][&*key],
        };
        self.0.iter().map(schema).fold(Self::default(), Self::add)
    }

    fn apply(&self, node: &mut Node, errors: &mut Vec<ValidationError>) {
        if self.0.is_empty() {
            return;
        }
        if self.0.iter().all(|it| it["type"] == "array") {
            wrap_in_list(node);
        }

        match &mut node.shape {
            Shape::List(items) => {
                let schemas = self.items();
                for item in items {
                    schemas.apply(item, errors);
                }
            }
            Shape::Map(pairs) => {
                for pair in pairs.iter_mut() {
                    self.property(&mut pair.key).apply(&mut pair.value, errors);
                }
                duplicates(pairs, errors);
            }
            Shape::Scalar(scalar) => {
                if let Some(text) = self.0.iter().find_map(|schema| respell(scalar, schema)) {
                    scalar.text = text;
                }
                // Where the schema allows only text, treat a number such as `3.20` as a quoted
                // string.
                if scalar.text.parse::<f64>().is_ok() && self.0.iter().copied().all(is_text) {
                    scalar.plain = false;
                }
            }
        }
    }
}

fn is_text(schema: &Value) -> bool {
    (schema["type"] == "string" || schema["type"] == json!(["string", "null"]))
        && ["pattern", "enum", "const", "format"].iter().all(|key| schema[key].is_null())
}

/// The canonical spelling of a scalar that matches `schema`. Durations and rates are recognised by
/// a part of their pattern.
fn respell(Scalar { text, .. }: &Scalar, schema: &Value) -> Option<String> {
    let is = |kind: &str| schema["type"] == kind || schema["type"][0] == kind;
    let pattern = schema["pattern"].as_str().unwrap_or_default();
    if is("boolean") {
        spelling::name(text, ["true", "false"].into_iter()).map(str::to_owned)
    } else if is("integer") || is("number") {
        spelling::number(text)
    } else if pattern.contains("zµ") {
        // This is the duration pattern of strategy and workload options. It accepts the micro sign
        // (U+00B5) but not the Greek mu (U+03BC), so replace the latter with `u`.
        spelling::duration(&text.replace('μ', "u"))
    } else if pattern.contains('µ') {
        spelling::duration(text)
    } else if pattern.contains("(s|m|") {
        spelling::rate(text)
    } else if schema["format"] == "rule" {
        rule(text)
    } else {
        let words = schema["enum"].as_array().into_iter().flatten().chain([&schema["const"]]);
        spelling::name(text, words.filter_map(Value::as_str)).map(str::to_owned)
    }
}

/// The gate rule `text` in canonical spelling; `None` if the result is not a valid rule.
fn rule(text: &str) -> Option<String> {
    let is_valid = Gate::parse(text).is_ok();
    let words = ["", ""]
        .into_iter()
        .chain(text.split(' '))
        .tuple_windows()
        .map(|(subject, before, word)| {
            respell_in_rule(subject, before, word, is_valid).unwrap_or_else(|| word.to_owned())
        })
        .join(" ");
    Gate::parse(&words).is_ok().then_some(words)
}

/// The canonical spelling of `word`, which follows the words `subject` and `before` in a rule. If
/// the rule `is_valid` as written, only the names of axis values are changed.
fn respell_in_rule(subject: &str, before: &str, word: &str, is_valid: bool) -> Option<String> {
    let is_compared = before.ends_with('=');
    let precedes_user_name = |it: &str| ["baseline", "variant"].contains(&&*it.to_lowercase());
    if precedes_user_name(before) || (precedes_user_name(subject) && is_compared) {
        return None;
    }

    let axes = ["strategies", "workloads", "load", "callers", "guards", "faults"]
        .map(|axis| &SCHEMA["properties"][axis]["items"]["anyOf"][0]["enum"]);
    let names = axes.iter().filter_map(|it| it.as_array()).flatten().filter_map(Value::as_str);
    if is_compared && let Some(name) = spelling::name(word, names) {
        return Some(name.to_owned());
    }

    if is_valid {
        None
    } else if word.starts_with(char::is_alphabetic) {
        Some(word.to_lowercase().replace('_', "-"))
    } else {
        spelling::rate(word).or_else(|| spelling::number(word)).or_else(|| spelling::duration(word))
    }
}
