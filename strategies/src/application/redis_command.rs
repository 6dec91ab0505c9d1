//! Splits a Redis command of a scenario into words, and fills in their variables.

use serde::de::IgnoredAny;

use crate::application::template::{Syntax, fill};

/// The syntax that the variables of `word` are escaped for.
pub fn word_syntax(word: &str) -> Syntax {
    let sample = fill(word, Syntax::Json, |_| "1".into());
    let is_json =
        sample.starts_with(['{', '[']) && serde_json::from_str::<IgnoredAny>(&sample).is_ok();
    if is_json { Syntax::Json } else { Syntax::Plain }
}

/// The words of `command` as a shell splits them, except that a JSON object or array is one word
/// and keeps its quotes. `None` if there is no word, or a quote is not closed.
pub fn redis_words(command: &str) -> Option<Vec<String>> {
    const BLANKS: [char; 3] = [' ', '\t', '\n'];

    // Remove the spaces in `{{ name }}`, so that a variable stays within one word.
    let tight = fill(command, Syntax::Plain, |name| format!("{{{{{name}}}}}").into());

    let mut words = Vec::new();
    let mut rest = tight.trim();
    while !rest.is_empty() && !rest.starts_with('#') {
        // The next word is the shortest prefix that is a JSON document, or else the shortest that
        // closes its quotes.
        let mut prefixes = rest.match_indices(BLANKS).map(|(end, _)| &rest[..end]).chain([rest]);
        let json = prefixes.clone().find(|prefix| word_syntax(prefix) == Syntax::Json);
        let (written, word) = match json {
            Some(json) => (json, vec![json.to_owned()]),
            None => prefixes.find_map(|prefix| Some((prefix, shlex::split(prefix)?)))?,
        };
        words.extend(word);
        rest = rest[written.len()..].trim_start_matches(BLANKS);
    }

    (!words.is_empty()).then_some(words)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_is_one_word_with_or_without_quotes() {
        let json = r#"{"id": {{u}}, "name": "a {{u}}"}"#;
        let words =
            redis_words(&[r#"MSET {tag}:{{ u }} "x y" "#, json, " '", json, "'"].concat()).unwrap();
        assert_eq!(words, ["MSET", "{tag}:{{u}}", "x y", json, json]);
        assert_eq!(
            fill(json, word_syntax(json), |_| "\"".into()),
            r#"{"id": "\"", "name": "a \""}"#
        );
        assert_eq!([redis_words("GET 'a"), redis_words(" ")], [None, None]);
    }
}
