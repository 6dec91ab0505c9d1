//! Client behaviour: whether the code under the lock checks its lease.

/// What a client checks before each write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    /// Checks nothing.
    Naive,
    /// Checks that its lease has not expired.
    Deadline,
    /// Checks that its lease has not expired, and that the client library has not reported it lost.
    LostSignal,
}

impl Caller {
    /// Every client behaviour.
    pub const ALL: [Self; 3] = [Self::Naive, Self::Deadline, Self::LostSignal];

    /// The name used in scenarios and results.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Naive => "naive",
            Self::Deadline => "deadline",
            Self::LostSignal => "lost-signal",
        }
    }
}
