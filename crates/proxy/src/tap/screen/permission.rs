//! What a screen asks about, and what it does with the answer.

/// What a client is about to do.
#[derive(Debug, Clone, Copy)]
pub enum Attempt<'a> {
    /// It logs in to a SQL server as this user.
    Login(&'a str),
    /// It uses this database. `*` stands for all, and for one that cannot be known.
    Database(&'a str),
    /// It deletes all keys of its Redis database.
    Flush,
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
