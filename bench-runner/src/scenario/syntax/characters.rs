//! Decodes a scenario file, and finds characters that resemble YAML syntax but are not, such as a
//! full-width colon.

use replay::encoding;

use crate::scenario::syntax::diagnostic::{Place, Source, ValidationError};
use crate::scenario::syntax::{secrets, yaml};

/// The most suspicious characters that are reported.
const SUSPICIOUS_MAX: usize = 50;

/// The text of a scenario file. A binary file has NUL bytes, as has UTF-16 without its mark.
pub(crate) fn decode(bytes: &[u8]) -> Result<String, ValidationError> {
    if bytes.len() > yaml::MAX_BYTES {
        // Skip decoding: the parser will reject this text as too long.
        return Ok(format!(" {}", String::from_utf8_lossy(bytes)));
    }

    let text = encoding::decode(bytes);
    let Some(start) = bytes.iter().position(|byte| *byte == 0).filter(|_| text.contains('\0'))
    else {
        return Ok(text.into_owned());
    };
    let place = Place { start, end: start + 1 };
    Err(ValidationError::at(place, "this is not UTF-8, UTF-16 or GBK text")
        .remedy("save the file as UTF-8; is it the right file?"))
}

/// Returns the `errors` of an invalid scenario. Errors caused by a mistyped character are replaced
/// by one that names the character.
pub(crate) fn root_causes(
    source: &Source,
    mut errors: Vec<ValidationError>,
) -> Vec<ValidationError> {
    let line =
        |error: &ValidationError| error.place.map(|place| source.line_and_column(place.start).0);
    let mut causes = suspicious_characters(&source.text);
    let lines: Vec<_> = causes.iter().filter_map(line).collect();

    errors.retain(|error| {
        lines.iter().all(|cause| {
            !error.message.starts_with(yaml::INVALID)
                && line(error).is_some_and(|it| it.abs_diff(*cause) > 1)
        })
    });
    causes.append(&mut errors);
    causes
}

/// Finds the first suspicious character of each line, outside comments, quotes and the scenario's
/// name.
fn suspicious_characters(text: &str) -> Vec<ValidationError> {
    if text.len() > yaml::MAX_BYTES {
        return Vec::new();
    }

    let mut found = Vec::new();
    let mut offset = 0;
    let mut depth = 0;
    for line in secrets::covered(text).split_inclusive('\n') {
        if !line.starts_with("name: ")
            && let Some(error) = first_suspicious(line, offset, &mut depth)
            && found.len() < SUSPICIOUS_MAX
        {
            found.push(error);
        }
        offset += line.len();
    }
    found
}

/// Finds the first suspicious character of `line`, which starts at byte `offset` of the file.
/// `depth` counts the open `{` and `[`, and carries over to the next line.
fn first_suspicious(line: &str, offset: usize, depth: &mut u32) -> Option<ValidationError> {
    let mut first = None;
    let mut quote = None;
    let mut before = ' ';
    let mut is_escaped = false;

    for (at, sign) in line.char_indices() {
        let place = Place { start: offset + at, end: offset + at + sign.len_utf8() };
        let begins_value = " [{,:".contains(before);
        match sign {
            _ if is_escaped => is_escaped = false,
            '\\' if quote == Some('"') => is_escaped = true,
            _ if quote.is_some() => quote = quote.filter(|it| *it != sign),
            // Two single quotes stand for one.
            '\'' if before == '\'' => quote = Some(sign),
            '#' if before.is_ascii_whitespace() => break,
            '"' | '\'' if begins_value => quote = Some(sign),
            // A masked secret may hide the opening quote.
            '{' if line[..at].ends_with("*$") => *depth += 1,
            '{' if before == '$' && *depth > 0 => {
                *depth += 1;
                first.get_or_insert_with(|| {
                    ValidationError::at(place, "a variable inside { } or [ ] needs quotes")
                        .remedy("quote the whole value, as in \"${NAME}\"")
                });
            }
            '{' | '[' if begins_value => *depth += 1,
            '}' | ']' => *depth = depth.saturating_sub(1),
            // A masked secret at the end of the line may hide closing brackets, so assume that all
            // are closed.
            '*' if before == '*' && line.trim_end().len() == at + 1 => *depth = 0,
            _ => first = first.or_else(|| lookalike(sign, place)),
        }
        before = sign;
    }
    first
}

fn lookalike(sign: char, place: Place) -> Option<ValidationError> {
    let error = |what: &str, remedy: &str| {
        Some(
            ValidationError::at(place, format!("{what} (U+{:04X})", u32::from(sign)))
                .remedy(remedy),
        )
    };

    let ascii = match sign {
        '\u{3000}' => return error("a full-width space", "replace it with ordinary spaces"),
        '\u{a0}' | '\u{2000}'..='\u{200a}' | '\u{202f}' => {
            return error("a no-break or typographic space", "replace it with an ordinary space");
        }
        '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => {
            return error("an invisible character", "delete it");
        }
        '“' | '”' | '‘' | '’' => return error("a typographic quote", "replace it with \""),
        '\u{2010}'..='\u{2015}' | '−' => return error("a typographic dash", "replace it with -"),
        // The full-width forms mirror ASCII at a fixed distance.
        '！'..='～' => char::from_u32(u32::from(sign) - 0xfee0)?,
        '【' => '[',
        '】' => ']',
        '、' => ',',
        '。' => '.',
        _ => return None,
    };
    error(
        &format!("a full-width `{sign}`"),
        &format!("replace it with `{ascii}`{}", if ascii == ':' { " and a space" } else { "" }),
    )
}
