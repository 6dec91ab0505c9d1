//! Lets the owner of a tap choose, by their content, the requests that it records and traps.

use super::effect::Effect;

/// What a client sends.
#[derive(Debug, Clone, Copy)]
pub enum Content<'a> {
    /// The words of a Redis command.
    Command(&'a [&'a [u8]]),
    /// The SQL statements that one request executes; none for a ping or a preparation.
    Sql(&'a [Execution]),
    /// A request of any other protocol.
    Other,
    /// Bytes that were not decoded.
    Unreadable(Obstacle),
}

/// A statement with the values of its parameters. Both may have secrets.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Execution {
    /// Its text, which may hold several statements.
    pub text: String,
    /// The value of each parameter, as a literal.
    pub values: Vec<String>,
}

/// Why traffic was not decoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Obstacle {
    /// The traffic is a login, or is not understood.
    Unknown,
    /// The connection is compressed.
    Compression,
    /// The connection uses TLS.
    Tls,
}

/// A request before it is forwarded.
#[derive(Debug, Clone, Copy)]
pub struct Observed<'a> {
    /// Unique among the connections of all taps.
    pub connection: u64,
    /// Whether the last reply of a SQL server said that a transaction is open.
    pub in_transaction: bool,
    /// The Redis database that the connection has selected.
    pub database: u32,
    /// The command or the statements of the request.
    pub content: Content<'a>,
}

/// What a tap does with a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Attention {
    /// The tap records neither the request nor its reply.
    Ignore,
    /// The tap records the request and its reply.
    Record,
    /// The tap records both, and applies this effect until it is disarmed.
    Trap(Effect),
}

/// Called on the proxy's thread for each request that is more than housekeeping.
pub type Observer = Box<dyn Fn(Observed<'_>) -> Attention + Send + Sync>;
