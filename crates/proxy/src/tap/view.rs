//! Applies the `Redactor` of an application to commands and replies. It says which of their parts
//! are names and which are values, and what numbers each may show.

use std::sync::Arc;

use itertools::Itertools as _;
use strategies::application::redaction::{Numbers, Redactor};
use strategies::net::sql::lexer::Lexer;
use text::words::is_among;

use super::observer::Execution;
use crate::resp::Frame;

/// The options of Redis commands.
const OPTIONS: &str = "ack after before block byscore ch count create ex exat exists get group gt \
    idle ifeq incr justid keepttl left limit load lt match maxlen minid mkstream noack nomkstream \
    nx persist px pxat rev right streams withscores xx * > $ ~ = + - -inf +inf 0-0";

/// The Redis commands in which every argument is a key, a channel, a field or a pattern.
const ONLY_NAMES: &str = "blpop brpop brpoplpush del exists hdel hexists hget hmget keys mget \
    psubscribe punsubscribe rename rpoplpush ssubscribe subscribe sunsubscribe unlink unsubscribe \
    unwatch watch xgroup xread xreadgroup";

/// The Redis commands in which a field follows the key, and then each value.
const FIELDS_AND_VALUES: &str = "hincrby hincrbyfloat hmset hset hsetnx";

/// The Redis commands that run a script or a function.
const SCRIPTS: &str = "eval eval_ro evalsha evalsha_ro fcall fcall_ro";

/// The Redis commands whose values, if they are numbers, are counters or belong to a lock.
const COUNTING: &str = "decr decrby get getset hincrby incr incrby psetex set setex setnx";

/// The Redis commands whose second argument is a duration.
const EXPIRING: &str = "expire pexpire psetex setex";

/// The first word of a list that Redis sends to a subscriber. The channel follows.
const PUBLISHED: &str = "message pmessage smessage psubscribe punsubscribe ssubscribe subscribe \
    sunsubscribe unsubscribe";

/// The words of an error after which a quoted text is a part of the schema, and not a value.
const SCHEMA_OBJECTS: &str = "column constraint index key relation table";

/// How one request and its reply are shown. Without a redactor, they stay as they are.
#[derive(Debug, Clone, Default)]
pub(super) struct View {
    redactor: Option<Arc<Redactor>>,
    /// The numbers that are shown among the values.
    numbers: Numbers,
    /// Whether an integer in the reply may be a stored value, and not just a count or a TTL.
    is_script: bool,
}

impl View {
    /// The view of traffic that is not known to be about an item.
    pub(super) fn new(redactor: Option<Arc<Redactor>>) -> Self {
        Self { redactor, ..Self::default() }
    }

    /// The view of the Redis `command`.
    pub(super) fn of_command(mut self, command: &Frame) -> Self {
        let Some(redactor) = &self.redactor else { return self };
        let name = command.name().to_lowercase();
        let names_item = |word: &&[u8]| redactor.item_in(&String::from_utf8_lossy(word)).is_some();

        self.is_script = is_among(&name, SCRIPTS);
        if self.is_script || is_among(&name, COUNTING) || command.words().iter().any(names_item) {
            self.numbers = Numbers::Quantities;
        }
        self
    }

    /// The view of the `executed` SQL statements.
    pub(super) fn of_statements(mut self, executed: &[Execution]) -> Self {
        let Some(redactor) = &self.redactor else { return self };
        let mut texts = executed.iter().flat_map(|it| it.values.iter().chain([&it.text]));
        if texts.any(|text| redactor.item_in(text).is_some()) {
            self.numbers = Numbers::Quantities;
        }
        self
    }

