//! Splits a command line into its words, as the shell that it was copied for would.

use regex::Captures;

use crate::scenario::syntax::regexes::pattern;

/// The words of `command`, which is for a POSIX shell or for cmd.exe.
pub(super) fn words(command: &str) -> Option<Vec<String>> {
    let command = command.replace('\r', "");
    // For cmd.exe, `^` escapes the next character or continues the line.
    if command.contains(" ^\"") || command.contains(" ^\n") {
        return shlex::split(&pattern(r"\^\n|\^(.)").replace_all(&command, "$1"));
    }

    // Bash's $'..' has backslash escapes.
    let escape = pattern(r"\\(?:u([[:xdigit:]]{4})|x([[:xdigit:]]{2})|([0-7]{3})|(.))");
    let unescape = |groups: &Captures<'_>| {
        let code = [(1, 16), (2, 16), (3, 8)].into_iter().find_map(|(group, radix)| {
            u32::from_str_radix(groups.get(group)?.as_str(), radix).ok()
        });
        code.and_then(char::from_u32).map_or_else(
            || groups[0][1..].replace('n', "\n").replace('r', "\r").replace('t', "\t"),
            String::from,
        )
    };

    let plain =
        pattern(r"\s\$'((?:[^'\\]|\\.)*)'").replace_all(&command, |groups: &Captures<'_>| {
            format!(" '{}'", escape.replace_all(&groups[1], unescape).replace('\'', r"'\''"))
        });
    shlex::split(&plain)
}

/// Whether a POSIX shell would put the value of a variable or a command into `command`.
pub(super) fn has_expansion(command: &str) -> bool {
    let parts = pattern(r#"(?s)\\.|\$'(?:[^'\\]|\\.)*'|'[^']*'|"(?:[^"\\]|\\.)*"|\$."#);
    let expansion = pattern(r"(?:^|[^\\^])\$[[:alpha:]_{(]");
    parts
        .find_iter(command)
        .map(|part| part.as_str())
        .any(|part| !part.starts_with('\'') && !part.starts_with("$'") && expansion.is_match(part))
}
