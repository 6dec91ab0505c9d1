//! One line of a timeline.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::audit::message::{Code, Message};
use crate::text::lang::Lang;

/// What a step of a timeline records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "AuditStepKind")]
#[non_exhaustive]
pub enum Kind {
    /// A client calls its lock.
    Call,
    /// The call returns.
    Return,
    /// A client sends a command.
    Request,
    /// A server replies.
    Reply,
    /// A fault, or a remark.
    Event,
    /// The lock's objects on a server.
    State,
}

/// One line of a timeline.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AuditStep")]
#[non_exhaustive]
pub struct Step {
    /// Microseconds since the first step.
    pub at_us: u64,
    /// What it records.
    pub kind: Kind,
    /// The client, such as `A`, or `A.2` for its second thread; empty if no client is involved.
    pub client: String,
    /// The server; empty for a call, or if the lock has only one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub server: String,
    /// The call, command, reply or state, without credentials. For an event, `message` in English.
    pub text: String,
    /// The message of an event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<Message>,
}

impl Step {
    /// A step without a server.
    pub fn new(at_us: u64, kind: Kind, client: &str, text: String) -> Self {
        Self { at_us, kind, client: client.to_owned(), server: String::new(), text, message: None }
    }

    /// A fault or a remark.
    pub fn event(at_us: u64, client: &str, message: Message) -> Self {
        let step = Self::new(at_us, Kind::Event, client, message.text(Lang::En));
        Self { message: Some(message), ..step }
    }

    /// Whether this is a fault. Other events name no client, except `DeniedAgain`.
    pub(crate) fn is_fault(&self) -> bool {
        self.kind == Kind::Event
            && !self.client.is_empty()
            && self.code() != Some(Code::DeniedAgain)
    }

    pub(crate) fn code(&self) -> Option<Code> {
        self.message.as_ref().map(|message| message.code)
    }

    /// The first word of its text, which is the name of a command.
    pub(crate) fn command(&self) -> &str {
        self.text.split([' ', ';']).next().unwrap_or_default()
    }

    /// Whether its command is one of `commands`, ignoring case.
    pub(crate) fn is_one_of(&self, commands: &[&str]) -> bool {
        commands.iter().any(|command| command.eq_ignore_ascii_case(self.command()))
    }

    /// Whether only the size of this request or reply was recorded.
    pub(crate) fn is_undecoded(&self) -> bool {
        self.text.ends_with(" bytes)")
    }

    pub(crate) fn has_word(&self, wanted: &str) -> bool {
        self.text.split(' ').any(|word| word.eq_ignore_ascii_case(wanted))
    }
}
