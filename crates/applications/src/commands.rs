//! Classifies a command that an application sends to a server: what it does, and whether it
//! concerns the data that the workload tests.

use history::timeline::meaning::Access;
use itertools::Itertools as _;
use proxy::tap::observer::{Content, Execution, Observed, Obstacle};
use proxy::tap::statement::{Action, Sql};
use strategies::net::sql::lexer::Lexer;
use strategies::sql::dialect::Dialect;
use strategies::strategy::BackendKind;

use crate::data::{Data, Topics};

/// What a command does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Verb {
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
    Poll,
    /// A request in a protocol other than Redis or SQL.
    Foreign,
    Unreadable(Obstacle),
    Other,
}

/// What the same command of two requests has in common, whatever its keys and values.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Shape {
    pub backend: BackendKind,
    pub verb: Verb,
    pub topics: Topics,
    /// Whether the command deducts only if enough stock is left.
    pub is_conditional: bool,
    /// The name of a command, the digest of a script, or the outline of a statement.
    command: String,
}

/// A Redis key, which may contain a secret. The name is empty for a command without a key.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Key {
    pub database: u32,
    pub name: Vec<u8>,
}

impl Key {
    /// The words of the key that are not ids or times, so that the keys of one kind have the same
    /// stem.
    pub fn stem(&self) -> Vec<u8> {
        let is_id = |word: &[u8]| {
            word.iter().any(u8::is_ascii_digit) || word.iter().all(u8::is_ascii_hexdigit)
        };
        self.name.split(u8::is_ascii_punctuation).filter(|word| !is_id(word)).collect_vec().concat()
    }
}

impl Shape {
    /// The shape of a request, and its key. Every `COMMIT` is taken for a [`Verb::Commit`].
    pub(super) fn of(backend: BackendKind, seen: Observed<'_>, data: &Data) -> (Self, Key) {
        let mut shape = Self {
            backend,
            verb: Verb::Foreign,
            topics: Topics::default(),
            is_conditional: false,
            command: String::new(),
        };
        let mut key = Key { database: seen.database, name: Vec::new() };

        match seen.content {
            Content::Command(words) => key.name = shape.read_command(words, data).to_vec(),
            Content::Sql(executed) => shape.read_sql(executed, seen.in_transaction, data),
            Content::Unreadable(obstacle) => shape.verb = Verb::Unreadable(obstacle),
            Content::Other => {}
        }
        (shape, key)
    }

