//! One line of a timeline.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::audit::{Code, Message};
use text::lang::Lang;

use crate::timeline::from_text;
use crate::timeline::meaning::{Access, Answered, Meaning};

/// What a step of a timeline records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "AuditStepKind")]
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
    #[serde(flatten)]
    pub meaning: Meaning,
}

impl Step {
    /// A step without a server.
    pub fn new(at_us: u64, kind: Kind, client: &str, text: String) -> Self {
        Self {
            at_us,
            kind,
            client: client.to_owned(),
            server: String::new(),
            text,
            message: None,
            meaning: Meaning::default(),
        }
    }

    /// A fault or a remark.
    pub fn event(at_us: u64, client: &str, message: Message) -> Self {
        let step = Self::new(at_us, Kind::Event, client, message.text(Lang::En));
        Self { message: Some(message), ..step }
    }

    /// Whether this is a fault. Other events name no client, or are remarks.
    pub fn is_fault(&self) -> bool {
        self.kind == Kind::Event && !self.client.is_empty() && !self.code().is_some_and(is_remark)
    }

    pub fn code(&self) -> Option<Code> {
        self.message.as_ref().map(|message| message.code)
    }

    /// The name of its command or its call.
    pub fn command(&self) -> &str {
        self.meaning.command.as_deref().unwrap_or_else(|| from_text::command(&self.text))
    }

    /// What this request does.
    pub(crate) fn effect(&self) -> Access {
        self.meaning.effect.unwrap_or_else(|| from_text::effect(&self.text))
    }

    /// What this reply says about `request`.
    pub(crate) fn outcome(&self, request: &Self) -> Answered {
        self.meaning.outcome.unwrap_or_else(|| from_text::outcome(&request.text, &self.text))
    }

    /// Whether this is the return of an acquire that has succeeded.
    pub fn is_grant(&self) -> bool {
        self.kind == Kind::Return && self.outcome(self) == Answered::Success
    }

    /// Whether the key of this state expires; `None` for other steps.
    pub fn has_ttl(&self) -> Option<bool> {
        if self.kind != Kind::State {
            return None;
        }
        self.meaning.has_ttl.or_else(|| from_text::has_ttl(&self.text))
    }

    /// Whether its command is one of `commands`, ignoring case.
    pub fn is_one_of(&self, commands: &[&str]) -> bool {
        commands.iter().any(|command| command.eq_ignore_ascii_case(self.command()))
    }

    /// Whether only the size of this request or reply was recorded.
    pub fn is_undecoded(&self) -> bool {
        if self.meaning == Meaning::default() {
            return from_text::is_undecoded(&self.text);
        }
        self.meaning.effect == Some(Access::Undecoded)
    }

    pub fn has_word(&self, wanted: &str) -> bool {
        self.text.split(' ').any(|word| word.eq_ignore_ascii_case(wanted))
    }

    /// This step with the given `meaning`.
    #[must_use]
    pub fn with_meaning(self, meaning: Meaning) -> Self {
        Self { meaning, ..self }
    }
}

/// Whether an event with this `code` only sums up steps or keeps a case going, and disturbs nothing.
pub const fn is_remark(code: Code) -> bool {
    matches!(
        code,
        Code::NoObjects
            | Code::DeniedAgain
            | Code::Silenced
            | Code::HoldsKeys
            | Code::ReleasedKeys
            | Code::WaitsTimedOut
    )
}

/// The position of the request that the first fault has hit.
pub fn disturbed_position(steps: &[Step]) -> Option<usize> {
    let fault = steps.iter().position(Step::is_fault)?;
    let is_request = |step: &Step| step.kind == Kind::Request && step.client == steps[fault].client;
    steps[..fault].iter().rposition(is_request)
}
