//! Steps are the requests that are not measured: those of a login, those before a call, and the
//! update of a cached item. A step's reply can leave cookies and captured values in the user's
//! session, for later requests to use.

use history::event::Outcome;
use http::header::{HeaderName, SET_COOKIE};
use strategies::application::message::Reply;
use strategies::strategy::OptionError;
use text::message::text;

use super::cookies::{self, Jar};
use super::json_path::JsonPath;
use super::request::{ITEM, Template};
use super::rules::Rules;
use super::settings::{WrittenStep, nested_in};
use super::users::{USER, UserSession};
use crate::range::invalid;

/// A word of at least this length may be a token, whatever its characters.
const ANY_TOKEN_LENGTH_MIN: usize = 20;

/// A word of at least this length may be a token if it has both letters and digits.
const MIXED_TOKEN_LENGTH_MIN: usize = 6;

/// An unmeasured request, and what to take from its reply.
#[derive(Clone)]
pub(super) struct Step {
    pub(super) template: Template,
    /// The rules for a successful reply; `None` accepts any status below 400.
    pub(super) expect: Option<Rules>,
    captures: Vec<Capture>,
}

/// An entry of `capture`: a variable that takes its value from a reply.
#[derive(Clone)]
struct Capture {
    variable: String,
    source: Source,
}

/// The part of a reply that a value is captured from.
#[derive(Clone)]
enum Source {
    Field(JsonPath),
    Header(HeaderName),
    Cookie(String),
}

impl Capture {
    /// Validates the entry that captures the variable `name` from `place`.
    fn new(name: &str, place: &str) -> Result<Self, OptionError> {
        if [USER, ITEM].contains(&name) {
            return invalid("capture", format!("lockbench chooses `{name}`; use another name"));
        }

        let source = match place.split_once('.') {
            Some(("header", header)) => header.parse().ok().map(Source::Header),
            Some(("cookie", cookie)) => Some(Source::Cookie(cookie.to_owned())),
            _ => JsonPath::parse(place).map(Source::Field),
        };
        let Some(source) = source else {
            return invalid(
                "capture",
                "write a field such as $.data.token, header.NAME or cookie.NAME",
            );
        };
        Ok(Self { variable: name.to_owned(), source })
    }

    /// The value in `reply`, or in the user's `cookies`; `None` if it is missing or empty.
    fn read(&self, reply: &Reply, cookies: &Jar) -> Option<String> {
        let value = match &self.source {
            Source::Field(path) => path.find_text(&reply.body)?,
            Source::Header(name) => {
                String::from_utf8_lossy(reply.headers.get(name)?.as_bytes()).into()
            }
            Source::Cookie(name) => cookies.value(name)?.to_owned(),
        };
        if value.is_empty() { None } else { Some(value) }
    }
}

impl Step {
    /// Compiles the list of steps that is `written` under `option`.
    pub(super) fn list(option: &str, written: &[WrittenStep]) -> Result<Vec<Self>, OptionError> {
        written
            .iter()
            .enumerate()
            .map(|(index, step)| Self::new(&format!("{option}.{index}"), step))
            .collect()
    }

    /// Compiles the step that is `written` at `option_path`.
    pub(super) fn new(option_path: &str, written: &WrittenStep) -> Result<Self, OptionError> {
        Self::compile(written).map_err(|error| nested_in(option_path, error))
    }

    /// The paths in the errors are relative to the step.
    fn compile(written: &WrittenStep) -> Result<Self, OptionError> {
        let mut captures = Vec::new();
        for (name, place) in &written.capture {
            captures.push(Capture::new(name, place)?);
        }

        let expect = if written.expect.is_some() {
            Some(Rules::new(&[("expect", Outcome::Granted, &written.expect)])?)
        } else {
            None
        };
        Ok(Self { template: Template::new(written)?, expect, captures })
    }

    /// Whether `reply` says that the step succeeded.
    pub(super) fn accepts(&self, reply: &Reply) -> bool {
        match &self.expect {
            Some(rules) => !rules.matching(reply).is_empty(),
            None => reply.status < 400,
        }
    }

    fn captures(&self, variable: &str) -> bool {
        self.captures.iter().any(|capture| capture.variable == variable)
    }

    /// The variables that are used before any of `steps` has captured them, either by the steps
    /// themselves or by the requests that follow, which use the `later` variables.
    pub(super) fn uncaptured_variables<'a>(
        steps: &'a [Self],
        later: impl Iterator<Item = &'a str>,
    ) -> impl Iterator<Item = &'a str> {
        let is_captured =
            |earlier: &[Self], name: &str| earlier.iter().any(|step| step.captures(name));

        let in_steps = steps.iter().enumerate().flat_map(move |(index, step)| {
            step.template.variables().filter(move |name| !is_captured(&steps[..index], name))
        });
        in_steps.chain(later.filter(move |name| !is_captured(steps, name)))
    }

    /// Adds the cookies and the captured values of `reply` to `session`, or says why the step
    /// failed. `request_path` is the path that the step was sent to.
    pub(super) fn update_session(
        &self,
        reply: &Reply,
        request_path: &str,
        session: &mut UserSession,
    ) -> Result<(), String> {
        for header in reply.headers.get_all(SET_COOKIE) {
            let header = String::from_utf8_lossy(header.as_bytes());
            session.cookies.store(&header, request_path, cookies::now());
        }

        if !self.accepts(reply) {
            return Err(text!("app-step-rejected"));
        }

        for capture in &self.captures {
            let name = &capture.variable;
            let Some(value) = capture.read(reply, &session.cookies) else {
                return Err(text!("app-step-no-value", name));
            };
            session.captured.insert(name.clone(), value);
        }
        Ok(())
    }
}

/// The words in the body of `reply` that look like tokens. If `capture` names the wrong field, the
/// reply is shown with a token that lockbench does not know, so all of these are masked.
pub(super) fn possible_tokens(reply: &Reply) -> Vec<String> {
    let is_in_token = |c: char| c.is_ascii_alphanumeric() || "-_.+/=".contains(c);
    let body = String::from_utf8_lossy(&reply.body);
    body.split(|c| !is_in_token(c))
        .filter(|word| looks_like_token(word))
        .map(str::to_owned)
        .collect()
}

fn looks_like_token(word: &str) -> bool {
    let is_mixed = word.contains(char::is_numeric) && word.contains(char::is_alphabetic);
    let length_min = if is_mixed { MIXED_TOKEN_LENGTH_MIN } else { ANY_TOKEN_LENGTH_MIN };
    word.len() >= length_min
}
