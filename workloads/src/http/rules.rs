//! The rules that say what a reply means, such as `sold: { status: 200, $.code: 0 }`.
//!
//! An option such as `sold` has one or more rules, and matches if any of them does. A rule matches
//! if all of its conditions hold, and a condition holds for any of its values.

use history::event::Outcome;
use http::header::HeaderName;
use serde_json::{Map, Value};
use strategies::application::message::Reply;
use strategies::application::setup::Several;
use strategies::strategy::OptionError;

use super::excerpt::Tested;
use super::json_path::{JsonPath, as_text};
use super::settings::WrittenRules;
use crate::range::invalid;

/// The rules of all options of one request, in the order of the options.
#[derive(Debug, Clone)]
pub(crate) struct Rules(Vec<Rule>);

#[derive(Debug, Clone)]
struct Rule {
    meaning: Meaning,
    conditions: Vec<Condition>,
}

/// What a reply means if it matches a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Meaning {
    /// The option that the rule is written under, such as `sold`.
    pub(super) option: &'static str,
    pub(super) outcome: Outcome,
}

#[derive(Debug, Clone)]
enum Condition {
    /// The status is one of these.
    Status(Vec<u64>),
    /// The body contains one of these texts.
    Contains(Vec<String>),
    /// A header with this `name` contains one of the `texts`.
    Header { name: HeaderName, texts: Vec<String> },
    /// The JSON field at `path`, as text, equals one of the `values`.
    Field { path: JsonPath, values: Vec<String> },
}

impl Rules {
    /// Compiles the rules of `options`, each given with its name and the outcome that it stands
    /// for. The first option is the one for success, and must have a rule.
    pub(crate) fn new(
        options: &[(&'static str, Outcome, &WrittenRules)],
    ) -> Result<Self, OptionError> {
        let mut rules = Vec::new();
        for &(option, outcome, written) in options {
            for block in Several::of(written.as_ref()) {
                let conditions = Condition::parse_all(block).or_else(|why| invalid(option, why))?;
                rules.push(Rule { meaning: Meaning { option, outcome }, conditions });
            }
        }

        let rules = Self(rules);
        if rules.option_for(Outcome::Granted).is_none() {
            let (required, ..) = options[0];
            return invalid(required, "a rule is required, such as { status: 200, $.code: 0 }");
        }
        Ok(rules)
    }

    /// The option whose rules give `outcome`; `None` if no rule gives it.
    pub(super) fn option_for(&self, outcome: Outcome) -> Option<&'static str> {
        let rule = self.0.iter().find(|rule| rule.meaning.outcome == outcome)?;
        Some(rule.meaning.option)
    }

    /// Adds what the rules look for in a body to `tested`.
    pub(super) fn add_to(&self, tested: &mut Tested) {
        for condition in self.0.iter().flat_map(|rule| &rule.conditions) {
            match condition {
                Condition::Contains(texts) => tested.texts.extend(texts.iter().cloned()),
                Condition::Field { path, .. } => tested.fields.push(path.clone()),
                Condition::Status(_) | Condition::Header { .. } => {}
            }
        }
    }

    /// The meanings of the rules that `reply` matches, with each option listed once.
    pub(super) fn matching(&self, reply: &Reply) -> Vec<Meaning> {
        let mut matcher = Matcher { reply, last_field: None };
        let mut meanings: Vec<_> = self
            .0
            .iter()
            .filter(|rule| rule.conditions.iter().all(|condition| matcher.holds(condition)))
            .map(|rule| rule.meaning)
            .collect();

        // The rules of one option are adjacent.
        meanings.dedup();
        meanings
    }
}

impl Condition {
    /// Parses the conditions of the rule that is written as `block`.
    fn parse_all(block: &Map<String, Value>) -> Result<Vec<Self>, String> {
        if block.is_empty() {
            return Err(
                "a rule needs a condition: `status`, `contains` or a field, as in $.code".into()
            );
        }
        block.iter().map(|(key, value)| Self::parse(key, value)).collect()
    }

