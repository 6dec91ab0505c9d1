//! The wordings of a message, as text between values.

use fluent_bundle::FluentResource;
use fluent_syntax::ast::{Entry, Expression, InlineExpression, Pattern, PatternElement};

/// One wording of a message. A message with a singular and a plural has two.
#[derive(Clone, Default)]
pub(super) struct Template {
    pub(super) code: &'static str,
    /// The text before the first value.
    pub(super) head: String,
    /// The name of each value, and the text after it.
    pub(super) rest: Vec<(&'static str, String)>,
    /// The number of letters outside the values.
    pub(super) letters: usize,
    /// The number of words outside the values.
    pub(super) words: usize,
}

impl Template {
    /// Appends literal `text` to the wording.
    fn then_text(mut self, text: &str) -> Self {
        match self.rest.last_mut() {
            Some((_, after)) => after.push_str(text),
            None => self.head.push_str(text),
        }
        self.letters += text.chars().filter(|it| it.is_alphabetic()).count();
        self.words += text.split(' ').filter(|word| word.contains(char::is_alphabetic)).count();
        self
    }

    /// The wordings that continue this one with `pattern`.
    fn then_pattern(self, pattern: &Pattern<&'static str>) -> Vec<Self> {
        pattern.elements.iter().fold(vec![self], |wordings, element| {
            wordings.into_iter().flat_map(|wording| wording.then_element(element)).collect()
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
