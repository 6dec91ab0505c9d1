//! Finds the databases that SQL for PostgreSQL reaches. A connection stays in its database, so only
//! psql's commands and the statements about whole databases can reach another.

use strategies::internal::sql::Lexer;

use super::reach::{Reach, Target};
use super::reader::{Reader, is_any, unquoted};

/// The databases and the included files that `sql` reaches.
pub(super) fn reaches(sql: &[u8]) -> Vec<Reach> {
    let mut reader = Reader::new(Lexer::Postgres, sql);
    // The tokens of the current statement.
    let mut statement: Vec<&[u8]> = Vec::new();

    while let Some(token) = reader.peek() {
        if token == b"\\" {
            read_command(&mut reader, &mut statement);
            continue;
        }
        if names_database(&statement) && !is_any(token, "IF EXISTS") {
            let name =
                if token[0] == b'"' { unquoted(token) } else { unquoted(token).to_lowercase() };
            reader.note(database(name));
        }

        reader.skip(token.len());
        if token != b";" {
            statement.push(token);
            continue;
        }
        let has_rows = statement.first().is_some_and(|first| is_any(first, "COPY"))
            && statement.iter().any(|word| is_any(word, "STDIN"));
        if has_rows {
            skip_rows(&mut reader);
        }
        statement.clear();
    }
    reader.found
}

/// The database `name`, which is unknown if it is a variable of psql or a placeholder of `format`.
fn database(name: String) -> Target {
    Target::Database(if name.starts_with([':', '%']) { "*".to_owned() } else { name })
}

/// Whether a database follows these first tokens of a `statement`.
fn names_database(statement: &[&[u8]]) -> bool {
    let [verb, noun, rest @ ..] = statement else { return false };
    is_any(noun, "DATABASE")
        && is_any(verb, "ALTER CREATE DROP")
        && rest.iter().all(|word| is_any(word, "IF EXISTS"))
}

/// Skips the rows of `COPY`, in which quotes mean nothing.
fn skip_rows(reader: &mut Reader<'_>) {
    while !reader.rest.is_empty() && reader.take_line() != b"\\." {}
}

/// Reads a command of psql, which begins with a backslash and may end the current `statement`.
fn read_command(reader: &mut Reader<'_>, statement: &mut Vec<&[u8]>) {
    // A command ends with its line, or where the next one begins.
    let length = 1 + reader.rest[1..].iter().take_while(|byte| !b"\n\\".contains(byte)).count();
    let text = String::from_utf8_lossy(&reader.rest[1..length]);
    let text = text.trim_end().trim_end_matches(';');
    let words = shlex::split(text).unwrap_or_else(|| text.split(' ').map(str::to_owned).collect());
    let [name, arguments @ ..] = &words[..] else { return reader.skip(1) };

    match &**name {
        "c" | "connect" => {
            if let Some(name) = connected(arguments) {
                reader.note(database(name));
            }
        }
        "i" | "include" | "ir" | "include_relative" => {
            let is_relative = name.contains('r');
            let path = arguments.first().cloned().unwrap_or_default();
            reader.note(Target::File { path, is_relative });
        }
        // `\gexec` runs the strings that the statement selects. A string may end before the name of
        // the database, so a variable is appended, which stands for an unknown name.
        "gexec" => {
            for string in statement.iter().filter(|token| token[0] == b'\'') {
                for inner in reaches((unquoted(string) + " :computed").as_bytes()) {
                    reader.note(inner.target);
                }
            }
        }
        _ => {}
    }

    reader.skip(length);
    // `\g` and its relatives send the statement, as a semicolon does.
    if name.starts_with('g') {
        statement.clear();
    }
    if name == "copy" && arguments.iter().any(|word| word.eq_ignore_ascii_case("stdin")) {
        skip_rows(reader);
    }
}

/// The database that `\connect` selects with these `arguments`; `None` for the current one, and `*`
/// if it may be on another server.
fn connected(arguments: &[String]) -> Option<String> {
    let mut arguments = arguments.iter().filter(|word| !word.starts_with("-reuse-previous"));
    let first = arguments.next()?;
    // The user is followed by the host and the port.
    if arguments.skip(1).any(|word| word != "-") || first.contains("://") {
        return Some("*".to_owned());
    }
    if !first.contains('=') {
        return (first != "-").then(|| first.clone());
    }

    match shlex::split(first).as_deref() {
        Some([only]) if only.starts_with("dbname=") => Some(only["dbname=".len()..].to_owned()),
        _ => Some("*".to_owned()),
    }
}
