//! Says what a command of an application does. The two queries of the scenario show which tables
//! and keys hold its stock and its orders. The rebuild of a cache counts as a write of its stock.

use itertools::Itertools as _;
use strategies::sql::dialect::Dialect;
use strategies::strategy::BackendKind;
use traffic::internal::tap::Content;
use workloads::internal::{HttpWorkload, Statement, Terms};

/// The Redis commands that change nothing, or only wait.
const READS: &str = "BITCOUNT EXISTS GET GETBIT HEXISTS HGET HGETALL HKEYS HLEN HMGET HVALS KEYS \
    LINDEX LLEN LRANGE MGET PTTL SCAN SCARD SISMEMBER SMEMBERS STRLEN TIME TTL TYPE XLEN XPENDING \
    XRANGE XREAD ZCARD ZCOUNT ZRANGE ZRANGEBYSCORE ZRANK ZSCORE";

/// Those that change no data of the application.
const OTHERS: &str = "DISCARD EXEC EXPIRE MULTI PEXPIRE PSUBSCRIBE PUBLISH PUNSUBSCRIBE SCRIPT \
    SSUBSCRIBE SUBSCRIBE SUNSUBSCRIBE UNSUBSCRIBE UNWATCH WAIT";

/// What makes a `SELECT` take a lock.
const SQL_LOCKS: [&str; 5] = ["for update", "for share", "in share mode", "get_lock", "advisory"];

/// What a command does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Verb {
    Read,
    Write,
    /// `SETNX`, or `SET` with `NX`.
    SetIfAbsent,
    Script,
    Delete,
    /// Takes a lock in SQL, or watches a key.
    Guard,
    /// Commits a transaction that wrote stock or orders.
    Commit,
    /// Ends any other transaction.
    End,
    /// Traffic that is encrypted, or of another protocol.
    Unknown,
    Other,
}

/// What the same command of two requests has in common.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct Shape {
    pub(crate) backend: BackendKind,
    pub(crate) verb: Verb,
    /// Whether it accesses the stock, and the orders.
    pub(crate) stock: bool,
    pub(crate) orders: bool,
    /// Its key, without digits.
    pattern: Vec<u8>,
}

impl Shape {
    pub(crate) const fn is_data(&self) -> bool {
        self.stock || self.orders
    }

    /// Whether it writes stock or orders.
    pub(crate) const fn is_write(&self) -> bool {
        self.is_data() && matches!(self.verb, Verb::Write | Verb::Script | Verb::SetIfAbsent)
    }

    /// Whether another request can see its effect.
    pub(crate) const fn is_change(&self) -> bool {
        !matches!(self.verb, Verb::Read | Verb::End | Verb::Unknown | Verb::Other)
    }

    pub(crate) fn is_sql(&self) -> bool {
        is_sql(self.backend)
    }
}

pub(crate) fn is_sql(backend: BackendKind) -> bool {
    [Dialect::MySql, Dialect::Postgres].map(Dialect::backend).contains(&backend)
}

/// Where a query finds its rows.
#[derive(Debug, Clone, Default)]
struct Source {
    tables: Vec<String>,
    /// A Redis key, split at its item.
    key: Vec<String>,
}

impl Source {
    fn of(query: &Statement) -> Self {
        if let Some(key) = query.words.get(1) {
            let key = key.split("{{item}}").map(str::to_owned).collect();
            return Self { key, ..Self::default() };
        }
        let text = normalised(&query.text);
        let words: Vec<_> = text.split(|it| !is_in_name(it) && it != '.').collect();
        let words: Vec<_> = words.into_iter().filter(|it| !it.is_empty()).collect();
        let named =
            words.windows(2).filter(|it| matches!(it[0], "from" | "join") && it[1] != "select");
        let tables = named.filter_map(|it| it[1].rsplit('.').next()).map(str::to_owned);
        Self { tables: tables.collect(), ..Self::default() }
    }