    fn parse(key: &str, value: &Value) -> Result<Self, String> {
        let values = match value {
            Value::Array(values) => values.as_slice(),
            single => std::slice::from_ref(single),
        };
        if values.is_empty() || values.iter().any(|value| value.is_array() || value.is_object()) {
            return Err(format!("`{key}` takes a value, or a list of values"));
        }
        let texts: Vec<_> = values.iter().map(as_text).collect();

        if key == "status" {
            let codes: Option<_> = texts.iter().map(|text| parse_status(text)).collect();
            Ok(Self::Status(codes.ok_or("a status is a number, such as 200")?))
        } else if key == "contains" {
            Ok(Self::Contains(texts))
        } else if let Some(Ok(name)) = key.strip_prefix("header.").map(str::parse) {
            Ok(Self::Header { name, texts })
        } else if let Some(path) = JsonPath::parse(key) {
            Ok(Self::Field { path, values: texts })
        } else {
            let remedy = "use `status`, `contains` or a field, as in $.data.items[0].code";
            Err(format!("`{key}` is no condition; {remedy}"))
        }
    }
}

fn parse_status(text: &str) -> Option<u64> {
    text.parse().ok().filter(|code| (100..600).contains(code))
}

/// Tests conditions against one reply.
struct Matcher<'a> {
    reply: &'a Reply,
    /// The path that was read last, and the text at it. Rules usually test the same field, so this
    /// saves parsing the body again for each.
    last_field: Option<(&'a JsonPath, Option<String>)>,
}

impl<'a> Matcher<'a> {
    fn holds(&mut self, condition: &'a Condition) -> bool {
        match condition {
            Condition::Status(codes) => codes.contains(&self.reply.status.into()),
            Condition::Contains(texts) => self.body_contains_any(texts),
            Condition::Header { name, texts } => {
                let mut values = self.reply.headers.get_all(name).iter();
                values.any(|value| contains_any(&String::from_utf8_lossy(value.as_bytes()), texts))
            }
            Condition::Field { path, values } => {
                self.field(path).is_some_and(|text| values.contains(text))
            }
        }
    }

    fn body_contains_any(&self, texts: &[String]) -> bool {
        let body = &self.reply.body;
        if contains_any(&String::from_utf8_lossy(body), texts) {
            return true;
        }

        // JSON may escape any character. Parsing and printing it again removes optional escapes.
        body.contains(&b'\\')
            && JsonPath::root()
                .find(body)
                .is_some_and(|json| contains_any(&json.to_string(), texts))
    }

    /// The text of the field at `path`; `None` if the reply has no such field.
    fn field(&mut self, path: &'a JsonPath) -> Option<&String> {
        self.last_field.take_if(|(last_path, _)| *last_path != path);

        let body = &self.reply.body;
        let (_, text) =
            self.last_field.get_or_insert_with(|| (path, path.find(body).as_ref().map(as_text)));
        text.as_ref()
    }
}

fn contains_any(haystack: &str, texts: &[String]) -> bool {
    texts.iter().any(|text| haystack.contains(text))
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use serde_json::json;

    use super::*;

    fn rules(block: &Value) -> Result<Rules, OptionError> {
        let written = ["sold", "refused", "busy"]
            .map(|option| serde_json::from_value(block[option].clone()).unwrap());
        let [sold, refused, busy] = written.each_ref();
        Rules::new(&[
            ("sold", Outcome::Granted, sold),
            ("refused", Outcome::Refused, refused),
            ("busy", Outcome::Denied, busy),
        ])
    }

    #[test]
    fn a_reply_matches_all_conditions_of_a_rule_and_any_of_their_values() {
        let rules = rules(&json!({
            "sold": { "status": 200, "$.data[0].ok": true },
            "refused": [{ "$.code": [1, 2] }, { "contains": "库存不足" }],
            "busy": { "status": 429 },
        }));
        let matched = |status, body: &'static str| {
            let found = rules.as_ref().unwrap().matching(&Reply {
                status,
                headers: HeaderMap::new(),
                body: body.into(),
            });
            found.iter().map(|meaning| meaning.option).collect::<Vec<_>>().join(" ")
        };

        assert_eq!(matched(200, r#"{"data":[{"ok":true}]}"#), "sold");
        assert_eq!(matched(500, r#"{"data":[{"ok":true}]}"#), "");
        assert_eq!(matched(200, r#"{"code":"2","msg":"库存不足"}"#), "refused");
        assert_eq!(matched(200, r#"{"msg":"\u5e93\u5b58\u4e0d\u8db3"}"#), "refused");
        assert_eq!(matched(429, r#"{"code":1}"#), "refused busy");
        assert_eq!(matched(200, "<html>"), "");
    }

    #[test]
    fn a_malformed_rule_is_rejected() {
        let malformed = [
            json!({}),
            json!([]),
            json!({ "code": 0 }),
            json!({ "$..code": 0 }),
            json!({ "$code": 0 }),
            json!({ "status": "2xx" }),
            json!({ "$.data": { "ok": true } }),
        ];
        let paths = malformed.map(|rule| rules(&json!({ "sold": rule })).unwrap_err().path);
        assert_eq!(paths, ["sold"; 7]);
    }
}
