//! Finds the message that has a given English text.

use std::collections::HashMap;
use std::sync::LazyLock;

use fluent_bundle::FluentResource;
use fluent_syntax::ast::{Entry, Expression, InlineExpression, Pattern, PatternElement};
use itertools::Itertools as _;

use crate::text::message::catalogue;
use crate::text::message::coded::{Message, Value, is_message};

/// The longest text that is recognised, in bytes.
const LENGTH_MAX: usize = 4096;
/// The most values that are tried for one text. Saved texts are untrusted, and one with many
/// separators can be split in very many ways.
const STEPS_MAX: usize = 20_000;

/// One wording of a message. A message with a singular and a plural has two.
#[derive(Clone, Default)]
pub(super) struct Template {
    pub(super) code: &'static str,
    /// The text before the first value.
    pub(super) head: String,
    /// The name of each value, and the text after it.
    pub(super) rest: Vec<(&'static str, String)>,
    /// The number of letters outside the values.
    letters: usize,
}

impl Template {
    fn then_text(mut self, text: &str) -> Self {
        self.rest.last_mut().map_or(&mut self.head, |it| &mut it.1).push_str(text);
        self.letters += text.chars().filter(|it| it.is_alphabetic()).count();
        self
    }

    /// The wordings that continue this one with `pattern`.
    fn then_pattern(self, pattern: &Pattern<&'static str>) -> Vec<Self> {
        pattern.elements.iter().fold(vec![self], |all, element| {
            all.into_iter().flat_map(|it| it.then_element(element)).collect()
        })
    }

    fn then_element(mut self, element: &PatternElement<&'static str>) -> Vec<Self> {
        match element {
            PatternElement::TextElement { value } => vec![self.then_text(value)],
            PatternElement::Placeable { expression } => match expression {
                Expression::Select { variants, .. } => {
                    variants.iter().flat_map(|it| self.clone().then_pattern(&it.value)).collect()
                }
                Expression::Inline(InlineExpression::StringLiteral { value }) => {
                    vec![self.then_text(value)]
                }
                Expression::Inline(InlineExpression::VariableReference { id }) => {
                    self.rest.push((id.name, String::new()));
                    vec![self]
                }
                Expression::Inline(other) => unreachable!("{} uses {other:?}", self.code),
            },
        }
    }
}

/// The wordings of all `messages`.
pub(super) fn templates(messages: &'static FluentResource) -> Vec<Template> {
    let wordings = |entry: &'static Entry<&'static str>| {
        let Entry::Message(message) = entry else { return None };
        let empty = Template { code: message.id.name, ..Template::default() };
        Some(empty.then_pattern(message.value.as_ref()?))
    };
    messages.entries().filter_map(wordings).flatten().collect()
}

/// The message that accounts for the most letters of `text`, with the messages in its values.
pub(super) fn message(text: &str) -> Option<Message> {
    // On a tie, a message is preferred to punctuation that joins messages.
    static ALL: LazyLock<Vec<Template>> = LazyLock::new(|| {
        templates(&catalogue::ENGLISH).into_iter().sorted_by_key(|it| it.letters == 0).collect()
    });
    if text.len() > LENGTH_MAX {
        return None;
    }
    let possible = |it: &&Template| {
        text.contains(&it.head) && it.rest.iter().all(|(_, after)| text.contains(after))
    };
    let templates = ALL.iter().filter(possible).collect_vec();
    Search { templates: &templates, known: HashMap::new(), steps: 0 }.best(text).map(|it| it.1)
}

/// A number of recognised letters, and what they were recognised as.
type Scored<T> = (usize, T);

struct Search<'a> {
    templates: &'a [&'a Template],
    known: HashMap<&'a str, Option<Scored<Message>>>,
    steps: usize,
}

impl<'a> Search<'a> {
    fn best(&mut self, text: &'a str) -> Option<Scored<Message>> {
        if let Some(known) = self.known.get(text) {
            return known.clone();
        }
        let mut best: Option<Scored<Message>> = None;
        for template in self.templates {
            let rest = text.strip_prefix(&template.head);
            let Some((letters, values)) = rest.and_then(|it| self.values(&template.rest, it))
            else {
                continue;
            };
            let letters = letters + template.letters;
            if letters > best.as_ref().map_or(0, |it| it.0) {
                let values = values.into_iter().collect();
                best = Some((letters, Message { code: template.code.to_owned(), values }));
            }
        }
        self.known.insert(text, best.clone());
        best
    }

    /// The best way to read `text` as `parts`: values, each with the text that follows it.
    fn values(
        &mut self,
        parts: &[(&str, String)],
        text: &'a str,
    ) -> Option<Scored<Vec<(String, Value)>>> {
        let Some(((name, after), later)) = parts.split_first() else {
            return text.is_empty().then(Scored::default);
        };
        let ends = if later.is_empty() {
            vec![text.strip_suffix(after)?.len()]
        } else {
            text.match_indices(after).map(|it| it.0).collect()
        };
        let mut best: Option<Scored<Vec<_>>> = None;
        for end in ends {
            self.steps += 1;
            let value = &text[..end];
            if self.steps > STEPS_MAX || name.starts_with("count") && value.contains(' ') {
                break;
            }
            let Some((rest, mut values)) = self.values(later, &text[end + after.len()..]) else {
                continue;
            };
            let (letters, value) = match is_message(name).then(|| self.best(value)).flatten() {
                Some((letters, message)) => (rest + letters, Value::Message(message)),
                None => (rest, Value::Text(value.to_owned())),
            };
            let consistent = values.iter().all(|(other, it)| other != name || *it == value);
            if consistent && best.as_ref().is_none_or(|it| letters > it.0) {
                values.push(((*name).to_owned(), value));
                best = Some((letters, values));
            }
        }
        best
    }
}
