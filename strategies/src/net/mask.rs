//! Masks secrets in the output of servers and drivers, including their escaped and encoded forms.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::{PoisonError, RwLock};

use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE};

use crate::net::pseudonyms::Pseudonyms;
use crate::net::spellings::spellings;

/// The most backslashes skipped before a character. Three levels of quoting turn one into eight.
const BACKSLASHES_MAX: usize = 8;
/// A secret with fewer bytes is masked only as a whole word. Masking it inside a familiar word
/// would let the reader guess it.
const WORD_MIN: usize = 4;

/// Replaces secrets with `***`, and the users of an application with their pseudonyms.
pub struct Mask {
    /// Each secret as a non-empty sequence of characters.
    secrets: Vec<Vec<Letter>>,
    /// For each byte, the indices of the secrets that can begin with it in some form.
    by_first_byte: Vec<Vec<usize>>,
    tokens: RwLock<Tokens>,
    users: Pseudonyms,
}

/// Secrets that are too many to be searched for one by one.
#[derive(Default)]
struct Tokens {
    all: BTreeSet<String>,
    lengths: BTreeSet<usize>,
    /// By [`slot`], whether a token may begin with these bytes. Empty without tokens.
    beginnings: Vec<bool>,
}

const SLOT_BITS: u32 = 18;

/// A hash of the first bytes of `text`.
fn slot(text: &[u8]) -> Option<usize> {
    let first = u32::from_le_bytes(*text.first_chunk::<WORD_MIN>()?);
    Some((first.wrapping_mul(0x9e37_79b1) >> (32 - SLOT_BITS)) as usize)
}

impl Tokens {
    /// The end offset of the longest token at offset `start` of `text`.
    fn end_at(&self, text: &str, start: usize) -> Option<usize> {
        let may_begin = *self.beginnings.get(slot(&text.as_bytes()[start..])?)?;
        if !may_begin {
            return None;
        }

        let mut ends = self.lengths.iter().rev().map(|length| start + length);
        ends.find(|end| text.get(start..*end).is_some_and(|it| self.all.contains(it)))
    }
}

/// One character of a secret, and its escapes.
struct Letter {
    literal: String,
    escapes: Vec<String>,
}

impl Mask {
    /// A mask for `secrets`, each of their lines, and their Base64 and hexadecimal forms.
    pub fn new(secrets: &[String]) -> Self {
        let mut all: Vec<String> = secrets.iter().filter(|it| !it.is_empty()).cloned().collect();
        for secret in secrets.iter().filter(|it| it.len() >= WORD_MIN) {
            let lines = secret.lines().map(str::trim).filter(|it| it.len() >= WORD_MIN);
            all.extend(lines.map(str::to_owned).chain(encodings(secret)));
        }
        all.sort();
        all.dedup();

        let letters = all.iter().map(|secret| secret.chars().map(Letter::new).collect());
        Self::of_letters(letters.collect())
    }

    /// A mask for `secrets` in all their forms, and for any number of `tokens`.
    pub fn with_tokens(secrets: &[String], tokens: impl Iterator<Item = String>) -> Self {
        let mask = Self::new(secrets);
        mask.add_tokens(tokens);
        mask
    }

    fn of_letters(secrets: Vec<Vec<Letter>>) -> Self {
        let mut by_first_byte = vec![Vec::new(); 256];
        for (index, secret) in secrets.iter().enumerate() {
            for byte in secret[0].first_bytes().collect::<BTreeSet<_>>() {
                by_first_byte[usize::from(byte)].push(index);
            }
        }
        Self { secrets, by_first_byte, tokens: RwLock::default(), users: Pseudonyms::default() }
    }

