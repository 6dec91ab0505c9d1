//! Renders scenario validation errors with their location and a suggested fix.

use std::ops::Range;

use system::language::show_usage;
use text::push;

use crate::scenario::syntax::secrets;
pub(crate) use crate::scenario::syntax::validation_error::{Place, ValidationError};

/// A source text and the name that validation errors use for it.
#[derive(Debug, Clone)]
pub struct Source {
    /// Name of the file, as it was given.
    pub file: String,
    /// Its text, without a byte order mark.
    pub text: String,
}

/// Longest piece of a source line that is shown, in characters.
const WIDTH: usize = 120;
/// The maximum number of errors shown. A file with more errors is probably not a scenario.
const MAX_SHOWN: usize = 50;

impl Source {
    /// The 1-based line and column of a byte offset. The column counts characters.
    pub fn line_and_column(&self, offset: usize) -> (usize, usize) {
        let offset = self.floor(offset);
        let before = &self.text[..offset];
        let begin = before.rfind('\n').map_or(0, |at| at + 1);
        let line = before.bytes().filter(|byte| *byte == b'\n').count() + 1;
        (line, before[begin..].chars().count() + 1)
    }

    /// Renders all errors as text, sorted by position, without colour.
    pub fn render(&self, errors: &[ValidationError]) -> String {
        let mut sorted: Vec<&ValidationError> = errors.iter().collect();
        sorted.sort_by_key(|error| error.place);

        let mut text = String::new();
        let shown = Self { text: secrets::covered(&self.text), file: self.file.clone() };
        let secrets = secrets::places(&self.text);
        for error in sorted.iter().take(MAX_SHOWN) {
            shown.render_one(&self.without_secrets(error, &secrets), &mut text);
        }

        let count = errors.len();
        let mut totals = String::new();
        if count > MAX_SHOWN {
            push(&mut totals, format_args!("the other {} are not shown\n", count - MAX_SHOWN));
        }
        let noun = if count == 1 { "validation error" } else { "validation errors" };
        push(&mut totals, format_args!("{count} {noun}; nothing was started\n"));
        text + &show_usage(&totals)
    }

    /// Masks the secrets in `error`. Its message is also searched by pattern, because it may quote
    /// an address that was written under the wrong key. Its remedy is not, so that example
    /// addresses stay readable.
    fn without_secrets(
        &self,
        error: &ValidationError,
        secrets: &[Range<usize>],
    ) -> ValidationError {
        let Place { start, end } = error.place.unwrap_or_default();
        let overlapping = secrets.iter().filter(|secret| secret.start < end && start < secret.end);
        let overlapping: Vec<&str> = overlapping.map(|secret| &self.text[secret.clone()]).collect();
        let unquoted = |words: &str| secrets::unquoted(words, &overlapping);
        ValidationError {
            place: error.place,
            message: secrets::patterns::removed(&unquoted(&error.message)),
            remedy: error.remedy.as_deref().map(unquoted),
        }
    }

    fn render_one(&self, error: &ValidationError, text: &mut String) {
        let message = show_usage(&printable(&error.message));
        let Some(place) = error.place else {
            push(text, format_args!("{}: {message}\n", self.file));
            push_remedy(error, 2, text);
            return;
        };

        let (line, column) = self.line_and_column(place.start);
        let start = self.floor(place.start);
        let end = self.floor(place.end).max(start);
        let line_start = self.text[..start].rfind('\n').map_or(0, |at| at + 1);
        let source = self.text[line_start..].lines().next().unwrap_or_default().trim_end();

        // A very long line is shown starting shortly before the error position.
        let skipped = if column > WIDTH { column - WIDTH / 2 } else { 0 };
        let shown: String = source.chars().skip(skipped).take(WIDTH).collect();

        // The underline covers the first line of the place, as far as that is shown.
        let before = column - 1 - skipped;
        let room = (shown.chars().count() + 1).saturating_sub(before).max(1);
        let first_line = self.text[start..end].lines().next();
        let length = first_line.map_or(1, |piece| piece.trim_end().chars().count()).clamp(1, room);

        // Escapes are wider than the characters that they replace.
        let width = |from, count| {
            let piece: String = shown.chars().skip(from).take(count).collect();
            printable(&piece).chars().count().max(count)
        };
        let indent = width(0, before);
        let length = width(before, length);

        let gutter = line.to_string().len();
        push(
            text,
            format_args!(
                "{}:{line}:{column}: {message}\n{:gutter$} |\n{line} | {}\n{:gutter$} | {:indent$}{}\n",
                self.file,
                "",
                printable(&shown),
                "",
                "",
                "^".repeat(length),
            ),
        );
        push_remedy(error, gutter + 1, text);
    }

    /// The nearest character boundary at or before `offset`.
    fn floor(&self, offset: usize) -> usize {
        let mut offset = offset.min(self.text.len());
        while !self.text.is_char_boundary(offset) {
            offset -= 1;
        }
        offset
    }
}

fn push_remedy(error: &ValidationError, indent: usize, text: &mut String) {
    if let Some(remedy) = &error.remedy {
        push(text, format_args!("{:indent$}= {}\n", "", show_usage(&printable(remedy))));
    }
    text.push('\n');
}

/// `text` without control characters and direction marks, so that a file cannot control the
/// terminal that displays it.
pub(crate) fn printable(text: &str) -> String {
    let shown = text.chars().map(|char| match char {
        '\t' => ' ',
        char if char.is_control() => '\u{fffd}',
        char => char,
    });
    text::escape::for_terminal(&shown.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_shows_its_position_and_underlines_the_source() {
        let source = Source { file: "a.yaml".into(), text: "name: x\r\nstrategey: y\r\n".into() };
        let error = ValidationError::at(Place { start: 9, end: 18 }, "unknown key `strategey`")
            .suggest("strategey", &["strategies", "name"]);
        assert_eq!(
            source.render(&[error]),
            "a.yaml:2:1: unknown key `strategey`\n  |\n2 | strategey: y\n  | ^^^^^^^^^\n  = did you mean `strategies`?\n\n1 validation \
             error; nothing was started\n"
        );
    }

    #[test]
    fn invalid_positions_do_not_panic() {
        let source = Source { file: "a".into(), text: "é: ü".into() };
        for start in 0..9 {
            for end in 0..9 {
                source.render(&[ValidationError::at(Place { start, end }, "x")]);
            }
        }
    }
}
