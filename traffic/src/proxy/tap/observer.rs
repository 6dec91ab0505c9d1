//! Lets the owner of a tap choose, by their content, the requests that it records and traps.

use super::effect::Effect;

/// What a client sends.
#[derive(Debug, Clone, Copy)]
pub enum Content<'a> {
    /// The words of a Redis command.
    Command(&'a [&'a [u8]]),
    /// A line of any other protocol, as the timeline would show it. It may have secrets.
    Line(&'a str),
}

/// A request before it is forwarded.
#[derive(Debug, Clone, Copy)]
pub struct Observed<'a> {
    /// Unique among the connections of all taps.
    pub connection: u64,
    /// Whether the last reply of a SQL server said that a transaction is open.
    pub in_transaction: bool,
    /// What it is.
    pub content: Content<'a>,
}

/// What a tap does with a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Attention {
    /// It records neither the request nor its reply.
    Ignore,
    /// It records both.
    Record,
    /// It also applies this effect, until it is disarmed.
    Trap(Effect),
}

/// Called on the proxy's thread for each request that is more than housekeeping.
pub type Observer = Box<dyn Fn(Observed<'_>) -> Attention + Send + Sync>;
