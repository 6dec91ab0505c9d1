//! How a server is asked about an account, and what is found.

use anyhow::Result;
use strategies::sql::session::SqlSession;

/// One way in which an account can change what it was not given.
pub(super) struct Excess {
    /// The entry of `other-databases` that would allow it.
    pub(super) database: String,
    pub(super) reason: String,
}

impl Excess {
    pub(super) fn new(database: &str, reason: String) -> Self {
        Self { database: database.to_owned(), reason }
    }
}

/// The values that `query` selects, in one list.
pub(super) async fn values(session: &SqlSession, query: &str) -> Result<Vec<String>> {
    Ok(session.query(query).await?.rows.concat())
}

/// The rows of `query`, which selects `N` columns.
pub(super) async fn rows<const N: usize>(
    session: &SqlSession,
    query: &str,
) -> Result<Vec<[String; N]>> {
    let reply = session.query(query).await?;
    Ok(reply.values().ok_or_else(|| session.unexpected(&reply))?)
}