    /// What is shown of a Redis `command`; `None` for all of it.
    pub(super) fn command(&self, command: &Frame) -> Option<Frame> {
        let redactor = self.redactor.as_ref()?;
        let name = command.name().to_lowercase();
        let words = command.words().into_iter().map(String::from_utf8_lossy).collect_vec();
        // A script and the number of its keys precede those keys.
        let script_keys = words.get(2).and_then(|count| count.parse().ok()).unwrap_or(0_usize);

        let shown = words.iter().enumerate().map(|(index, word)| {
            let previous = words[index.saturating_sub(1)].to_lowercase();
            let is_name = index == 1
                || is_among(&name, ONLY_NAMES)
                || is_among(&name, FIELDS_AND_VALUES) && index.is_multiple_of(2)
                || self.is_script && index <= script_keys.saturating_add(2);
            let is_duration =
                is_among(&previous, "ex px") || index == 2 && is_among(&name, EXPIRING);

            match index {
                0 => word.to_string(),
                1 if name.starts_with("evalsha") => word.to_string(),
                _ if is_among(&word.to_lowercase(), OPTIONS) => word.to_string(),
                _ if is_name => redactor.name(word),
                _ if is_duration => redactor.value(word, Numbers::Durations),
                _ => redactor.value(word, self.numbers),
            }
        });
        Some(Frame::List(b'*', shown.map(|word| Frame::Blob(b'$', word.into())).collect()))
    }

    /// What is shown of a `reply` of Redis; `None` for all of it.
    pub(super) fn reply(&self, reply: &Frame) -> Option<Frame> {
        let redactor = self.redactor.as_ref()?;
        let shown = |kind: u8, bytes: &[u8]| {
            let text = String::from_utf8_lossy(bytes);
            match kind {
                b'-' | b'!' => self.error(&text),
                b'+' => redactor.name(&text),
                b':' if !self.is_script => redactor.value(&text, Numbers::Durations),
                _ => redactor.value(&text, self.numbers),
            }
            .into_bytes()
        };

        Some(match reply {
            Frame::Line(kind, text) => Frame::Line(*kind, shown(*kind, text)),
            Frame::Blob(kind, text) => Frame::Blob(*kind, shown(*kind, text)),
            Frame::List(kind, items) => {
                let is_published = is_among(&reply.name().to_lowercase(), PUBLISHED);
                let items = items.iter().enumerate().filter_map(|(index, item)| match item {
                    Frame::Blob(kind, name) if is_published && index < 2 => {
                        Some(Frame::Blob(*kind, shown(b'+', name)))
                    }
                    _ => self.reply(item),
                });
                Frame::List(*kind, items.collect())
            }
        })
    }

    /// A SQL statement with its keywords and names, and what is shown of its literals.
    pub(super) fn statement(&self, lexer: Lexer, sql: &str) -> String {
        let Some(redactor) = &self.redactor else { return sql.to_owned() };
        let tokens = lexer.tokens(sql.as_bytes()).map(|token| String::from_utf8_lossy(token.text));

        let mut shown = String::new();
        for token in tokens {
            shown += &match token.as_bytes() {
                [b'0'..=b'9', ..] if shown.ends_with('$') => token.into_owned(),
                [b'"', ..] if lexer == Lexer::Postgres => redactor.mask().apply(&token),
                [b'\'' | b'"' | b'0'..=b'9', ..] | [b'E' | b'e', b'\'', ..] => self.literal(&token),
                [b'$', _, ..] if lexer == Lexer::Postgres => self.literal(&token),
                [b'/', b'*', ..] | [b'-', b'-', ..] | [b'#', _, ..] => self.error(&token),
                _ => redactor.mask().apply(&token),
            };
        }
        shown
    }

    /// The parameters of a statement, or the columns of a row.
    pub(super) fn row(&self, literals: &[String]) -> String {
        format!("[{}]", literals.iter().map(|literal| self.literal(literal)).join(", "))
    }

    /// A number, or a string in its quotes.
    fn literal(&self, literal: &str) -> String {
        let Some(redactor) = &self.redactor else { return literal.to_owned() };
        let quoted = |quote| Some((quote, literal.strip_prefix(quote)?.strip_suffix(quote)?));
        match quoted('\'').or_else(|| quoted('"')) {
            Some((quote, text)) => format!("{quote}{}{quote}", redactor.value(text, self.numbers)),
            None => redactor.value(literal, self.numbers),
        }
    }

    /// The error message of a server, which quotes the values that it rejects.
    pub(super) fn error(&self, message: &str) -> String {
        let Some(redactor) = &self.redactor else { return message.to_owned() };
        let mut shown = String::new();
        let mut rest = message;
        while let Some((before, quote, quoted, after)) = first_quoted(rest) {
            let last_word = before.split_whitespace().next_back().unwrap_or_default();
            let quoted = if is_among(&last_word.to_lowercase(), SCHEMA_OBJECTS) {
                redactor.name(quoted)
            } else {
                redactor.value(quoted, Numbers::Flags)
            };
            shown.extend([&redactor.message(before), quote, &quoted, quote]);
            rest = after;
        }
        shown + &redactor.message(rest)
    }

