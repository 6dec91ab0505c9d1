//! The lines that the `log_format` of nginx or the `LogFormat` of Apache describes.
//!
//! Each variable is a column. Those of Apache have the names of their equivalents in nginx.

use history::arrivals::query::{TimeAt, WorkUnit};
use itertools::Itertools as _;
use memchr::{memchr_iter, memmem};

use crate::error::{LogError, Result};
use crate::format::fields::{PATH, REQUEST, REQUEST_TIME, TIME, closing_quote};
use crate::format::record::{Names, Record};
use crate::request;

/// The variables with a time, the most precise first.
const TIMES: [&str; 4] = ["msec", TIME, "time_iso8601", "time_local"];

pub(crate) struct Template {
    /// The text before the first variable.
    start: String,
    variables: Vec<Variable>,
    time: &'static str,
    pub(crate) time_at: TimeAt,
    /// That of `request_time`.
    pub(crate) unit: WorkUnit,
}

struct Variable {
    name: String,
    /// The number of spaces that each of its values has.
    spaces: usize,
    /// The text between it and the next variable.
    after: String,
}

impl Template {
    /// Reads a whole `directive`, or only its string.
    pub(super) fn new(directive: &str) -> Result<Self> {
        let format = string_of(directive.trim()).unwrap_or_default();
        let is_nginx = format.contains('$');
        let literal_end = |text: &str| text.find(if is_nginx { '$' } else { '%' });

        let (start, mut rest) = format.trim().split_at(literal_end(format.trim()).unwrap_or(0));
        let mut variables: Vec<Variable> = Vec::new();
        while let Some((name, tail)) = if is_nginx { of_nginx(rest) } else { of_apache(rest) } {
            let mut spaces = match &*name {
                "time_local" => 1,
                REQUEST => 2,
                _ => rest[..rest.len() - tail.len()].matches(' ').count(),
            };
            // Apache composes a time of several variables, such as the seconds and their fraction.
            if let Some(part) = variables.pop_if(|it| it.name == TIME && name == TIME) {
                spaces += part.spaces + part.after.matches(' ').count();
            }
            let after;
            (after, rest) = tail.split_at(literal_end(tail).unwrap_or(tail.len()));
            variables.push(Variable { name, spaces, after: after.to_owned() });
        }

        let time = TIMES.into_iter().find(|time| variables.iter().any(|it| it.name == *time));
        let time = time.ok_or_else(|| {
            let problem = "`log-format` has no time, such as `$time_local` or `%t`".to_owned();
            LogError::new("log-format", problem, "paste the whole directive, with all its quotes")
        })?;
        let is_end = is_nginx || format.contains("%{end:");
        let time_at = if is_end { TimeAt::End } else { TimeAt::Start };
        let unit = match format.find("%{ms}T") {
            _ if is_nginx => WorkUnit::S,
            Some(at) if !format[..at].contains("%D") => WorkUnit::Ms,
            _ => WorkUnit::Us,
        };
        Ok(Self { start: start.to_owned(), variables, time, time_at, unit })
    }

    /// Its columns. The time is the first.
    pub(super) fn columns(&self) -> Vec<String> {
        let names = self.variables.iter().map(|variable| variable.name.as_str());
        let path = names.clone().contains(REQUEST).then_some(PATH);
        [self.time].into_iter().chain(names).chain(path).unique().map(str::to_owned).collect()
    }

    /// Reads the values with these `names` from `line`; `None` if it has another format.
    pub(super) fn read(&self, line: &[u8], names: &Names<'_>, record: &mut Record) -> Option<()> {
        let mut rest = line.strip_prefix(self.start.as_bytes())?;
        for (variable, number) in self.variables.iter().zip(1..) {
            let length = variable.length(rest, number == self.variables.len())?;
            let (value, tail) = rest.split_at(length);
            record.store(names, &variable.name, value);
            if variable.name == REQUEST {
                record.store(names, PATH, request::path(value).unwrap_or_default());
            }
            rest = tail.strip_prefix(variable.after.as_bytes())?;
        }
        rest.is_empty().then_some(())
    }
}

impl Variable {
    /// The length of its value at the start of `text`.
    fn length(&self, text: &[u8], is_last: bool) -> Option<usize> {
        let mut ends = memchr_iter(b' ', text).skip(self.spaces).chain([text.len()]);
        match self.after.as_bytes() {
            // Only the parts of a URL follow each other directly, as in `$host$uri` and `%U%q`.
            [] if !is_last => {
                let next: &[u8] = if text.starts_with(b"/") { b"? \"" } else { b"/? \"" };
                text.iter().position(|it| next.contains(it)).or(Some(text.len()))
            }
            [] if self.name.starts_with("http_") => Some(text.len()),
            // A request that had several upstreams has lists, such as `0.012, 0.034 : 0.056`.
            [] | [b' '] => ends.find(|end| {
                let (value, rest) = text.split_at(*end);
                !value.ends_with(b",") && !value.ends_with(b" :") && !rest.starts_with(b" : ")
            }),
            after @ [b' ', ..] => ends.find(|end| text[*end..].starts_with(after)),
            [b'"', ..] => closing_quote(text),
            after => memmem::find(text, after),
        }
    }
}

/// The string of a `directive`; `None` if a quote is not closed.
fn string_of(directive: &str) -> Option<String> {
    let words = || shlex::split(directive);
    let string = match directive.split_whitespace().next()? {
        "log_format" => words()?.iter().skip(2).filter(|it| !it.starts_with("escape=")).join(""),
        "LogFormat" => words()?.into_iter().nth(1)?,
        first if first.starts_with('\'') => words()?.concat(),
        first if first.starts_with('"') && directive.contains("\\\"") => {
            words()?.into_iter().next()?
        }
        _ => directive.replace("\\\"", "\""),
    };
    Some(string.strip_suffix(';').unwrap_or(&string).replace(r"\t", "\t"))
}

/// The name of the variable at the start of `text`, and the rest.
fn of_nginx(text: &str) -> Option<(String, &str)> {
    let text = text.strip_prefix('$')?;
    let end = text.find(|it: char| !it.is_ascii_alphanumeric() && it != '_').unwrap_or(text.len());
    let braced = text.strip_prefix('{').and_then(|inner| inner.split_once('}'));
    let (name, rest) = braced.unwrap_or(text.split_at(end));
    Some((name.to_owned(), rest))
}

/// Likewise for Apache, which writes `%h`, `%>s` or `%{Referer}i`.
fn of_apache(text: &str) -> Option<(String, &str)> {
    let text = text.strip_prefix('%')?.trim_start_matches(|it| "<>!,0123456789".contains(it));
    let braced = text.strip_prefix('{').and_then(|inner| inner.split_once('}'));
    let (argument, text) = braced.unwrap_or(("", text));
    let (letter, rest) = text.split_at_checked(1)?;

    let name = match (letter, argument) {
        ("t", "") => "time_local",
        ("t", _) => TIME,
        ("D", _) | ("T", "ms" | "us") => REQUEST_TIME,
        ("T", _) => "request_seconds",
        ("r", _) => REQUEST,
        ("m", _) => "request_method",
        ("U", _) => "uri",
        ("q", _) => "args",
        ("s", _) => "status",
        ("h" | "a", _) => "remote_addr",
        ("u", _) => "remote_user",
        ("i", _) => &format!("http_{}", argument.to_lowercase().replace('-', "_")),
        (_, "") => &format!("%{letter}"),
        _ => argument,
    };
    Some((name.to_owned(), rest))
}
