//! Text of strangers, made harmless: names, messages of servers, whatever stands in a result file.

use std::fmt::Write;

/// The most characters of one piece that are shown.
const LENGTH_MAX: usize = 300;

/// `text` on one line, without anything that a terminal obeys or that reorders what is read; cut where it is very long.
pub fn plain(text: &str) -> String {
    let mut shown = String::with_capacity(text.len().min(LENGTH_MAX));
    for (place, c) in text.chars().enumerate() {
        if place == LENGTH_MAX {
            shown.push('…');
            break;
        }
        if is_dangerous(c) {
            shown.extend(c.escape_unicode());
        } else {
            shown.push(c);
        }
    }
    shown
}

/// `text` for a cell or a line of Markdown: nothing in it is markup. Only what would be is escaped, so that it can be read
/// as it is, too.
pub(crate) fn markdown(text: &str) -> String {
    let plain = plain(text);
    let mut shown = String::new();
    let mut before = None;
    for (place, c) in plain.char_indices() {
        let rest = &plain[place + c.len_utf8()..];
        let next = rest.chars().next();
        let at = |set: &str| next.is_some_and(|next| set.contains(next));
        let in_word = |c: Option<char>| c.is_some_and(char::is_alphanumeric);
        match c {
            // A tag, or an entity.
            '<' if in_word(next) && !at("0123456789") || at("/!?") => shown.push_str("&lt;"),
            '&' if in_word(next) || at("#") => shown.push_str("&amp;"),
            // Keeps a bare address from becoming a link.
            ':' if rest.starts_with("//") => shown.push_str("&#58;"),
            '.' if plain[..place].to_lowercase().ends_with("www") => shown.push_str("&#46;"),
            '\\' | '*' | '`' | '|' | '#' | '~' | '$' | '@' => shown.extend(['\\', c]),
            // Inside a word it is a letter as others.
            '_' if !(in_word(before) && in_word(next)) => shown.push_str("\\_"),
            // What follows a name in brackets makes a link or a footnote of it.
            '(' | '[' | ':' if before == Some(']') => shown.extend(['\\', c]),
            // A list, a quotation, a box to tick, a line below a heading.
            '>' | '[' if before.is_none() => shown.extend(['\\', c]),
            '-' | '+' | '=' if before.is_none() && at(" -=") => shown.extend(['\\', c]),
            c => shown.push(c),
        }
        before = Some(c);
    }
    shown
}

/// `command` for a line of Markdown, as code, unless a name in it could end that.
pub(crate) fn code(command: &str) -> String {
    let shown = markdown(command);
    if shown == command { format!("`{command}`") } else { shown }
}

/// `text` for a field of a spreadsheet: no formula.
pub(crate) fn field(text: &str) -> String {
    let plain = plain(text);
    if plain.trim_start().starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']) {
        return format!("'{plain}");
    }
    plain
}

/// `text` without the characters that XML forbids in any form, for a writer that escapes markup.
pub(crate) fn xml_text(text: &str) -> String {
    plain(text).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}

/// `text` for an attribute or the inside of an element of XML: no markup.
pub(crate) fn xml(text: &str) -> String {
    let mut shown = String::new();
    for c in xml_text(text).chars() {
        match c {
            '<' => shown.push_str("&lt;"),
            '>' => shown.push_str("&gt;"),
            '&' => shown.push_str("&amp;"),
            '"' => shown.push_str("&quot;"),
            '\'' => shown.push_str("&apos;"),
            c => shown.push(c),
        }
    }
    shown
}

/// `text` for the value of a label in the text format of Prometheus.
pub(crate) fn label(text: &str) -> String {
    plain(text).replace('\\', "\\\\").replace('"', "\\\"")
}

/// `json`, with every character that is dangerous outside JSON written as an escape. Such characters occur in strings only.
pub fn json(json: &str) -> String {
    let mut shown = String::with_capacity(json.len());
    let mut units = [0; 2];
    for c in json.chars() {
        if c != '\n' && is_dangerous(c) || matches!(c, '<' | '>' | '&') {
            for unit in c.encode_utf16(&mut units) {
                let _ = write!(shown, "\\u{unit:04x}"); // A string takes everything.
            }
        } else {
            shown.push(c);
        }
    }
    shown
}

/// Controls, separators of lines, marks that change the direction of text, and characters that cannot be seen.
fn is_dangerous(c: char) -> bool {
    c.is_control()
        || matches!(c,
            '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}' | '\u{e0000}'..='\u{e007f}')
}

/// `word` as one argument of a shell command.
pub fn shell(word: impl std::fmt::Display) -> String {
    // Only a NUL cannot be quoted, and no argument contains one.
    shlex::try_quote(&word.to_string().replace('\0', "")).unwrap_or_default().into_owned()
}

/// Output with its line breaks and tabs, and with other dangerous characters as escapes.
pub fn for_terminal(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for (place, c) in text.char_indices() {
        if is_dangerous(c) && !matches!(c, '\n' | '\t') && !text[place..].starts_with("\r\n") {
            shown.extend(c.escape_unicode());
        } else {
            shown.push(c);
        }
    }
    shown
}

/// `text` with its line breaks, and with other dangerous characters as escapes.
pub(crate) fn visible(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    // A checkout may have given the templates CRLF line endings.
    for c in text.replace("\r\n", "\n").chars() {
        if c != '\n' && is_dangerous(c) {
            shown.extend(c.escape_unicode());
        } else {
            shown.push(c);
        }
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::{code, markdown};

    #[test]
    fn what_markdown_would_not_interpret_stays_as_it_is() {
        for text in [
            "valid [1]: 402 [388..410] (<0.0024%)",
            "a <- b & c > d, 50 % of it, really!",
            "-10.0%",
            "redis_version 7.0.15",
        ] {
            assert_eq!(markdown(text), text.replace("]:", "]\\:"));
        }
    }

    #[test]
    fn what_it_would_interpret_is_escaped() {
        let cases = [
            ("<b>&lt;", "&lt;b>&amp;lt;"),
            ("[x](y)", "\\[x]\\(y)"),
            ("a ![i][j]", "a ![i]\\[j]"),
            ("_a_ b_c", "\\_a\\_ b_c"),
            ("see http://x and www.x", "see http&#58;//x and www&#46;x"),
            ("- a", "\\- a"),
        ];
        for (text, shown) in cases {
            assert_eq!(markdown(text), shown);
        }
    }

    #[test]
    fn a_command_is_code_unless_it_could_break_out() {
        assert_eq!(code("lockbench report runs/latest"), "`lockbench report runs/latest`");
        assert_eq!(code("x` <b>"), "x\\` &lt;b>");
    }
}
