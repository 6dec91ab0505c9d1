//! Finds the message that has a given English text, and leaves the text of other programs alone.

use std::collections::HashMap;
use std::sync::LazyLock;

use itertools::Itertools as _;

use crate::text::message::catalogue::{Catalogue, SAVED, USAGE, USAGE_CODES};
use crate::text::message::coded::{Message, Value, is_message};
use crate::text::message::template::{Template, templates};

/// The longest text that is recognised, in bytes.
const LENGTH_MAX: usize = 4096;
/// The most values that are tried for one text. Saved texts are untrusted, and one with many
/// separators can be split in very many ways.
const STEPS_MAX: usize = 20_000;

/// A wording with fewer words is a *fragment*, which any program might write.
const WORDS_MIN: usize = 3;
/// The beginnings of the codes of the fragments that lockbench writes after a name.
const LABELLED: [&str; 8] =
    ["history-", "unknown-", "gate-", "comparison-", "request-", "sql-", "no-data", USAGE_CODES];
/// The values that quote a server, a library or a driver.
const QUOTES: [&str; 4] = ["error", "reason", "answer", "other"];
/// The messages whose `$why` is such a quote, unless it is one of the `DIAGNOSES`.
const CONNECTION_ERRORS: [&str; 2] = ["request-unreachable", "request-unanswered"];
/// The beginnings of the codes that explain a failed connection.
const DIAGNOSES: [&str; 5] = ["tls-", "request-", "sql-", "mysql-", "postgres-"];

/// The English wordings among which a text is looked up.
pub(super) struct Wordings(Vec<Template>);

pub(super) static OF_RUNS: LazyLock<Wordings> = LazyLock::new(|| Wordings::of(&[&SAVED]));
pub(super) static WITH_USAGE: LazyLock<Wordings> =
    LazyLock::new(|| Wordings::of(&[&SAVED, &USAGE]));

impl Wordings {
    fn of(catalogues: &[&'static Catalogue]) -> Self {
        let all = catalogues.iter().flat_map(|catalogue| templates(&catalogue.english));
        // On a tie, a message is preferred to punctuation that joins messages.
        Self(all.sorted_by_key(|template| template.letters == 0).collect())
    }

    /// The message that accounts for the most letters of `text`, with the messages in its values.
    pub(super) fn message(&self, text: &str) -> Option<Message> {
        Some(self.read(text)?.found)
    }

    /// The same for a line that may come from a log, which is no message if it is only a fragment.
    pub(super) fn message_in_log(&self, line: &str) -> Option<Message> {
        Some(self.read(line).filter(Reading::stands_alone)?.found)
    }

    fn read(&self, text: &str) -> Option<Reading<Message>> {
        if text.len() > LENGTH_MAX {
            return None;
        }
        let possible = |it: &&Template| {
            text.contains(&it.head) && it.rest.iter().all(|(_, after)| text.contains(after))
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
    /// Whether it has a wording that is no fragment.
    is_distinct: bool,
    /// Whether it ends in a quote, or in unknown text in place of a message.
    ends_in_quote: bool,
}

impl Reading<Message> {
    fn has_code(&self, beginnings: &[&str]) -> bool {
        beginnings.iter().any(|beginning| self.found.code.starts_with(beginning))
    }

    /// Whether it is a message even where the text before it is unknown.
    fn stands_alone(&self) -> bool {
        self.is_distinct || self.has_code(&LABELLED)
    }
}

type Values = Reading<Vec<(String, Value)>>;

struct Search<'a> {
    templates: &'a [&'a Template],
    known: HashMap<&'a str, Option<Reading<Message>>>,
    steps: usize,
}

impl<'a> Search<'a> {
    fn best(&mut self, text: &'a str) -> Option<Reading<Message>> {
        if let Some(known) = self.known.get(text) {
            return known.clone();
        }
        let mut all = Vec::new();
        for template in self.templates {
            let rest = text.strip_prefix(&template.head);
            let values = rest.and_then(|rest| self.values(template, 0, rest));
            all.extend(values.map(|values| (template, values)));
        }
        // What begins as a message with a quote is not a name followed by another message.
        if all.iter().any(|(template, _)| is_quoting(template)) {
            all.retain(|(template, _)| is_quoting(template) || !begins_with_name(template));
        }
        let readings = all.into_iter().map(|(template, values)| Reading {
            letters: values.letters + template.letters,
            is_distinct: values.is_distinct || template.words >= WORDS_MIN,
            ends_in_quote: values.ends_in_quote,
            found: Message {
                code: template.code.to_owned(),
                values: values.found.into_iter().collect(),
            },
        });
        let best = readings.filter(|it| it.letters > 0).rev().max_by_key(|it| it.letters);
        self.known.insert(text, best.clone());
        best
    }

