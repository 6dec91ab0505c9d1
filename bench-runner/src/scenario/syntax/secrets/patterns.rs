//! Finds secrets by pattern in text that has no structure: a file that does not parse, or a
//! message.

use std::ops::Range;

use super::parts::{WORD_MIN, is_variable_name, merged, replaced, url_without_host};

/// The separator between scheme and host, plain and JSON-escaped.
const SCHEME_SEPARATORS: [&str; 2] = ["://", r":\/\/"];

/// Substrings that mark a key as secret: `password`, `requirepass`, `auth`.
const SECRET_NAMES: [&str; 6] = ["pass", "pwd", "auth", "secret", "credential", "token"];

/// `text` with `***` in the place of each secret.
pub(crate) fn removed(text: &str) -> String {
    replaced(text, &places(text), |_| "***".to_owned())
}

/// The byte ranges of the secrets in `text`, sorted and disjoint.
pub(super) fn places(text: &str) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    for scheme in SCHEME_SEPARATORS {
        for (at, _) in text.match_indices(scheme) {
            in_address(text, at + scheme.len(), &mut found);
        }
    }
    found.extend(text.match_indices("://").flat_map(|(at, _)| url_without_host(text, at)));

    let without_scheme = text.match_indices('@').map(|(at, _)| value_begin(text, at)..at);
    let has_scheme = |place: &Range<usize>| {
        SCHEME_SEPARATORS.iter().any(|sign| text[place.clone()].contains(sign))
    };
    found.extend(without_scheme.filter(|place| !has_scheme(place)));

    let lower = text.to_ascii_lowercase();
    for (at, _) in SECRET_NAMES.iter().flat_map(|name| lower.match_indices(name)) {
        found.extend(value_of(text, at));
    }

    add_other_occurrences(text, &mut found);
    merged(found).into_iter().flat_map(|place| outside_variables(text, place)).collect()
}

/// The parts of `place` outside `${NAME}`. The name of a variable is not secret, and the user needs
/// it to set the variable.
fn outside_variables(text: &str, place: Range<usize>) -> Vec<Range<usize>> {
    let mut parts = Vec::new();
    let mut from = place.start;
    while let Some(variable) = variable(text, from..place.end) {
        parts.push(from..variable.start);
        from = variable.end;
    }
    parts.push(from..place.end);
    // The separator between user and password is not secret.
    parts.retain(|part| !matches!(&text[part.clone()], "" | ":"));
    parts
}

/// The range of the first `${..}` within `part`, if it is a variable reference.
fn variable(text: &str, part: Range<usize>) -> Option<Range<usize>> {
    let start = part.start + text[part.clone()].find("${")?;
    let end = start + text[start..part.end].find('}')?;
    is_variable_name(&text[start + 2..end]).then_some(start..end + 1)
}

/// Finds the credentials of the address whose scheme ends at `begin`, and its query string, which
/// may also hold credentials.
fn in_address(text: &str, begin: usize, found: &mut Vec<Range<usize>>) {
    let end = value_end(text, begin);
    let address = &text[begin..end];
    let host = address.rfind('@').unwrap_or_default();
    if host > 0 {
        found.push(begin..begin + host);
    }
    if let Some(query) = address[host..].find('?') {
        found.push(begin + host + query + 1..end);
    }
}

/// The start of the value that contains `at`: after the preceding quote or space.
fn value_begin(text: &str, at: usize) -> usize {
    let is_delimiter = |sign: char| sign.is_whitespace() || "\"'[{,".contains(sign);
    let word = text[..at].rsplit(is_delimiter).next().unwrap_or_default();

    // The password of `user:password@host` may contain these characters too.
    let line = text[..at].rsplit('\n').next().unwrap_or_default();
    let value = line
        .rsplit(": ")
        .next()
        .unwrap_or_default()
        .trim_start_matches(|sign| is_delimiter(sign) || sign == '-');
    let may_be_login = value.contains(':') && !value.contains("://");
    let length = if may_be_login { value.len().max(word.len()) } else { word.len() };
    at - length
}

