//! Finds the Redisson block of a Spring file, as Redisson's Spring Boot starter does.

use std::path::Path;

use super::document::{OTHER_FILE, Problem, parse};
use super::placeholders::{is_name, resolve};
use super::properties::{self, Property, find, flatten, is_properties};
use super::sections::reject_misplaced;
use crate::scenario::backends::addresses::Environment;

/// The properties of each document of `text`; `None` if it is Redisson's own YAML.
pub(super) fn documents(path: &str, text: &str) -> Result<Option<Vec<Vec<Property>>>, Problem> {
    if is_properties(path, text) {
        return Ok(Some(properties::documents(text)));
    }

    let text = without_maven_filters(text);
    let documents: Result<Vec<_>, _> =
        parse(&text).map(|all| all.iter().map(|document| flatten(document, &text)).collect());

    let is_spring =
        |line: &str| matches!(line.split(['.', ':', ' ']).next(), Some("spring" | "redisson"));
    let has_block = documents.iter().flatten().any(|document| has_settings(document));
    if has_block || text.lines().any(is_spring) { documents.map(Some) } else { Ok(None) }
}

/// Maven replaces `@name@` during a build. It is not valid YAML, so it is read as a placeholder.
fn without_maven_filters(text: &str) -> String {
    let mut pieces = text.split(": @");
    let mut replaced = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match piece.split_once('@').filter(|(name, _)| is_name(name)) {
            Some((name, rest)) => replaced.extend([": ${", name, "}", rest]),
            None => replaced.extend([": @", piece]),
        }
    }
    replaced
}

/// Whether `name` ends with the keys `redisson.LAST`.
fn is_key(name: &str, last: &str) -> bool {
    name.rsplit('.').take(2).eq([last, "redisson"])
}

fn has_settings(properties: &[Property]) -> bool {
    find(properties, |name| is_key(name, "config") || is_key(name, "file")).is_some()
}

/// The Redisson block of the active profiles, after as many empty lines as precede it in the file.
pub(super) fn block(
    documents: &[Vec<Property>],
    environment: Environment<'_>,
) -> Result<String, Problem> {
    let properties = active(documents, environment)?;
    let entry = find(&properties, |name| is_key(name, "config"))
        .or_else(|| find(&properties, |name| is_key(name, "file")));
    let Some(Property { line, value, value_line, .. }) = entry else {
        return Err(no_block(&documents.concat()));
    };

    let block = resolve(value, environment, Some(&properties));
    let word = block.trim();
    if word.is_empty() || word.contains(|sign: char| sign.is_whitespace() || sign == '{') {
        return Ok("\n".repeat(value_line - 1) + &block);
    }

    // A single word refers to another file. The message quotes it only if it looks like a file
    // name, because anything else may be a secret.
    let file = word.rsplit(':').next().unwrap_or_default();
    let is_file = Path::new(file).extension().is_some_and(|extension| {
        ["yml", "yaml", "json"].iter().any(|known| extension.eq_ignore_ascii_case(known))
    });
    let message =
        format!("the Redisson settings are in {}", if is_file { file } else { "another file" });
    Err(Problem::at(*line, message, "set `config` to the path of that file"))
}

/// Why `properties` have no block.
fn no_block(properties: &[Property]) -> Problem {
    if let Some(inner) =
        properties.iter().find(|property| property.name.contains("redisson.config."))
    {
        let message = "Spring reads `redisson.config` only as text, and this is a key below it";
        return Problem::at(inner.line, message, "in YAML, write `config: |`");
    }
    reject_misplaced(properties, false)
        .err()
        .unwrap_or_else(|| Problem::of_file("no `spring.redis.redisson.config` block", OTHER_FILE))
}

/// Merges the documents of the active profiles. If only one document has Redisson settings, it
/// counts as active.
fn active(
    documents: &[Vec<Property>],
    environment: Environment<'_>,
) -> Result<Vec<Property>, Problem> {
    let has_several_blocks = documents.iter().filter(|document| has_settings(document)).count() > 1;
    let mut merged: Vec<Property> = Vec::new();
    for document in documents {
        let condition = find(document, |name| {
            ["spring.profiles", "spring.config.activate.on-profile"].contains(&name)
        });
        let Some(condition) = condition else {
            merged.extend_from_slice(document);
            continue;
        };

        let profiles = |property: Option<&Property>| -> Vec<String> {
            let names = property.map_or("default", |property| &property.value);
            let names = resolve(names, environment, Some(&merged));
            names.split(',').map(|name| name.trim().to_owned()).collect()
        };
        let wanted = profiles(Some(condition));
        let active = profiles(find(&merged, |name| name == "spring.profiles.active"));

        // Expressions, groups and included profiles are not evaluated.
        let is_indirect = |name: &str| {
            let key = name.strip_prefix("spring.profiles.").unwrap_or_default();
            ["include", "group", "default"].iter().any(|start| key.starts_with(start))
        };
        let is_plain = wanted.iter().chain(&active).all(|name| name.is_empty() || is_name(name))
            && find(&merged, is_indirect).is_none();
        if has_several_blocks && has_settings(document) && !is_plain {
            return Err(Problem::at(
                condition.line,
                "cannot tell whether this profile is active",
                "save the Redisson block to test as a file of its own",
            ));
        }

        if (!has_several_blocks && has_settings(document))
            || wanted.iter().any(|name| active.contains(name))
        {
            merged.extend_from_slice(document);
        }
    }

    if has_several_blocks && !has_settings(&merged) {
        let remedy = "set `spring.profiles.active` in the file";
        return Err(Problem::of_file("no active profile has a Redisson block", remedy));
    }
    Ok(merged)
}
