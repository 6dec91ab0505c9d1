//! One line of a capture: `TIME [DATABASE CLIENT] "COMMAND" "ARGUMENT" …`.

/// The digits of the seconds since 1970, until the year 2286.
const SECONDS_DIGITS: usize = 10;
const FRACTION_DIGITS: usize = 6;

pub(super) struct Line<'l> {
    /// Microseconds since 1970.
    pub(super) time_us: i64,
    pub(super) database: &'l [u8],
    /// The address of the connection; `None` for a command that a script ran.
    pub(super) connection: Option<&'l [u8]>,
    pub(super) words: Words<'l>,
}

impl<'l> Line<'l> {
    pub(super) fn parse(text: &'l [u8]) -> Option<Self> {
        // A client other than `redis-cli` may keep the mark of a status reply.
        let text = text.strip_prefix(b"+").unwrap_or(text);
        let (seconds, text) = text.split_at_checked(SECONDS_DIGITS)?;
        let (fraction, text) = text.strip_prefix(b".")?.split_at_checked(FRACTION_DIGITS)?;
        let time_us = number(seconds)? * 1_000_000 + number(fraction)?;

        let text = text.strip_prefix(b" [")?;
        let (origin, words) = text.split_at(memchr::memchr(b'"', text)?);
        let origin = origin.strip_suffix(b"] ")?;
        let (database, client) = origin.split_at(memchr::memchr(b' ', origin)?);
        let connection = Some(&client[1..]).filter(|client| *client != b"lua");
        Some(Self { time_us, database, connection, words: Words(words) })
    }

    /// Whether its last argument ends. The last line of a capture is often cut.
    pub(super) fn is_whole(&self) -> bool {
        matches!(self.words.0, [b'"', .., b'"'])
    }
}

/// The arguments of a command, without their quotes but still escaped.
#[derive(Clone)]
pub(super) struct Words<'l>(pub(super) &'l [u8]);

impl<'l> Iterator for Words<'l> {
    type Item = &'l [u8];

    fn next(&mut self) -> Option<&'l [u8]> {
        let text = self.0.trim_ascii_start().strip_prefix(b"\"")?;
        let mut end = 0;
        loop {
            end += memchr::memchr2(b'"', b'\\', text.get(end..)?)?;
            if text[end] == b'"' {
                self.0 = &text[end + 1..];
                return Some(&text[..end]);
            }
            end += 2;
        }
    }
}

/// The value of up to 18 decimal `digits`.
pub(super) fn number(digits: &[u8]) -> Option<i64> {
    if !(1..=18).contains(&digits.len()) {
        return None;
    }
    digits.iter().try_fold(0, |sum, digit| {
        digit.is_ascii_digit().then(|| sum * 10 + i64::from(digit - b'0'))
    })
}

/// The name of a key, which a `word` has in its escaped form.
pub(super) fn key_name(word: &[u8]) -> String {
    let mut bytes = Vec::with_capacity(word.len());
    let mut rest = word;
    while let Some((byte, length)) = first_byte(rest) {
        bytes.push(byte);
        rest = &rest[length..];
    }

    // The default serialiser of Spring's `RedisTemplate` puts a header and a length before a string.
    let name = match &bytes[..] {
        [0xac, 0xed, 0, 5, b't', _, _, name @ ..] | name => name,
    };
    String::from_utf8_lossy(name).into_owned()
}

/// The first byte that `word` stands for, and the length of its escaped form.
fn first_byte(word: &[u8]) -> Option<(u8, usize)> {
    let hex = |digits| u8::from_str_radix(str::from_utf8(digits).ok()?, 16).ok();
    Some(match word {
        [b'\\', b'x', _, _, ..] => (hex(&word[2..4]).unwrap_or(0), 4),
        [b'\\', b'n' | b'r' | b't' | b'a' | b'b', ..] => (control(word[1]), 2),
        [b'\\', byte, ..] => (*byte, 2),
        [byte, ..] => (*byte, 1),
        [] => return None,
    })
}

const fn control(letter: u8) -> u8 {
    match letter {
        b'a' => 0x07,
        b'b' => 0x08,
        b't' => b'\t',
        b'n' => b'\n',
        _ => b'\r',
    }
}
