//! What a screen asks about, and what it does with the answer.

use strategies::internal::sql::Lexer;

use crate::proxy::tap::sql::text;

/// What a client is about to do.
#[derive(Debug, Clone, Copy)]
pub enum Attempt<'a> {
    /// It logs in to this database, or uses it.
    Database(&'a str),
    /// It runs or prepares SQL that may name a database.
    Sql(&'a str),
    /// It sends a Redis command that may reach beyond the selected database.
    Command(&'a [String]),
    /// It sends bytes that cannot be read.
    Unreadable,
}

/// Decides the attempts of all clients of a server. It is called on the threads of the proxies.
pub trait Permission: std::fmt::Debug + Send + Sync {
    /// Whether `attempt` may proceed. If not, its connection is reset.
    fn permits(&self, attempt: Attempt<'_>) -> bool;

    /// A client was told that the server has no TLS.
    fn tls_withheld(&self);

    /// Such a client has gone on without it.
    fn tls_waived(&self);
}

/// What becomes of the first message in some bytes.
pub(super) enum Step {
    Incomplete,
    /// The message has this length, and goes to the server.
    Forward(usize),
    /// The message has this length, and asks PostgreSQL for encryption.
    Decline(usize),
    Deny,
}

impl Step {
    pub(super) const fn forward_if(is_permitted: bool, length: usize) -> Self {
        if is_permitted { Self::Forward(length) } else { Self::Deny }
    }
}

pub(super) fn permits_sql(permission: &dyn Permission, lexer: Lexer, sql: &[u8]) -> bool {
    let sql = text(sql);
    !may_name_database(lexer, &sql) || permission.permits(Attempt::Sql(&sql))
}

/// Whether `sql` may select or change a database by its name. This spares the usual statements of
/// an application a full scan: they have qualified names only among their columns and conditions.
fn may_name_database(lexer: Lexer, sql: &str) -> bool {
    let mut is_among_targets = true;
    for token in lexer.tokens(sql.as_bytes()).filter(|token| token.is_code) {
        let is_any =
            |words: &[&str]| words.iter().any(|it| token.text.eq_ignore_ascii_case(it.as_bytes()));

        let is_qualifier = lexer == Lexer::MySql && is_among_targets && token.text == b".";
        let hides_code = token.text.starts_with(b"/*") || is_any(&["PREPARE", "IMMEDIATE"]);
        if is_qualifier || hides_code || is_any(&["USE", "DATABASE", "SCHEMA"]) {
            return true;
        }

        if is_any(&["SELECT", "SET", "VALUES", "WHERE"]) {
            is_among_targets = false;
        } else if is_any(&[";", "DELETE", "INSERT", "UPDATE"]) {
            is_among_targets = true;
        }
    }
    false
}