/// The value of the key that contains `at`, if there is one: `name: value`, `name=value`.
fn value_of(text: &str, at: usize) -> Option<Range<usize>> {
    let behind =
        text[at..].trim_start_matches(|sign: char| sign.is_alphanumeric() || "-_".contains(sign));
    let value = behind.trim_start_matches(['"', '\'', ' ']).strip_prefix([':', '=', '：'])?;
    let begin = text.len() - value.trim_start_matches(' ').len();
    let value = &text[begin..];

    // A value that is only a variable reference is not a secret, and neither is the rest of its
    // line.
    let quote = if value.starts_with(['"', '\'']) { &value[..1] } else { "" };
    if is_only_variable(text, begin + quote.len(), quote) {
        return None;
    }

    // The value of a `password` key may continue on lines that are indented further.
    let is_password = text[at..].get(..8).is_some_and(|it| it.eq_ignore_ascii_case("password"));
    let indent = |line: &str| line.len() - line.trim_start_matches([' ', '-']).len();
    let key_indent = indent(text[..at].rsplit('\n').next().unwrap_or_default());
    let mut lines = value.split_inclusive('\n');
    let first = lines.next()?;
    let continued: usize =
        lines.take_while(|line| is_password && indent(line) > key_indent).map(str::len).sum();

    if continued > 0 || !quote.is_empty() {
        return Some(begin..begin + value[..first.len() + continued].trim_end().len());
    }
    Some(begin..value_end(text, begin))
}

/// Whether the value at `start` is one variable reference. `quote` is its opening quote, or empty.
fn is_only_variable(text: &str, start: usize, quote: &str) -> bool {
    let Some(reference) = variable(text, start..text.len()).filter(|it| it.start == start) else {
        return false;
    };
    let Some(rest) = text[reference.end..].strip_prefix(quote) else { return false };

    let next = rest.trim_start_matches(' ').chars().next();
    next.is_none_or(|sign| "\r\n".contains(sign) || (!quote.is_empty() && ",}#".contains(sign)))
}

/// The end of the value that contains `at`: its closing quote, on any line, or else the end of the
/// line or the start of a comment.
fn value_end(text: &str, at: usize) -> usize {
    let line = text[..at].rfind('\n').map_or(0, |end| end + 1);
    let quoted = |quote: &char| text[line..at].matches(*quote).count() % 2 == 1;
    if let Some(quote) = ['"', '\''].into_iter().find(quoted) {
        return text[at..].find(quote).map_or(text.len(), |length| at + length);
    }

    let rest = text[at..].lines().next().unwrap_or_default();
    let length = rest.find(" #").unwrap_or(rest.len());
    at + rest[..length].trim_end_matches([' ', '}', ',']).len()
}

/// Adds to `found` every other occurrence in `text` of the passwords already found, such as in a
/// comment.
fn add_other_occurrences(text: &str, found: &mut Vec<Range<usize>>) {
    let words = found.iter().map(|place| &text[place.clone()]);
    let words: Vec<&str> = words
        .map(|secret| secret.split_once(':').map_or(secret, |(_, password)| password))
        .flat_map(|word| [word, word.rsplit(":-").next().unwrap_or(word).trim_end_matches('}')])
        .filter(|word| word.len() >= WORD_MIN)
        .collect();
    for word in words {
        found.extend(text.match_indices(word).map(|(at, _)| at..at + word.len()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variable_names_are_not_masked() {
        let named = "redis: redis://${REDIS_USER}:${REDIS_PASSWORD}@h:1";
        assert_eq!(removed(named), named);
        assert_eq!(removed("redis: redis://${USER}:c4nary@h:1"), "redis: redis://${USER}***@h:1");
        assert_eq!(removed("redis: redis://u:${c4nary$}@h:1"), "redis: redis://***@h:1");
    }
}
