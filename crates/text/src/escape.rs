//! Escapes untrusted text, such as names, server messages and the contents of result files.

use std::fmt::Write;

/// The maximum number of characters shown of one string.
const LENGTH_MAX: usize = 300;
/// The maximum number of characters shown of a sentence of a conclusion, which joins several names.
pub const SENTENCE_MAX: usize = 2_000;

/// Makes `text` a single line by escaping control, bidirectional and invisible characters, and
/// truncates it to 300 characters.
pub fn plain(text: &str) -> String {
    clipped(text, LENGTH_MAX)
}

/// Like [`plain`], with at most `most` characters.
pub fn clipped(text: &str, most: usize) -> String {
    let mut shown = String::with_capacity(text.len().min(most));
    for (place, c) in text.chars().enumerate() {
        if place == most {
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

/// Escapes `text` for a Markdown line or table cell. Only characters that would be read as markup
/// are escaped, so the source stays readable.
pub fn markdown(text: &str) -> String {
    markdown_clipped(text, LENGTH_MAX)
}

/// Like [`markdown`], with at most `most` characters of `text`.
pub fn markdown_clipped(text: &str, most: usize) -> String {
    let plain = clipped(text, most);
    let mut shown = String::new();
    let mut before = None;
    for (place, c) in plain.char_indices() {
        let rest = &plain[place + c.len_utf8()..];
        let next = rest.chars().next();
        let next_is = |set: &str| next.is_some_and(|next| set.contains(next));
        let in_word = |c: Option<char>| c.is_some_and(char::is_alphanumeric);

        match c {
            // A tag, or an entity.
            '<' if in_word(next) && !next_is("0123456789") || next_is("/!?") => {
                shown.push_str("&lt;");
            }
            '&' if in_word(next) || next_is("#") => shown.push_str("&amp;"),
            // Keeps a bare address from becoming a link.
            ':' if rest.starts_with("//") => shown.push_str("&#58;"),
            '.' if plain[..place].to_lowercase().ends_with("www") => shown.push_str("&#46;"),
            '\\' | '*' | '`' | '|' | '#' | '~' | '$' | '@' => shown.extend(['\\', c]),
            // An underscore inside a word is not markup.
            '_' if !(in_word(before) && in_word(next)) => shown.push_str("\\_"),
            // After a closing bracket, these would form a link or a footnote.
            '(' | '[' | ':' if before == Some(']') => shown.extend(['\\', c]),
            // At the start of a line: a list, block quote, checkbox or heading underline.
            '>' | '[' if before.is_none() => shown.extend(['\\', c]),
            '-' | '+' | '=' if before.is_none() && next_is(" -=") => shown.extend(['\\', c]),
            c => shown.push(c),
        }
        before = Some(c);
    }
    shown
}

/// Formats `command` as inline Markdown code. If it contains markup, which could end the code span,
/// it is escaped as text instead.
pub fn code(command: &str) -> String {
    let shown = markdown(command);
    if shown == command { format!("`{command}`") } else { shown }
}

/// Escapes `text` for a CSV field, so that a spreadsheet does not evaluate it as a formula.
pub fn field(text: &str) -> String {
    let plain = plain(text);
    if plain.trim_start().starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']) {
        return format!("'{plain}");
    }
    plain
}

/// Replaces the characters that XML forbids even when escaped. Markup is left for the XML writer to
/// escape.
pub fn xml_text(text: &str) -> String {
    xml_lines(&plain(text))
}

/// Like [`xml_text`], for lines that are already free of control characters.
pub fn xml_lines(lines: &str) -> String {
    lines.replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}

/// Escapes `text` for an XML attribute or element content.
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

/// Escapes `text` for a label value in the Prometheus text format.
pub fn label(text: &str) -> String {
    plain(text).replace('\\', "\\\\").replace('"', "\\\"")
}

/// Rewrites the characters of `json` that are unsafe in a terminal or in HTML as `\u` escapes. They
/// can occur only inside strings, so the value does not change.
pub fn json(json: &str) -> String {
    let mut shown = String::with_capacity(json.len());
    let mut units = [0; 2];
    for c in json.chars() {
        if c != '\n' && is_dangerous(c) || matches!(c, '<' | '>' | '&') {
            for unit in c.encode_utf16(&mut units) {
                let _ = write!(shown, "\\u{unit:04x}"); // Writing to a string cannot fail.
            }
        } else {
            shown.push(c);
        }
    }
    shown
}

/// Whether `c` is a control character, a line separator, a bidirectional mark or invisible.
fn is_dangerous(c: char) -> bool {
    c.is_control()
        || matches!(c,
            '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}' | '\u{e0000}'..='\u{e007f}')
}

/// Quotes `word` as one shell argument.
pub fn shell(word: impl std::fmt::Display) -> String {
    // Only a NUL cannot be quoted, and no argument contains one.
    shlex::try_quote(&word.to_string().replace('\0', "")).unwrap_or_default().into_owned()
}

/// Escapes dangerous characters for a terminal, keeping line breaks and tabs.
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

/// Escapes dangerous characters, keeping line breaks.
pub fn visible(text: &str) -> String {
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
    fn markdown_keeps_plain_text() {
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
    fn markdown_escapes_markup() {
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
