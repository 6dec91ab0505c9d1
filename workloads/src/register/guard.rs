//! Resource-side protection.

/// How the protected resource defends itself if the lock fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guard {
    /// It accepts every write.
    None,
    /// Each access carries a fencing token, and older tokens are rejected.
    Fence,
    /// Compare-and-set: a write is rejected if the value has changed since it was read.
    Cas,
    /// The check and the write are one atomic step in the resource store.
    Atomic,
}

impl Guard {
    /// Every kind of protection.
    pub const ALL: [Self; 4] = [Self::None, Self::Fence, Self::Cas, Self::Atomic];

    /// The name used in scenarios and results.
    pub const fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Fence => "fence",
            Self::Cas => "cas",
            Self::Atomic => "atomic",
        }
    }
}
