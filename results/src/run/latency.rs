//! The latencies that gates can test.

/// A latency that a gate can test. Latencies that are split by outcome use only the operations that
/// acquired the lock and completed their work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Latency {
    /// From the scheduled start to the reply to the release.
    Response,
    /// From the acquire call to acquisition.
    Wait,
    /// From acquisition to the release call.
    Hold,
    /// From the release call to its reply.
    Release,
    /// From the scheduled start until the pacer, which generates open-loop load, dispatches the
    /// operation.
    PacerLag,
    /// From dispatch by the pacer until a worker takes the operation.
    Queue,
    /// Handoff latency: from a release call to the acquisition by a waiting client.
    HandOver,
    /// From a fault injection to the next acquisition of a key that was held.
    Recovery,
    /// From a fault taking effect until the holder is notified that it has lost its lock.
    LossNotice,
}

impl Latency {
    /// Every latency.
    pub const ALL: [Self; 9] = [
        Self::Response,
        Self::Wait,
        Self::Hold,
        Self::Release,
        Self::PacerLag,
        Self::Queue,
        Self::HandOver,
        Self::Recovery,
        Self::LossNotice,
    ];

    /// The name used in gates.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Response => "response",
            Self::Wait => "wait",
            Self::Hold => "hold",
            Self::Release => "release",
            Self::PacerLag => "pacer-lag",
            Self::Queue => "queue",
            Self::HandOver => "hand-over",
            Self::Recovery => "recovery",
            Self::LossNotice => "loss-notice",
        }
    }
}