    /// Classifies the Redis command with these `words`, and returns its first key.
    fn read_command<'a>(&mut self, words: &[&'a [u8]], data: &Data) -> &'a [u8] {
        let word = |index: usize| words.get(index).copied().unwrap_or_default();
        let find = |option: &[u8]| words.iter().rposition(|word| word.eq_ignore_ascii_case(option));

        let name = String::from_utf8_lossy(word(0)).to_uppercase();
        self.verb = match &*name {
            "SETNX" => Verb::SetIfAbsent,
            // The options of `SET` follow its key and its value.
            "SET" if find(b"NX") >= Some(3) => Verb::SetIfAbsent,
            "DEL" | "UNLINK" | "DELEX" | "DELIFEQ" => Verb::Delete,
            "WATCH" => Verb::Guard,
            // These change no value of their own.
            "EXEC" | "EXPIRE" | "PEXPIRE" => Verb::Other,
            _ => match Access::of_redis(&name) {
                Access::Read => Verb::Read,
                Access::Poll => Verb::Poll,
                Access::Neutral => Verb::Other,
                Access::Opaque => Verb::Script,
                _ => Verb::Write,
            },
        };

        // `EVAL` gets the digest of its script, so that it has the same shape as `EVALSHA`.
        self.command = match self.verb {
            Verb::Script if name == "EVAL" => {
                redis::Script::new(&String::from_utf8_lossy(word(1))).get_hash().to_owned()
            }
            Verb::Script => String::from_utf8_lossy(word(1)).into(),
            _ => name,
        };

        // A script without keys builds their names itself.
        let hides_keys = self.verb == Verb::Script && word(2) == b"0";
        self.topics = data.of_keys((!hides_keys).then_some(words));

        match self.verb {
            _ if hides_keys => &[],
            Verb::Script => word(3),
            Verb::Poll => word(find(b"STREAMS").unwrap_or(0) + 1),
            _ => word(1),
        }
    }

    /// The keys after the first, if the request `seen` is a script.
    pub(super) fn further_keys(&self, seen: Observed<'_>) -> Vec<Key> {
        let (Verb::Script, Content::Command([_, _, count, rest @ ..])) = (self.verb, seen.content)
        else {
            return Vec::new();
        };
        let names = rest.iter().take(String::from_utf8_lossy(count).parse().unwrap_or(0));
        names.skip(1).map(|name| Key { database: seen.database, name: name.to_vec() }).collect()
    }

    /// The table whose rows the request `seen` locks, or the first argument of its lock function.
    pub(super) fn sql_lock(&self, seen: Observed<'_>) -> Option<Key> {
        let (Verb::Guard, Content::Sql([.., Execution { text, values }])) =
            (self.verb, seen.content)
        else {
            return None;
        };

        let readings = Sql::in_any_dialect(text);
        let argument = || text.split('\'').nth(1).or(values.first().map(String::as_str));
        let name = readings.iter().flat_map(Sql::tables).next().or_else(argument).unwrap_or(text);
        Some(Key { database: 0, name: name.trim_matches('\'').into() })
    }

    /// Classifies a request with the `executed` SQL statements.
    fn read_sql(&mut self, executed: &[Execution], in_transaction: bool, data: &Data) {
        let lexer =
            if self.backend == Dialect::MySql.backend() { Lexer::MySql } else { Lexer::Postgres };
        let statements =
            executed.iter().flat_map(|execution| Sql::split(lexer, &execution.text)).collect_vec();
        let action = statements.iter().map(Sql::action).max().unwrap_or(Action::Nothing);

        self.verb = match action {
            Action::Nothing
                if in_transaction
                    && lexer == Lexer::MySql
                    && statements.iter().any(Sql::commits_implicitly) =>
            {
                Verb::Commit
            }
            Action::Nothing => Verb::Other,
            Action::Read => Verb::Read,
            Action::Lock => Verb::Guard,
            Action::Rollback => Verb::End,
            Action::Commit => Verb::Commit,
            Action::Write | Action::Opaque => Verb::Write,
        };

        self.command = statements.iter().map(Sql::outline).join("; ");
        if self.is_statement() {
            let tables = statements.iter().flat_map(Sql::tables).collect_vec();
            self.topics =
                data.of_statements(executed, (action != Action::Opaque).then_some(&tables));
            self.is_conditional = self.topics.stock && statements.iter().any(Sql::is_conditional);
        }
    }

    /// Whether the command accesses anything that the workload tests.
    pub fn is_data(&self) -> bool {
        self.topics != Topics::default()
    }

    /// Whether the command is work that a lock must protect: a write of stock or orders, or a
    /// rebuild.
    pub fn is_critical(&self) -> bool {
        let may_write =
            matches!(self.verb, Verb::Write | Verb::Script | Verb::SetIfAbsent | Verb::Delete);
        self.topics.rebuild || self.is_data() && may_write
    }

    /// Whether another request can see the effect of the command.
    pub const fn is_change(&self) -> bool {
        !matches!(self.verb, Verb::Read | Verb::End | Verb::Poll | Verb::Other)
            && self.is_understood()
    }

    pub const fn is_understood(&self) -> bool {
        !matches!(self.verb, Verb::Foreign | Verb::Unreadable(_))
    }

    pub fn is_sql(&self) -> bool {
        is_sql(self.backend)
    }

    /// Whether the command is SQL that accesses rows.
    pub fn is_statement(&self) -> bool {
        self.is_sql() && matches!(self.verb, Verb::Read | Verb::Guard | Verb::Write)
    }
}

pub fn is_sql(backend: BackendKind) -> bool {
    [Dialect::MySql, Dialect::Postgres].map(Dialect::backend).contains(&backend)
}