    /// A line that has only names, as those of ZooKeeper do.
    pub(super) fn names(&self, line: String) -> String {
        self.redactor.as_ref().map(|redactor| redactor.name(&line)).unwrap_or(line)
    }
}

/// Splits `text` into what precedes its first quotation, the quote, the quoted text and the rest. A
/// quote within a word, as in `O'Brien`, neither opens nor closes one.
fn first_quoted(text: &str) -> Option<(&str, &str, &str, &str)> {
    let mut quotes = text.match_indices(['\'', '"']);
    let (open, quote) = quotes.find(|(at, _)| !text[..*at].ends_with(char::is_alphanumeric))?;
    let (close, _) = quotes.find(|(at, other)| {
        *other == quote && !text[at + 1..].starts_with(char::is_alphanumeric)
    })?;
    Some((&text[..open], quote, &text[open + 1..close], &text[close + 1..]))
}

#[cfg(test)]
mod tests {
    use strategies::net::mask::Mask;

    use super::*;

    fn view() -> View {
        let mut mask = Mask::new(&[]);
        mask.add_users(["o'neil@example.com"].into_iter());
        View::new(Some(Arc::new(Redactor::numbering(Arc::new(mask), || 700_000..700_001))))
    }

    #[test]
    fn redis_shows_keys_counters_and_whether_two_owners_are_the_same() {
        let parsed = |bytes: &[u8]| Frame::parse(&mut &*bytes).unwrap().unwrap();
        let base = view();
        for (command, reply, expected) in [
            ("SET lock:700000 me NX PX 600000", "+OK", "SET lock:700000 <value-1> NX PX 600000 OK"),
            ("GET lock:700000", "$2\r\nme", "GET lock:700000 <value-1>"),
            ("GET rate:o'neil@example.com", "$2\r\n12", "GET rate:<user-1> 12"),
            ("HMGET card:1 cvv", "*1\r\n$3\r\n123", "HMGET card:1 cvv [<value-2>]"),
            ("HSET card:1 pin 9021", ":1", "HSET card:1 pin <value-3> 1"),
            ("EVALSHA 1f2e3d 1 k Jane", ":902114", "EVALSHA 1f2e3d 1 k <value-4> <value-5>"),
        ] {
            let words = command.split(' ').collect_vec();
            let command = parsed(&redis::Cmd::new().arg(words).get_packed_command());
            let view = base.clone().of_command(&command);

            let command = view.command(&command).unwrap().as_command(&str::to_owned);
            let reply = view.reply(&parsed(format!("{reply}\r\n").as_bytes())).unwrap();
            assert_eq!(format!("{command} {}", reply.as_reply(&str::to_owned)), expected);
        }
    }

    #[test]
    fn sql_shows_its_names_and_only_the_quantities_of_an_item() {
        let shown = |lexer, text: &str, row: &[&str]| {
            let executed = Execution { text: text.to_owned(), values: Vec::new() };
            let view = view().of_statements(&[executed]);
            let row = row.iter().map(|literal| (*literal).to_owned()).collect_vec();
            format!("{} {}", view.statement(lexer, text), view.row(&row))
        };

        assert_eq!(
            shown(Lexer::MySql, r#"DO f(700000, 12, 'o\'neil@example.com', "Jane")"#, &["'40'"]),
            r#"DO f(700000, 12, '<user-1>', "<value-1>") ['40']"#
        );
        assert_eq!(
            shown(
                Lexer::Postgres,
                r#"SELECT "a", $12, E'Jo', $$Al$$"#,
                &["123", "'O'Hara'", "NULL"]
            ),
            r#"SELECT "a", $12, <value-1>, <value-2> [<value-3>, '<value-4>', NULL]"#
        );
        assert_eq!(
            view().error("Duplicate entry 'Jo O'Hara' for key 'users.name'"),
            "Duplicate entry '<value-1>' for key 'users.name'"
        );
    }
}