    /// Also replaces the `users` of a file, in the order of its rows, by their numbers.
    pub fn add_users<'a>(&mut self, users: impl Iterator<Item = &'a str>) {
        for (number, user) in (1..).zip(users) {
            self.users.add(number, user);
        }
    }

    /// Also masks `tokens`, in all their spellings. The cost hardly depends on their
    /// number.
    pub fn add_tokens(&self, tokens: impl Iterator<Item = String>) {
        let forms = tokens.filter(|it| it.len() >= WORD_MIN).flat_map(|token| spellings(&token));

        let mut known = self.tokens.write().unwrap_or_else(PoisonError::into_inner);
        for form in forms {
            known.beginnings.resize(1 << SLOT_BITS, false);
            known.beginnings[slot(form.as_bytes()).unwrap_or(0)] = true;
            known.lengths.insert(form.len());
            known.all.insert(form);
        }
    }

    /// A mask for `secret` alone, without its other forms. It is cheap enough to build for each
    /// failed request.
    pub(crate) fn literal(secret: &str) -> Self {
        let letters: Vec<_> = secret
            .chars()
            .map(|letter| Letter { literal: letter.into(), escapes: Vec::new() })
            .collect();
        let secrets = if letters.is_empty() { Vec::new() } else { vec![letters] };
        Self::of_letters(secrets)
    }

    /// `text` without the secrets.
    pub fn apply(&self, text: &str) -> String {
        self.replace(text, "***")
    }

    /// `text` with `cover` in place of each secret.
    pub(crate) fn replace(&self, text: &str, cover: &str) -> String {
        // Of two places that overlap, the one that begins first and ends last is named.
        let mut places = self.users.places(text);
        places.extend(self.places(text).into_iter().map(|place| (place, cover)));
        places.sort_by_key(|(place, _)| (place.start, Reverse(place.end)));

        let mut masked = String::new();
        let mut from = 0;
        for (place, substitute) in places {
            if place.start >= from {
                masked.extend([&text[from..place.start], substitute]);
            }
            from = from.max(place.end);
        }
        masked + &text[from..]
    }

    /// The byte ranges of the secrets in `text`, sorted and disjoint.
    pub fn places(&self, text: &str) -> Vec<Range<usize>> {
        let tokens = self.tokens.read().unwrap_or_else(PoisonError::into_inner);

        let mut found: Vec<Range<usize>> = Vec::new();
        for (start, _) in text.char_indices() {
            let candidates = &self.by_first_byte[usize::from(text.as_bytes()[start])];
            let ends = candidates.iter().map(|index| &self.secrets[*index]).filter_map(|secret| {
                let end = end_of(secret, text, start)?;
                let inside_word = text[..start].ends_with(char::is_alphanumeric)
                    || text[end..].starts_with(char::is_alphanumeric);
                let bytes: usize = secret.iter().map(|letter| letter.literal.len()).sum();
                (bytes >= WORD_MIN || !inside_word).then_some(end)
            });
            let Some(end) = ends.chain(tokens.end_at(text, start)).max() else { continue };

            // Merge overlapping matches.
            match found.last_mut() {
                Some(last) if start < last.end => last.end = last.end.max(end),
                _ => found.push(start..end),
            }
        }
        found
    }
}

impl std::fmt::Debug for Mask {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Mask")
    }
}

/// The end offset of the longest match of `secret`, literal or escaped, at offset `start` of
/// `text`.
fn end_of(mut secret: &[Letter], text: &str, mut start: usize) -> Option<usize> {
    // A letter or a digit can only match as it is, unless one of these signs begins an escape. This
    // rejects most offsets without an allocation.
    while let [letter, rest @ ..] = secret
        && let [expected] = letter.literal.as_bytes()
        && expected.is_ascii_alphanumeric()
    {
        match text.as_bytes().get(start)? {
            byte if byte == expected => {
                secret = rest;
                start += 1;
            }
            b'%' | b'\\' | b'&' => break,
            _ => return None,
        }
    }

    // A character can match in several forms, so follow every offset that the match may have
    // reached.
    let mut ends = vec![start];
    for letter in secret {
        ends = ends.into_iter().flat_map(|at| letter.ends(text.as_bytes(), at)).collect();
        ends.sort_unstable();
        ends.dedup();
        if ends.is_empty() {
            return None;
        }
    }
    ends.pop()
}

impl Letter {
    /// Pairs `letter` with its escaped forms in JSON, URLs, HTML, shells, SQL, and the string
    /// literals of Python, Java, Go and Rust.
    fn new(letter: char) -> Self {
        let text = letter.to_string();
        let code = u32::from(letter);
        let bytes = |write: fn(u8) -> String| text.bytes().map(write).collect::<String>();
        let units = text.encode_utf16().map(|it| format!("\\u{it:04x}")).collect::<Vec<_>>();

        let mut escapes = vec![
            bytes(|it| format!("%{it:02x}")),
            bytes(|it| format!("%25{it:02x}")),
            bytes(|it| format!("\\x{it:02x}")),
            bytes(|it| format!("\\\\x{it:02x}")),
            bytes(|it| format!("\\{it:03o}")),
            units.concat(),
            units.join("\\"),
            format!("\\x{code:02x}"),
            format!("\\U{code:08x}"),
            format!("\\u{{{code:x}}}"),
            format!("&#{code};"),
            format!("&#x{code:x};"),
        ];

        let special: &[&str] = match letter {
            ' ' => &["+"],
            '\n' => &["\\n"],
            '\r' => &["\\r"],
            '\t' => &["\\t"],
            '&' => &["&amp;"],
            '<' => &["&lt;"],
            '>' => &["&gt;"],
            '"' => &["&quot;", "\"\""],
            '\'' => &["&apos;", "''", "'\\''", "'\"'\"'"],
            // What a process with an ASCII locale prints.
            _ if !letter.is_ascii() => &["?", "\u{fffd}"],
            _ => &[],
        };
        escapes.extend(special.iter().map(|it| (*it).to_owned()));

        Self { literal: text, escapes }
    }