    /// The best way to read `text` as the values of `template` from `index` on.
    fn values(&mut self, template: &Template, index: usize, text: &'a str) -> Option<Values> {
        let Some((name, after)) = template.rest.get(index) else {
            return text.is_empty().then(Values::default);
        };
        let is_last = index + 1 == template.rest.len();
        let ends = if is_last {
            vec![text.strip_suffix(after)?.len()]
        } else {
            text.match_indices(after).map(|it| it.0).collect()
        };
        let mut best: Option<Values> = None;
        for end in ends {
            self.steps += 1;
            let value = &text[..end];
            let later = &text[end + after.len()..];
            if self.steps > STEPS_MAX {
                break;
            }
            if name.starts_with("count") && !is_number(value) {
                continue;
            }
            let Some(mut all) = self.values(template, index + 1, later) else { continue };
            let may_quote = CONNECTION_ERRORS.contains(&template.code);
            let nested = is_message(name).then(|| self.best(value)).flatten();
            let nested =
                nested.filter(|it| !may_quote || it.is_distinct && it.has_code(&DIAGNOSES));
            let leads = index == 0 && template.head.is_empty() && template.words < WORDS_MIN;
            if leads && !self.may_follow(template, value, nested.as_ref(), later) {
                continue;
            }
            if leads && template.code == "joined" {
                // Whether a quote ends before a list depends on the first item alone.
                all.is_distinct = false;
            }
            if is_last && after.is_empty() {
                let is_quote = is_message(name) || QUOTES.contains(name);
                all.ends_in_quote = nested.as_ref().map_or(is_quote, |it| it.ends_in_quote);
            }
            let value = nested.map_or_else(
                || Value::Text(value.to_owned()),
                |nested| {
                    all.letters += nested.letters;
                    all.is_distinct |= nested.is_distinct;
                    Value::Message(nested.found)
                },
            );
            let consistent = all.found.iter().all(|(other, it)| other != name || *it == value);
            if consistent && best.as_ref().is_none_or(|it| all.letters > it.letters) {
                all.found.push(((*name).to_owned(), value));
                best = Some(all);
            }
        }
        best
    }

    /// Whether a fragment or punctuation may follow its first `value`, which was read as `first`.
    /// If that is not a message, the `later` text may belong to it.
    fn may_follow(
        &mut self,
        template: &Template,
        value: &str,
        first: Option<&Reading<Message>>,
        later: &'a str,
    ) -> bool {
        match first {
            Some(first) if first.ends_in_quote => {
                template.code == "joined" && self.best(later).is_some_and(|it| it.is_distinct)
            }
            Some(_) => true,
            // `labelled` has the same wording.
            None if template.code == "explained" => false,
            None if template.letters == 0 => self.best(later).is_some_and(|it| it.stands_alone()),
            // An address is quoted from, unlike the first word of "Connection refused: connect".
            None if is_quoting(template) && !value.contains(is_of_address) => false,
            None => !value.contains(": "),
        }
    }
}

fn is_number(value: &str) -> bool {
    !value.contains(' ') && value.contains(|sign: char| sign.is_ascii_digit())
}

fn is_of_address(sign: char) -> bool {
    sign == '/' || sign.is_ascii_digit()
}

fn is_quoting(template: &Template) -> bool {
    CONNECTION_ERRORS.contains(&template.code)
        || template.rest.last().is_some_and(|it| QUOTES.contains(&it.0) && it.1.is_empty())
}

fn begins_with_name(template: &Template) -> bool {
    template.head.is_empty() && template.rest.first().is_some_and(|it| !is_message(it.0))
}