    fn has_key(&self, word: &[u8]) -> bool {
        match &self.key[..] {
            [whole] => word == whole.as_bytes(),
            [before, after] => {
                let item = word.strip_prefix(before.as_bytes());
                let item = item.and_then(|it| it.strip_suffix(after.as_bytes()));
                item.is_some_and(|it| it.iter().all(u8::is_ascii_digit))
            }
            _ => false,
        }
    }
}

fn is_in_name(sign: char) -> bool {
    sign.is_alphanumeric() || sign == '_'
}

/// Where the stock and the orders are, or what rebuilds a cache.
#[derive(Debug, Clone, Default)]
pub(crate) struct Data {
    sources: [Source; 2],
    /// The parts of the pattern between its wildcards.
    rebuild: Vec<String>,
    /// The item that a rebuild must name.
    pub(super) item: String,
}

/// `sql` in lower case, without quotes around names and with single spaces.
fn normalised(sql: &str) -> String {
    sql.to_lowercase().replace(['`', '"'], "").split_whitespace().join(" ")
}

impl Data {
    pub(crate) fn of(workload: &HttpWorkload) -> Self {
        let source =
            |option| workload.statements_of(option).next().map(Source::of).unwrap_or_default();
        let rebuild = match &workload.terms {
            Terms::Cache { rebuild, .. } => normalised(&rebuild.replace("{{item}}", "*"))
                .split('*')
                .map(str::to_owned)
                .collect(),
            _ => Vec::new(),
        };
        Self { sources: ["remaining", "orders"].map(source), rebuild, item: String::new() }
    }

    fn is_rebuild(&self, line: &str) -> bool {
        let after = |rest, part: &String| Some(str::split_once(rest, part.as_str())?.1);
        !self.rebuild.is_empty()
            && line.contains(&self.item)
            && self.rebuild.iter().try_fold(&*normalised(line), after).is_some()
    }

    /// The shape of `content`, and its key. Every `COMMIT` is taken for a [`Verb::Commit`].
    pub(super) fn classify(&self, backend: BackendKind, content: Content<'_>) -> (Shape, Vec<u8>) {
        let (verb, [stock, orders], key) = match content {
            Content::Command(words) => self.of_redis(words),
            Content::Line(line) if is_sql(backend) && !line.ends_with(" bytes)") => {
                let (verb, accesses) = self.of_sql(&line.to_lowercase());
                (verb, accesses, &[][..])
            }
            Content::Line(_) => (Verb::Unknown, [false; 2], &[][..]),
        };
        let pattern = key.iter().copied().filter(|it| !it.is_ascii_digit()).collect();
        (Shape { backend, verb, stock, orders, pattern }, key.to_vec())
    }

