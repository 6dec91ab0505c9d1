//! Finds the numbered databases that a Redis command selects or changes.

use super::reach::{Reach, Target};

/// The databases that the command with these `words` selects or changes.
pub(super) fn reaches(words: &[String]) -> Vec<Reach> {
    let [command, arguments @ ..] = words else { return Vec::new() };
    let databases: Vec<&str> = match &*command.to_uppercase() {
        "FLUSHALL" => vec!["*"],
        "SELECT" | "SWAPDB" => arguments.iter().map(String::as_str).collect(),
        "MOVE" => arguments.iter().skip(1).map(String::as_str).collect(),
        "COPY" => {
            let options =
                arguments.iter().skip(2).skip_while(|word| !word.eq_ignore_ascii_case("DB"));
            options.skip(1).take(1).map(String::as_str).collect()
        }
        _ => Vec::new(),
    };
    databases
        .into_iter()
        .map(|name| Reach { line: 1, target: Target::Database(name.to_owned()) })
        .collect()
}
