//! The rules that say what a reply means.

use results::history::event::Outcome;
use serde_json::{Map, Value};
use strategies::internal::application::{HeaderName, Reply, Several};
use strategies::strategy::OptionError;

use super::field::field;
use super::settings::WrittenRules;
use crate::range::invalid;

/// A test that passes for any of its values.
#[derive(Debug, Clone)]
enum Condition {
    Status(Vec<u64>),
    Contains(Vec<String>),
    /// A header, and texts that it may contain.
    Header(HeaderName, Vec<String>),
    /// The steps of a path, and its values as text.
    Field(Vec<String>, Vec<String>),
}

/// A rule holds if all of its conditions do.
#[derive(Debug, Clone)]
struct Rule {
    option: &'static str,
    outcome: Outcome,
    conditions: Vec<Condition>,
}

#[derive(Debug, Clone)]
pub(crate) struct Rules(Vec<Rule>);

impl Rules {
    /// `all` has each option with its outcome. The first is required.
    pub(crate) fn new(all: &[(&'static str, Outcome, &WrittenRules)]) -> Result<Self, OptionError> {
        let mut rules = Vec::new();
        for &(option, outcome, written) in all {
            for block in Several::of(written.as_ref()) {
                let conditions = conditions(block).or_else(|why| invalid(option, why))?;
                rules.push(Rule { option, outcome, conditions });
            }
        }
        if !rules.iter().any(|it| it.outcome == Outcome::Granted) {
            return invalid(all[0].0, "a rule is required, such as { status: 200, $.code: 0 }");
        }
        Ok(Self(rules))
    }

    pub(super) fn option_for(&self, outcome: Outcome) -> Option<&'static str> {
        self.0.iter().find(|it| it.outcome == outcome).map(|it| it.option)
    }

    /// The options whose rules `reply` matches, with their outcomes.
    pub(super) fn matching<'a>(&'a self, reply: &Reply) -> Vec<(&'static str, Outcome)> {
        let json = &*reply.body;
        let has = |text: &str, words: &[String]| words.iter().any(|it| text.contains(it));
        // The rules usually test the same field.
        let mut last_read = None;
        let mut holds = |condition: &'a Condition| match condition {
            Condition::Status(codes) => codes.contains(&reply.status.into()),
            Condition::Header(name, words) => reply
                .headers
                .get_all(name)
                .iter()
                .any(|value| has(&String::from_utf8_lossy(value.as_bytes()), words)),
            // JSON may escape any character.
            Condition::Contains(words) => {
                has(&String::from_utf8_lossy(&reply.body), words)
                    || reply.body.contains(&b'\\')
                        && field(json, &[]).is_some_and(|all| has(&all.to_string(), words))
            }
            Condition::Field(steps, values) => {
                last_read.take_if(|(path, _)| *path != steps);
                let read = || (steps, field(json, steps).as_ref().map(as_text));
                let (_, text) = last_read.get_or_insert_with(read);
                text.as_ref().is_some_and(|text| values.contains(text))
            }
        };
        let matching = self.0.iter().filter(|rule| rule.conditions.iter().all(&mut holds));
        let mut found: Vec<_> = matching.map(|rule| (rule.option, rule.outcome)).collect();
        found.dedup();
        found
    }
}

/// `0` and `"0"` are the same.
pub(super) fn as_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn conditions(block: &Map<String, Value>) -> Result<Vec<Condition>, String> {
    if block.is_empty() {
        return Err(
            "a rule needs a condition: `status`, `contains` or a field, as in $.code".into()
        );
    }
    block.iter().map(|(key, value)| condition(key, value)).collect()
}

fn condition(key: &str, value: &Value) -> Result<Condition, String> {
    let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    if values.is_empty() || values.iter().any(|it| it.is_array() || it.is_object()) {
        return Err(format!("`{key}` takes a value, or a list of values"));
    }
    let texts = values.iter().map(as_text);
    if let Some(Ok(name)) = key.strip_prefix("header.").map(str::parse) {
        return Ok(Condition::Header(name, texts.collect()));
    }
    match key {
        "status" => {
            let codes = texts.map(|it| it.parse().ok().filter(|code| (100..600).contains(code)));
            let codes = codes.collect::<Option<_>>().ok_or("a status is a number, such as 200")?;
            Ok(Condition::Status(codes))
        }
        "contains" => Ok(Condition::Contains(texts.collect())),
        _ => {
            let unknown = "use `status`, `contains` or a field, as in $.data.items[0].code";
            let steps = steps(key).ok_or_else(|| format!("`{key}` is no condition; {unknown}"));
            Ok(Condition::Field(steps?, texts.collect()))
        }
    }
}

/// The names and indices in a path such as `$.data[0].code`.
pub(super) fn steps(path: &str) -> Option<Vec<String>> {
    let path = path.strip_prefix('$').filter(|it| !it.contains(['*', '?', '\'', '"']))?;
    let mut steps = path.split(['.', '[']).map(|it| it.trim_end_matches(']'));
    steps.next().filter(|it| it.is_empty())?;
    steps.map(|step| (!step.is_empty()).then(|| step.to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use strategies::internal::application::HeaderMap;

    use super::*;

    fn rules(block: &Value) -> Result<Rules, OptionError> {
        let written = ["sold", "refused", "busy"]
            .map(|it| serde_json::from_value(block[it].clone()).unwrap());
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
            found.iter().map(|it| it.0).collect::<Vec<_>>().join(" ")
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