    fn of_redis<'a>(&self, words: &[&'a [u8]]) -> (Verb, [bool; 2], &'a [u8]) {
        let word = |index: usize| words.get(index).copied().unwrap_or_default();
        let name = String::from_utf8_lossy(word(0)).to_uppercase();
        let is_in = |names: &str| names.split_whitespace().any(|it| it == name);
        let only_if_absent = words.iter().skip(3).any(|it| it.eq_ignore_ascii_case(b"NX"));
        let verb = match &*name {
            "EVAL" | "EVALSHA" | "FCALL" => Verb::Script,
            "SETNX" => Verb::SetIfAbsent,
            "SET" if only_if_absent => Verb::SetIfAbsent,
            "DEL" | "UNLINK" | "DELEX" | "DELIFEQ" => Verb::Delete,
            "WATCH" => Verb::Guard,
            _ if is_in(READS) => Verb::Read,
            _ if is_in(OTHERS) => Verb::Other,
            _ => Verb::Write,
        };
        // A script without keys builds their names itself.
        let hides_keys = verb == Verb::Script && word(2) == b"0";
        let accesses = self.sources.each_ref().map(|source| {
            words.iter().any(|it| source.has_key(it)) || hides_keys && !source.key.is_empty()
        });
        (
            verb,
            accesses,
            if hides_keys { &[] } else { word(if verb == Verb::Script { 3 } else { 1 }) },
        )
    }

    fn of_sql(&self, line: &str) -> (Verb, [bool; 2]) {
        let words = |text| str::split(text, |it| !is_in_name(it)).filter(|it| !it.is_empty());
        let firsts = line.split("; ").filter_map(|statement| {
            let commented = statement.trim_start().starts_with("/*");
            words(statement.split_once("*/").filter(|_| commented).map_or(statement, |it| it.1))
                .next()
        });
        let firsts: Vec<_> = firsts.collect();
        let has = |names: &[&str]| firsts.iter().any(|it| names.contains(it));
        let changes = ["update", "insert", "replace", "delete", "merge"];
        let verb = match () {
            () if has(&["call"]) => {
                return (Verb::Write, [self.rebuild.is_empty() || self.is_rebuild(line); 2]);
            }
            () if has(&changes) => Verb::Write,
            () if has(&["commit"]) => Verb::Commit,
            () if has(&["rollback"]) => Verb::End,
            () if !has(&["select", "with"]) => Verb::Other,
            () if SQL_LOCKS.iter().any(|it| line.contains(it)) => Verb::Guard,
            () if has(&["with"]) && words(line).any(|it| changes.contains(&it)) => Verb::Write,
            () if words(line).any(|it| it == "from") => Verb::Read,
            () => Verb::Other,
        };
        if matches!(verb, Verb::Read | Verb::Guard | Verb::Write) && self.is_rebuild(line) {
            return (Verb::Write, [true, false]);
        }
        let is_named = |table: &String| verb != Verb::Other && words(line).any(|it| it == table);
        (verb, self.sources.each_ref().map(|source| source.tables.iter().any(is_named)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn data() -> Data {
        let query = |text: &str, words: &[&str]| Statement {
            option: "",
            backend: None,
            text: text.to_owned(),
            words: words.iter().map(ToString::to_string).collect(),
        };
        let orders = query("SELECT a, b FROM shop.`Orders` o JOIN (SELECT 1) x", &[]);
        let sources = [Source::of(&query("", &["GET", "stock:{{item}}"])), Source::of(&orders)];
        Data { sources, ..Data::default() }
    }

    #[test]
    fn statements_are_told_apart() {
        for (line, verb, orders) in [
            ("BEGIN; INSERT INTO orders VALUES ($1) [1]", Verb::Write, true),
            ("/* update */ select id from `orders`", Verb::Read, true),
            ("PREPARE insert into orders values (?)", Verb::Other, false),
            ("insert into orders_log values (1)", Verb::Write, false),
            ("SELECT * FROM orders FOR UPDATE", Verb::Guard, true),
            ("select @@session.transaction_read_only", Verb::Other, false),
            ("commit", Verb::Commit, false),
            ("(85 bytes)", Verb::Unknown, false),
        ] {
            let (shape, _) = data().classify(BackendKind::MYSQL, Content::Line(line));
            assert_eq!((shape.verb, shape.orders), (verb, orders), "{line}");
        }
    }

    #[test]
    fn commands_are_told_apart() {
        for (command, verb, stock, key) in [
            ("set lock:stock:7 a px 9 nx", Verb::SetIfAbsent, false, "lock:stock:7"),
            ("SET stock:7 4", Verb::Write, true, "stock:7"),
            ("EVALSHA f00 2 queue stock:7", Verb::Script, true, "queue"),
            ("EVALSHA f00 0 7", Verb::Script, true, ""),
            ("GET stock:all", Verb::Read, false, "stock:all"),
        ] {
            let words: Vec<_> = command.split(' ').map(str::as_bytes).collect();
            let (shape, found) = data().classify(BackendKind::Redis, Content::Command(&words));
            assert_eq!((shape.verb, shape.stock, &*found), (verb, stock, key.as_bytes()));
        }
    }
}
