//! Limits on the names, contents and length of source files.

use regex::{Captures, Regex};

use super::tree::{File, expect_none, files, lines_with_word, without_tests};

/// Longest file, in lines of code. Blank lines, comments and tests are not counted.
const LINES_MAX: usize = 400;

/// A table that may be longer, because one enum must list all its entries.
const LONG_TABLE: &str = "crates/text/src/audit/codes.rs";

/// Longest line, strings and comments not counted. It exceeds the width of rustfmt, which does not
/// format the bodies of macros.
const COLUMNS_MAX: usize = 110;

/// A comment, a raw string, a string or a character.
const NOT_CODE: &str = r#"(?s)//[^\n]*|\br#".*?"[#]|\br"[^"]*"|"(\\.|[^"\\])*"|'(\\.|[^'\\])'"#;

/// Names that say nothing about what is inside.
const VAGUE_NAMES: [&str; 6] = ["util", "utils", "helper", "helpers", "common", "misc"];

/// Markers of unfinished code, each with its remedy.
const UNFINISHED: [(&str, &str); 5] = [
    (concat!("FIX", "ME"), "do it, or open an issue and say what is missing in the docs"),
    (concat!("X", "XX"), "do it, or open an issue and say what is missing in the docs"),
    (concat!("to", "do!"), "write the code"),
    (concat!("unimple", "mented!"), "write the code"),
    (concat!("#[ig", "nore"), "a test that cannot run fails and says what to install"),
];

/// Paths that exist on one machine only.
const MACHINE_PATHS: [&str; 3] =
    [concat!("/wo", "rk/"), concat!("/ro", "ot/"), concat!("/tm", "p/wt")];

fn too_long(file: &File) -> Option<String> {
    let is_code = |line: &&str| !line.is_empty() && !line.starts_with("//");
    let lines = without_tests(&file.text).lines().map(str::trim).filter(is_code).count();
    if lines <= LINES_MAX {
        return None;
    }

    let remedy = "move one of its jobs to a file of its own, and do not compress the code";
    Some(format!("{}: {lines} lines of code, at most {LINES_MAX}: {remedy}", file.path))
}

fn too_wide(file: &File, not_code: &Regex) -> Vec<String> {
    let code =
        not_code.replace_all(&file.text, |it: &Captures<'_>| it[0].replace(|c| c != '\n', ""));
    let wide = (1..).zip(code.lines()).filter(|it| it.1.trim_end().chars().count() > COLUMNS_MAX);
    let remedy = "split the long string that stops rustfmt with `\\`, or wrap the line of a macro";
    wide.map(|(line, _)| {
        format!("{}:{line}: over {COLUMNS_MAX} columns of code: {remedy}", file.path)
    })
    .collect()
}

fn badly_named(path: &str) -> Option<String> {
    let bad = path.split('/').find(|part| {
        let stem = part.split('.').next().unwrap_or_default();
        VAGUE_NAMES.contains(&stem)
    })?;
    Some(format!("{path}: `{bad}` says nothing: name it after what it defines"))
}

fn unfinished(file: &File) -> Vec<String> {
    let mut all = Vec::new();
    for (mark, remedy) in UNFINISHED {
        // Matching whole words excludes the `XXXXXX` of mktemp.
        all.extend(
            lines_with_word(&file.text, mark)
                .into_iter()
                .map(|line| format!("{}:{line}: `{mark}`: {remedy}", file.path)),
        );
    }
    all
}

fn machine_paths(file: &File) -> Vec<String> {
    let begins = |line: &str, path: &str| {
        line.match_indices(path).any(|(at, _)| {
            let before = line[..at].chars().next_back();
            !before.is_some_and(|c| c.is_alphanumeric() || "._-}".contains(c))
        })
    };
    let mut all = Vec::new();
    for (number, line) in (1..).zip(file.text.lines()) {
        all.extend(MACHINE_PATHS.iter().filter(|path| begins(line, path)).map(|path| {
            format!(
                "{}:{number}: `{path}` is a path of one machine: use a relative or temporary one",
                file.path
            )
        }));
    }
    all
}

#[test]
fn files_stay_short() {
    let files = files();
    let sources = files.iter().filter(|file| file.has_extension(&["rs"]) && !file.is_test());
    let sources = sources.filter(|file| file.path != LONG_TABLE);
    expect_none(&sources.filter_map(too_long).collect::<Vec<_>>());
}

#[test]
fn code_lines_stay_narrow() {
    let files = files();
    let not_code = Regex::new(NOT_CODE).unwrap();
    let sources = files.iter().filter(|it| it.has_extension(&["rs"]));
    expect_none(&sources.flat_map(|it| too_wide(it, &not_code)).collect::<Vec<_>>());
}

#[test]
fn file_names_say_what_is_inside() {
    let files = files();
    let sources = files.iter().filter(|file| file.has_extension(&["rs", "sh", "py"]));
    expect_none(&sources.filter_map(|file| badly_named(&file.path)).collect::<Vec<_>>());
}

#[test]
fn no_marker_of_unfinished_code() {
    let files = files();
    let sources = files.iter().filter(|f| f.has_extension(&["rs", "sh", "py", "toml", "yaml"]));
    expect_none(&sources.flat_map(unfinished).collect::<Vec<_>>());
}

#[test]
fn no_machine_specific_path() {
    expect_none(&files().iter().flat_map(machine_paths).collect::<Vec<_>>());
}

fn file(path: &str, text: impl Into<String>) -> File {
    File { path: path.to_owned(), text: text.into() }
}

#[test]
fn length_counts_code_only() {
    let code = "/// Documented.\nx\n\n    // Explained.\n".repeat(400);
    assert_eq!(
        too_long(&file("a.rs", format!("{code}#[cfg(test)]\nmod tests {{\n{code}}}"))),
        None
    );
    assert!(too_long(&file("a.rs", format!("{code}y\n"))).expect("too long").contains("401 lines"));
}

#[test]
fn width_counts_code_only() {
    let long = "x".repeat(COLUMNS_MAX);
    let text =
        format!("f('\"', \"\\\"{long}\n{long}\"); // {long}\nr#\"\"{long}\"#\n{long}\n{long};");
    let found = too_wide(&file("a.rs", text), &Regex::new(NOT_CODE).unwrap());
    assert!(found.len() == 1 && found[0].starts_with("a.rs:5:"), "{found:?}");
}

#[test]
fn vague_names_are_found_in_folders_too() {
    assert!(badly_named("results/src/utils/mod.rs").is_some());
    assert!(badly_named("results/src/misc.rs").is_some());
    assert_eq!(badly_named("results/src/commonality.rs"), None);
}

#[test]
fn unfinished_markers_and_machine_paths_are_found_by_line() {
    let text = format!("a\n// {}: later\n#[{}]\n", UNFINISHED[0].0, &UNFINISHED[4].0[2..]);
    let found = unfinished(&file("a.rs", text));
    assert_eq!(found.len(), 2, "{found:?}");
    assert!(found[0].starts_with("a.rs:2:") && found[1].starts_with("a.rs:3:"), "{found:?}");
    let text = format!("frame{0}x\n\"{0}main\"\nmktemp /x/XXXXXX", MACHINE_PATHS[0]);
    let found = machine_paths(&file("a.md", text));
    assert!(found.len() == 1 && found[0].starts_with("a.md:2:"), "{found:?}");
}