    /// The bytes that a match of this character can begin with.
    fn first_bytes(&self) -> impl Iterator<Item = u8> {
        self.escapes.iter().chain([&self.literal]).map(|form| form.as_bytes()[0]).chain(*b"\\")
    }

    /// The end offsets of all matches of this character, literal or escaped, at `start`. Leading
    /// backslashes may be skipped.
    fn ends(&self, text: &[u8], start: usize) -> impl Iterator<Item = usize> {
        let backslashes = text[start..].iter().take(BACKSLASHES_MAX).take_while(|it| **it == b'\\');
        (start..=start + backslashes.count()).flat_map(move |at| {
            let escapes = self.escapes.iter().filter(move |escape| {
                text.get(at..at + escape.len())
                    .is_some_and(|it| it.eq_ignore_ascii_case(escape.as_bytes()))
            });
            let literal = text[at..].starts_with(self.literal.as_bytes()).then_some(&self.literal);
            escapes.chain(literal).map(move |it| at + it.len())
        })
    }
}

/// The hexadecimal and Base64 forms of `secret`. Base64 depends on the offset in the encoded text,
/// so there is a form for each of the three alignments, without the digits that depend on
/// neighbouring bytes.
fn encodings(secret: &str) -> Vec<String> {
    let hex = secret.bytes().map(|it| format!("{it:02x}")).collect::<Vec<_>>().concat();
    let mut all = vec![hex.to_uppercase(), hex];
    for (before, engine) in (0..3).flat_map(|it| [(it, BASE64_STANDARD), (it, BASE64_URL_SAFE)]) {
        let digits = engine.encode(" ".repeat(before) + secret);
        all.push(digits[(before * 8).div_ceil(6)..(before + secret.len()) * 8 / 6].to_owned());
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escaped_forms_are_masked() {
        let secret = "p\"a\\s/s w'ö<😀";
        let mask = Mask::new(&[secret.to_owned()]);
        let json = serde_json::to_string(secret).unwrap();
        for form in [
            secret,
            &json,
            &serde_json::to_string(&json).unwrap(),
            &crate::net::address::encode(secret),
            &secret.escape_default().to_string(),
            &secret.as_bytes().escape_ascii().to_string(),
            r#"p\"a\\s\/s w\u0027\u00F6\u003c\ud83d\ude00"#,
            r#"p"a\\s/s w\'\xf6<\U0001f600"#,
            "p%22a%5Cs/s+w%27%C3%B6%3C%F0%9F%98%80",
            r"p&quot;a\s/s w&#x27;?&lt;?",
        ] {
            let masked = mask.apply(&format!("login {form} failed"));
            assert_eq!(masked.replace(['"', '\\'], ""), "login *** failed", "{form}");
        }
        for user in ["u", "us", "use"] {
            let header = BASE64_STANDARD.encode(format!("{user}:{secret}"));
            assert!(mask.apply(&header).len() < 13, "{header}");
        }
    }

    #[test]
    fn literal_mask_hides_a_short_secret_only_as_a_word() {
        let hide = |secret, text| Mask::literal(secret).replace(text, "_");
        assert_eq!(hide("ab", "table ab"), "table _");
        assert_eq!(hide("hush", "xhushx"), "x_x");
        assert_eq!(hide("密码", "错误密码"), "错误_");
        assert_eq!(hide("", "a b"), "a b");
    }

    #[test]
    fn overlapping_short_and_multi_line_secrets_are_masked() {
        let mask = Mask::new(&["hush", "hush-nats", "ab", "", "first\nsecond"].map(str::to_owned));
        assert_eq!(mask.apply("hush-nats, table, ab, second"), "***, table, ***, ***");
    }
}
