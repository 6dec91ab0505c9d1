//! Finds the message that has a given English text, and leaves the text of other programs alone.
//!
//! The search tries every wording whose literal text occurs in the input, and every way to split
//! the input into its values. A value that may be a message is searched in turn. The reading that
//! accounts for the most letters wins.

use std::collections::HashMap;
use std::sync::LazyLock;

use itertools::Itertools as _;

use crate::message::catalogue::{Catalogue, SAVED, USAGE, USAGE_CODES};
use crate::message::coded::{Coded, Value, is_message};
use crate::message::template::{Template, templates};
use crate::order::Ordered;

/// The longest text that is recognised, in bytes.
const LENGTH_MAX: usize = 4096;
/// The most values that are tried for one text. Saved texts are untrusted, and one with many
/// separators can be split in very many ways.
const STEPS_MAX: usize = 20_000;

/// A wording with fewer words is a *fragment*, which any program might write.
const WORDS_MIN: usize = 3;
/// The code prefixes of the fragments that lockbench writes after a name.
const LABELLED: [&str; 8] =
    ["history-", "unknown-", "gate-", "comparison-", "request-", "sql-", "no-data", USAGE_CODES];
/// The names of the values that quote a server, a library or a driver.
const QUOTES: [&str; 4] = ["error", "reason", "answer", "other"];
/// The codes of the messages whose `$why` quotes another program, unless it is one of the
/// `DIAGNOSES`.
const CONNECTION_ERRORS: [&str; 2] = ["request-unreachable", "request-unanswered"];
/// The code prefixes of the messages that explain a failed connection.
const DIAGNOSES: [&str; 5] = ["tls-", "request-", "sql-", "mysql-", "postgres-"];

/// The English wordings among which a text is looked up.
pub(super) struct Wordings(Vec<Template>);

/// The wordings of the messages that a run may save.
pub(super) static OF_RUNS: LazyLock<Wordings> = LazyLock::new(|| Wordings::of(&[&SAVED]));
/// The wordings of all messages, including help and validation errors.
pub(super) static WITH_USAGE: LazyLock<Wordings> =
    LazyLock::new(|| Wordings::of(&[&SAVED, &USAGE]));

impl Wordings {
    fn of(catalogues: &[&'static Catalogue]) -> Self {
        let all = catalogues.iter().flat_map(|catalogue| templates(&catalogue.english));
        // On a tie, a message is preferred to punctuation that joins messages.
        Self(all.ordered_by_key(|template| template.letters == 0).collect())
    }

    /// The message that accounts for the most letters of `text`, with the messages in its values.
    pub(super) fn message(&self, text: &str) -> Option<Coded> {
        Some(self.read(text)?.found)
    }

    /// Like [`Self::message`], for a line that may come from the log of another program. A fragment
    /// alone does not count as a message there.
    pub(super) fn message_in_log(&self, line: &str) -> Option<Coded> {
        Some(self.read(line).filter(Reading::stands_alone)?.found)
    }

    fn read(&self, text: &str) -> Option<Reading<Coded>> {
        if text.len() > LENGTH_MAX {
            return None;
        }

        let possible = |template: &&Template| {
            text.contains(&template.head)
                && template.rest.iter().all(|(_, after)| text.contains(after))
        };
        let templates = self.0.iter().filter(possible).collect_vec();
        Search { templates: &templates, known: HashMap::new(), steps: 0 }.best(text)
    }
}

/// What a text was recognised as.
#[derive(Clone, Default)]
struct Reading<T> {
    found: T,
    /// The number of recognised letters.
    letters: usize,
    /// Whether one of the recognised wordings is too long to be a fragment.
    is_distinct: bool,
    /// Whether the text ends in a quote, or in unknown text in place of a message.
    ends_in_quote: bool,
}

impl Reading<Coded> {
    fn has_code(&self, prefixes: &[&str]) -> bool {
        prefixes.iter().any(|prefix| self.found.code.starts_with(prefix))
    }

    /// Whether the reading counts as a message even if the text before it is unknown.
    fn stands_alone(&self) -> bool {
        self.is_distinct || self.has_code(&LABELLED)
    }
}

/// The values of one wording, by name.
type Values = Reading<Vec<(String, Value)>>;

impl Values {
    /// Reads `text` as a value: the `nested` message if there is one, or else plain text. The
    /// letters of a nested message count towards this reading.
    fn read_value(&mut self, text: &str, nested: Option<Reading<Coded>>) -> Value {
        let Some(nested) = nested else { return Value::Text(text.to_owned()) };
        self.letters += nested.letters;
        self.is_distinct |= nested.is_distinct;
        Value::Message(nested.found)
    }
}

/// The state of the search for one text.
struct Search<'a> {
    templates: &'a [&'a Template],
    /// The best reading of each substring that has been searched already.
    known: HashMap<&'a str, Option<Reading<Coded>>>,
    /// The number of values tried so far, which `STEPS_MAX` limits.
    steps: usize,
}

