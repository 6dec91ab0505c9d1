//! The calls of `text!` and `message!` agree with the English messages. `text` tests the translations.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::Regex;

use super::tree::{File, expect_none, files};

const FOLDER: &str = "crates/text/messages/en/";

/// Marks a message whose English text is also written in the code, as all in `usage/` are.
const LITERAL: &str = "# Also a literal in the code.\n";

/// A string, with its escapes.
const STRING: &str = r#"(?s)"(?:\\.|[^"\\])*""#;

struct Message<'a> {
    path: &'a str,
    text: &'a str,
    is_literal: bool,
}

fn messages(files: &[File]) -> BTreeMap<&str, Message<'_>> {
    let entry =
        Regex::new(&format!(r"(?m)^({LITERAL})?([a-z][\w-]*) =(.*(?:\n[ }}].*)*)")).unwrap();
    let mut all = BTreeMap::new();
    for File { path, text } in files.iter().filter(|it| it.path.starts_with(FOLDER)) {
        for found in entry.captures_iter(text) {
            let [code, text] = [2, 3].map(|group| found.get(group).unwrap().as_str());
            let is_literal = found.get(1).is_some() || path.contains("/usage/");
            all.insert(code, Message { path, text, is_literal });
        }
    }
    all
}

/// The code and the names of the values of each `text!` or `message!` call in `source`.
fn calls(source: &str) -> Vec<(String, BTreeSet<String>)> {
    static START: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"(?-u:\b)(?:text|message)!\((?:[^";]+?,)?\s*"([\w-]+)""#).unwrap()
    });
    static TOKEN: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(&format!(r"{STRING}|'.'|,\s*(\w+)|[(\[{{}}\])]")).unwrap());
    if !source.contains("text!") && !source.contains("message!") {
        return Vec::new();
    }
    let call = |found: regex::Captures<'_>| {
        let mut depth = 0;
        let mut names = BTreeSet::new();
        for token in TOKEN.captures_iter(&source[found.get(0).unwrap().end()..]) {
            match &token[0] {
                "(" | "[" | "{" => depth += 1,
                ")" if depth == 0 => break,
                ")" | "]" | "}" => depth -= 1,
                _ if depth == 0 => names.extend(token.get(1).map(|it| it.as_str().to_owned())),
                _ => {}
            }
        }
        (found[1].to_owned(), names)
    };
    START.captures_iter(source).map(call).collect()
}

fn is_code(file: &File) -> bool {
    // The documentation of the macro has examples.
    file.has_extension(&["rs"]) && file.path != "crates/text/src/message/mod.rs"
}

#[test]
fn every_call_names_a_message_and_exactly_its_values() {
    let files = files();
    let variable = Regex::new(r"\$(\w+)").unwrap();
    let messages = messages(&files);
    let mut problems = Vec::new();
    for File { path, text } in files.iter().filter(|it| is_code(it)) {
        for (code, given) in calls(text) {
            let Some(message) = messages.get(&*code) else {
                problems.push(format!("{path}: add the message `{code}` to {FOLDER}"));
                continue;
            };
            let wanted = variable.captures_iter(message.text).map(|it| it[1].to_owned()).collect();
            if given != wanted {
                problems
                    .push(format!("{path}: give `{code}` the values {wanted:?}, not {given:?}"));
            }
        }
    }
    expect_none(&problems);
}

#[test]
fn every_message_is_used() {
    let files = files();
    let sources = || files.iter().filter(|it| is_code(it) && !it.is_test()).map(|it| &*it.text);
    let called: BTreeSet<String> = sources().flat_map(calls).map(|it| it.0).collect();
    let continuation = Regex::new(r"\\\n\s*|\n\s*///").unwrap();
    let all = sources().collect::<String>();
    let all = continuation.replace_all(&all, "").replace("\\\"", "\"");
    let syntax = Regex::new(r#"\{"..?"\}|\{ \$\w+ (\}|->)|\n *\*?\[\w+\]|\n *\}"#).unwrap();
    let mut problems = Vec::new();
    for (code, Message { path, text, is_literal }) in messages(&files) {
        let longest = syntax.split(text).map(str::trim).max_by_key(|it| it.len()).unwrap();
        if is_literal && !all.contains(longest) && !path.ends_with("/parts.ftl") {
            problems.push(format!("{path}: no source has {longest:?}; update `{code}` to match"));
        } else if !is_literal && !called.contains(code) && !path.ends_with("/common.ftl") {
            problems.push(format!("{path}: no call uses `{code}`; remove it"));
        }
    }
    expect_none(&problems);
}

#[test]
fn only_the_names_of_values_are_read_from_a_call() {
    let source = r#"f(CALL(lang(), "a-b", one, two = g(x, ", y)"), three = CALL("c", four),), z)"#;
    let names = |all: &[&str]| all.iter().map(|it| (*it).to_owned()).collect();
    let expected = [("a-b", names(&["one", "two", "three"])), ("c", names(&["four"]))];
    let found = calls(&source.replace("CALL", "text!"));
    assert_eq!(found, expected.map(|(code, names)| (code.to_owned(), names)));
}
