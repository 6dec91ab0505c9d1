//! A client's connection to a resource in SQL.

use std::rc::Rc;

use strategies::sql::session::SqlSession;

/// A connection to the database that stores the resource.
#[derive(Debug, Clone)]
pub(crate) struct Database {
    pub(crate) session: Rc<SqlSession>,
    /// The prefix from which the names of the trial's tables are derived.
    pub(crate) prefix: Rc<str>,
    /// Whether the transactions are those of the lock, so that ending one releases the lock.
    pub(crate) is_lock: bool,
}
