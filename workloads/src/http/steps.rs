//! Requests that prepare later ones, with the values and cookies that their replies leave.

use results::history::event::Outcome;
use results::text::message::text;
use strategies::internal::application::{HeaderName, Reply, SET_COOKIE};
use strategies::strategy::OptionError;

use super::cookies;
use super::field::field;
use super::request::Template;
use super::rules::{Rules, as_text, steps};
use super::settings::WrittenStep;
use super::users::{USER, UserSession};
use crate::range::invalid;

#[derive(Clone)]
enum Source {
    Field(Vec<String>),
    Header(HeaderName),
    Cookie(String),
}

#[derive(Clone)]
pub(super) struct Step {
    pub(super) template: Template,
    expect: Option<Rules>,
    captures: Vec<(String, Source)>,
}

impl Step {
    /// The steps that are `written` for `option`.
    pub(super) fn list(option: &str, written: &[WrittenStep]) -> Result<Vec<Self>, OptionError> {
        written
            .iter()
            .enumerate()
            .map(|(index, step)| Self::at(&format!("{option}.{index}"), step))
            .collect()
    }

    /// The step that is `written` at `path`.
    pub(super) fn at(path: &str, written: &WrittenStep) -> Result<Self, OptionError> {
        Self::new(written)
            .map_err(|error| OptionError { path: format!("{path}.{}", error.path), ..error })
    }

    pub(super) fn accepts(&self, reply: &Reply) -> bool {
        self.expect.as_ref().map_or(reply.status < 400, |rules| !rules.matching(reply).is_empty())
    }

    fn new(written: &WrittenStep) -> Result<Self, OptionError> {
        let mut captures = Vec::new();
        for (name, place) in &written.capture {
            if [USER, "item"].contains(&&**name) {
                return invalid("capture", format!("lockbench chooses `{name}`; use another name"));
            }
            let source = match place.split_once('.') {
                Some(("header", header)) => header.parse().ok().map(Source::Header),
                Some(("cookie", cookie)) => Some(Source::Cookie(cookie.to_owned())),
                _ => steps(place).map(Source::Field),
            };
            let Some(source) = source else {
                return invalid(
                    "capture",
                    "write a field such as $.data.token, header.NAME or cookie.NAME",
                );
            };
            captures.push((name.clone(), source));
        }
        let expect = written
            .expect
            .is_some()
            .then(|| Rules::new(&[("expect", Outcome::Granted, &written.expect)]))
            .transpose()?;
        Ok(Self { template: Template::new(written)?, expect, captures })
    }

    /// The variables of `steps` and the `later` ones, without those that an earlier step captures.
    pub(super) fn open_variables<'a>(
        steps: &'a [Self],
        later: impl Iterator<Item = &'a str>,
    ) -> impl Iterator<Item = &'a str> {
        let is_open = move |count: usize, variable: &str| {
            steps[..count].iter().flat_map(|step| &step.captures).all(|(name, _)| name != variable)
        };
        let own = steps.iter().enumerate().flat_map(move |(index, step)| {
            step.template.variables().filter(move |name| is_open(index, name))
        });
        own.chain(later.filter(move |name| is_open(steps.len(), name)))
    }

    /// Adds the cookies and values of the `reply` for `path` to `session`, or says why the step has failed.
    pub(super) fn absorb(
        &self,
        reply: &Reply,
        path: &str,
        session: &mut UserSession,
    ) -> Result<(), String> {
        for header in reply.headers.get_all(SET_COOKIE) {
            session.cookies.store(
                &String::from_utf8_lossy(header.as_bytes()),
                path,
                cookies::now(),
            );
        }
        if !self.accepts(reply) {
            return Err(text!("app-step-rejected"));
        }
        for (name, source) in &self.captures {
            let value = match source {
                Source::Field(steps) => text_at(reply, steps),
                Source::Header(header) => reply
                    .headers
                    .get(header)
                    .map(|value| String::from_utf8_lossy(value.as_bytes()).into()),
                Source::Cookie(cookie) => session.cookies.value(cookie).map(str::to_owned),
            };
            session.captured.insert(
                name.clone(),
                value
                    .filter(|value| !value.is_empty())
                    .ok_or_else(|| text!("app-step-no-value", name))?,
            );
        }
        Ok(())
    }
}

/// The words in the body of `reply` that look like tokens. A step with a wrong `capture` must not show them.
pub(super) fn possible_tokens(reply: &Reply) -> Vec<String> {
    let body = String::from_utf8_lossy(&reply.body);
    let words = body.split(|sign: char| !sign.is_ascii_alphanumeric() && !"-_.+/=".contains(sign));
    words
        .filter(|word| {
            word.len() >= 20
                || word.len() >= 6
                    && word.contains(char::is_numeric)
                    && word.contains(char::is_alphabetic)
        })
        .map(str::to_owned)
        .collect()
}

/// The field of `reply` that `steps` lead to. Without steps, it is also a body that is no JSON.
pub(super) fn text_at(reply: &Reply, steps: &[String]) -> Option<String> {
    match field(&reply.body, steps) {
        None if steps.is_empty() => Some(String::from_utf8_lossy(reply.body.trim_ascii()).into()),
        found => found.as_ref().filter(|value| !value.is_null()).map(as_text),
    }
}
