//! The effects of a trap.

use text::audit::Code;

/// What a tap does to the request that triggers its trap.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// The request and all later requests of the client are held back until `Tap::disarm`.
    HoldRequest,
    /// The request is delivered, and the replies on its connection are held back until
    /// `Tap::disarm`.
    HoldReply,
    /// The request is dropped, and its connection is reset.
    LoseRequest,
    /// The request is delivered, its reply is dropped, and its connection is reset.
    LoseReply,
    /// The request gets an error reply, and is not executed. It is lost instead if it is not decoded,
    /// or if it ends an SQL transaction, which the reset then rolls back.
    Reject,
    /// Neither the request nor any later request is delivered.
    Crash,
    /// Like `LoseReply`, and no later request is delivered until `Tap::disarm`.
    Outage,
    /// Like `LoseReply`, but its connection is closed in order. Some clients resend only then.
    CloseBeforeReply,
    /// The client's connection is reset. The connection to the server stays open, and the request
    /// is delivered on it at `Tap::disarm`.
    Strand,
}

impl Effect {
    /// The message that marks this effect in a timeline.
    pub(super) const fn remark(self) -> Code {
        match self {
            Self::HoldRequest => Code::RequestHeld,
            Self::HoldReply => Code::ReplyHeld,
            Self::LoseRequest => Code::RequestLost,
            Self::LoseReply => Code::ReplyLost,
            Self::Reject => Code::RequestRejected,
            Self::Crash => Code::Crashed,
            Self::Outage => Code::OutageBegins,
            Self::CloseBeforeReply => Code::ClosedBeforeReply,
            Self::Strand => Code::RequestLeftInNetwork,
        }
    }

    pub(super) const fn loses_reply(self) -> bool {
        matches!(self, Self::LoseReply | Self::Outage | Self::CloseBeforeReply)
    }
}