impl<'a> Search<'a> {
    /// The reading of the whole `text` that accounts for the most letters.
    fn best(&mut self, text: &'a str) -> Option<Reading<Coded>> {
        if let Some(known) = self.known.get(text) {
            return known.clone();
        }

        let mut matches = Vec::new();
        for template in self.templates {
            if let Some(rest) = text.strip_prefix(&template.head)
                && let Some(values) = self.values(template, 0, rest)
            {
                matches.push((template, values));
            }
        }

        // If the text can be a message with a quote, do not read it as a name followed by another
        // message.
        if matches.iter().any(|(template, _)| is_quoting(template)) {
            matches.retain(|(template, _)| is_quoting(template) || !begins_with_name(template));
        }

        let readings = matches.into_iter().map(|(template, values)| Reading {
            letters: values.letters + template.letters,
            is_distinct: values.is_distinct || template.words >= WORDS_MIN,
            ends_in_quote: values.ends_in_quote,
            found: Coded {
                code: template.code.to_owned(),
                values: values.found.into_iter().collect(),
            },
        });

        // `max_by_key` returns the last maximum, so reversing lets the first wording win a tie.
        let best = readings.filter(|it| it.letters > 0).rev().max_by_key(|it| it.letters);
        self.known.insert(text, best.clone());
        best
    }

    /// The best way to read `text` as the values of `template` from `index` on.
    fn values(&mut self, template: &Template, index: usize, text: &'a str) -> Option<Values> {
        let Some((name, after)) = template.rest.get(index) else {
            return text.is_empty().then(Values::default);
        };

        // The value ends where the literal text that follows it begins, which may be ambiguous.
        let is_last = index + 1 == template.rest.len();
        let ends = if is_last {
            vec![text.strip_suffix(after)?.len()]
        } else {
            text.match_indices(after).map(|(end, _)| end).collect()
        };

        let mut best: Option<Values> = None;
        for end in ends {
            self.steps += 1;
            if self.steps > STEPS_MAX {
                break;
            }

            let value = &text[..end];
            let later = &text[end + after.len()..];
            if name.starts_with("count") && !is_number(value) {
                continue;
            }
            let Some(mut reading) = self.values(template, index + 1, later) else { continue };
            let nested = self.nested(template, name, value);

            let starts_fragment =
                index == 0 && template.head.is_empty() && template.words < WORDS_MIN;
            if starts_fragment && !self.may_follow(template, value, nested.as_ref(), later) {
                continue;
            }
            if starts_fragment && template.code == "joined" {
                // Whether a quote ends before a list depends on the first item alone.
                reading.is_distinct = false;
            }

            if is_last && after.is_empty() {
                let is_quote = is_message(name) || QUOTES.contains(name);
                reading.ends_in_quote = nested.as_ref().map_or(is_quote, |it| it.ends_in_quote);
            }
            let value = reading.read_value(value, nested);

            // A name that occurs twice in a wording must have the same value both times.
            let consistent = reading.found.iter().all(|(other, it)| other != name || *it == value);
            if consistent && best.as_ref().is_none_or(|best| reading.letters > best.letters) {
                reading.found.push(((*name).to_owned(), value));
                best = Some(reading);
            }
        }
        best
    }

    /// The message in the `value` called `name` of `template`; `None` if the value is plain text.
    fn nested(
        &mut self,
        template: &Template,
        name: &str,
        value: &'a str,
    ) -> Option<Reading<Coded>> {
        if !is_message(name) {
            return None;
        }

        let nested = self.best(value)?;
        let is_diagnosis = nested.is_distinct && nested.has_code(&DIAGNOSES);
        if CONNECTION_ERRORS.contains(&template.code) && !is_diagnosis {
            return None;
        }
        Some(nested)
    }

    /// Whether a fragment or punctuation may follow its first `value`, which was read as `first`.
    /// If that is not a message, the `later` text may belong to it.
    fn may_follow(
        &mut self,
        template: &Template,
        value: &str,
        first: Option<&Reading<Coded>>,
        later: &'a str,
    ) -> bool {
        match first {
            Some(first) if first.ends_in_quote => {
                template.code == "joined" && self.best(later).is_some_and(|it| it.is_distinct)
            }
            Some(_) => true,
            // The message `labelled` has the same wording, and matches this text instead.
            None if template.code == "explained" => false,
            None if template.letters == 0 => self.best(later).is_some_and(|it| it.stands_alone()),
            // The source of a quote is an address. Other text before a colon, as in
            // "Connection refused: connect", is part of the quote.
            None if is_quoting(template) && !value.contains(suggests_address) => false,
            None => !value.contains(": "),
        }
    }
}

fn is_number(value: &str) -> bool {
    !value.contains(' ') && value.contains(|sign: char| sign.is_ascii_digit())
}

fn suggests_address(sign: char) -> bool {
    sign == '/' || sign.is_ascii_digit()
}

/// Whether `template` ends in a quote of another program, or is a connection error, which may.
fn is_quoting(template: &Template) -> bool {
    CONNECTION_ERRORS.contains(&template.code)
        || template
            .rest
            .last()
            .is_some_and(|(name, after)| QUOTES.contains(name) && after.is_empty())
}

/// Whether `template` begins with a value that is plain text.
fn begins_with_name(template: &Template) -> bool {
    template.head.is_empty() && template.rest.first().is_some_and(|(name, _)| !is_message(name))
}
