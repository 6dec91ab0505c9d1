//! Parses a configuration file, and says where it has a problem.

use crate::scenario::syntax::yaml::{self, Node, Shape};

pub(super) const OTHER_FILE: &str = "set `config` to the file that has your Redisson settings, \
    or omit it to use Redisson's defaults";

/// Why a file cannot be used.
#[derive(Debug)]
pub(crate) struct Problem {
    line: Option<usize>,
    message: String,
    pub(crate) remedy: String,
}

impl Problem {
    pub(crate) fn of_file(message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { line: None, message: message.into(), remedy: remedy.into() }
    }

    pub(super) fn at(line: usize, message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { line: Some(line), ..Self::of_file(message, remedy) }
    }

    /// The message, after its place in the file at `path`.
    pub(crate) fn located(&self, path: &str) -> String {
        let line = self.line.map_or_default(|line| format!(":{line}"));
        format!("{path}{line}: {}", self.message)
    }
}

/// The documents of `text` that are not empty. Each is a mapping.
pub(super) fn parse(text: &str) -> Result<Vec<Node>, Problem> {
    // The parser's message may quote the file, so only its line is kept.
    let documents = yaml::documents(text).map_err(|error| Problem {
        line: error.place.map(|place| line_at(text, place.start)),
        ..Problem::of_file(
            "invalid YAML",
            "check the indentation, and quote a value that starts with a symbol",
        )
    })?;

    match documents.iter().find(|document| !matches!(document.shape, Shape::Map(_))) {
        Some(other) => Err(Problem::at(
            line_at(text, other.place.start),
            "expected YAML keys, such as `singleServerConfig`",
            OTHER_FILE,
        )),
        None => Ok(documents),
    }
}

/// The number of the line that contains the byte at `offset`.
pub(super) fn line_at(text: &str, offset: usize) -> usize {
    text.get(..offset).unwrap_or(text).matches('\n').count() + 1
}
