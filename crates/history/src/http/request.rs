//! One request of a user, and how a history records it.
//!
//! A request reuses the event kinds of a lock operation. A `Write` event precedes it, a `Read`
//! event may add details, and the `Finish` event has its outcome. The `arg` of the first two is
//! packed:
//!
//! | event | bits of `arg` |
//! | --- | --- |
//! | `Write` | 56–63 instance, 32–55 item, 0–31 user |
//! | `Read`, for a cache | 0–31 version |
//! | `Read`, for a named call | 63 set, 40 `ended_in_steps`, 32–39 call, 0–31 `lead_us` |

use std::collections::HashMap;
use std::num::NonZeroU32;
use std::path::Path;

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::HistoryError;
use crate::event::{Event, EventKind, Nanos, OpId, Outcome, StepOutcome, flags};
use crate::paging::array::Paged;
use crate::trial::TrialFacts;
use crate::trial_files::readers;

/// The most items in one trial.
pub const ITEMS_MAX: u32 = 1 << 24;

/// Stands for the operation of a request that no agent sent.
pub const CONTROLLER: OpId = OpId(u64::MAX);

/// A request that was sent, or may have been.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct HttpRequest {
    /// The index of the item within its trial.
    pub item: u32,
    /// The number of the user, from 1.
    #[serde(rename = "buyer")]
    pub user: u32,
    /// The instance of the application that it went to.
    pub instance: u8,
    /// The operation that sent it.
    pub op: OpId,
    /// When it was about to be sent.
    pub sent: Nanos,
    /// When it ended; `sent` if the history stops before that.
    pub ended: Nanos,
    /// `Granted` means sold, `Refused` sold out or already ordered, and `Denied` busy.
    pub outcome: Outcome,
    /// The version in the reply of a cache. 1 stands for any value that no update can have written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<NonZeroU32>,
    /// The index of the request's call, in a workload with named `requests`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub call: u8,
    /// Whether one of the steps before the request failed or was rejected, so that the request
    /// itself was not sent.
    #[serde(default, skip_serializing_if = "is_default")]
    pub ended_in_steps: bool,
    /// In a workload with named `requests`, the time from the scheduled start to `sent`.
    #[serde(skip)]
    pub lead_us: u32,
    /// Whether its user sent it again after a busy reply.
    #[serde(skip)]
    pub is_retry: bool,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl HttpRequest {
    /// A request whose end is not known.
    pub const fn new(item: u32, user: u32, instance: u8, sent: Nanos) -> Self {
        Self {
            item,
            user,
            instance,
            op: CONTROLLER,
            sent,
            ended: sent,
            outcome: Outcome::Unknown,
            version: None,
            call: 0,
            ended_in_steps: false,
            lead_us: 0,
            is_retry: false,
        }
    }

    /// The `arg` of the `Write` event that precedes the request.
    pub fn argument(&self) -> u64 {
        u64::from(self.instance) << 56 | u64::from(self.item) << 32 | u64::from(self.user)
    }

    /// Decodes the `Write` event that precedes a request.
    #[expect(clippy::cast_possible_truncation, reason = "the casts select the fields")]
    pub const fn of_event(&Event { arg: argument, op, at: sent, .. }: &Event) -> Self {
        let item = (argument >> 32) as u32 % ITEMS_MAX;
        let instance = (argument >> 56) as u8;
        Self { op, ..Self::new(item, argument as u32, instance, sent) }
    }

    /// The `arg` of the `Read` event of a named call. Its top bit tells it from a version.
    pub fn call_argument(&self) -> u64 {
        1 << 63
            | u64::from(self.ended_in_steps) << 40
            | u64::from(self.call) << 32
            | u64::from(self.lead_us)
    }

    /// Adds the details in the `argument` of the request's `Read` event.
    #[expect(clippy::cast_possible_truncation, reason = "the casts select the fields")]
    pub fn complete(&mut self, argument: u64) {
        if let Ok(version) = argument.try_into() {
            self.version = NonZeroU32::new(version);
        } else {
            self.call = (argument >> 32) as u8;
            self.lead_us = argument as u32;
            self.ended_in_steps = argument >> 40 & 1 == 1;
        }
    }

    /// Whether the request may have had an effect that no reply has confirmed.
    pub const fn is_in_doubt(&self) -> bool {
        !self.ended_in_steps && matches!(self.outcome, Outcome::Unknown | Outcome::Cancelled)
    }

    /// The `Write` event that precedes the request.
    pub fn event(&self) -> Event {
        let kind = EventKind::Write;
        let outcome = StepOutcome::Info;
        let arg = self.argument();
        Event { at: self.sent, op: self.op, key: 0, kind, outcome, flags: 0, arg, seq: 0 }
    }

    /// Whether the reply says that the request was sold, admitted, served or done.
    pub const fn succeeded(&self) -> bool {
        matches!(self.outcome, Outcome::Granted)
    }

    /// Whether a reply matched a rule.
    pub const fn was_answered(&self) -> bool {
        matches!(self.outcome, Outcome::Granted | Outcome::Refused | Outcome::Denied)
    }
}

/// The requests in the histories of a trial, except those that certainly were not sent.
pub fn read(directory: &Path, facts: &TrialFacts) -> Result<Paged<HttpRequest>, HistoryError> {
    let mut requests = Paged::default();
    let mut in_flight = HashMap::new();
    for event in readers(directory, facts)?.into_iter().flat_map(|(_, events)| events) {
        match event.kind {
            EventKind::Write => {
                in_flight.insert(event.op, HttpRequest::of_event(&event));
            }
            EventKind::Read => {
                in_flight.entry(event.op).and_modify(|request| request.complete(event.arg));
            }
            EventKind::Finish => {
                let outcome = Outcome::from_code(event.arg).unwrap_or(Outcome::Unknown);
                if let Some(request) = in_flight.remove(&event.op)
                    && outcome != Outcome::Error
                {
                    let is_retry = event.flags & flags::RETRY != 0;
                    requests.push(HttpRequest { ended: event.at, outcome, is_retry, ..request });
                }
            }
            _ => {}
        }
    }

    // A request whose history ends before its reply keeps the outcome `Unknown`.
    requests.extend(in_flight.into_values());
    Ok(requests)
}

/// The times at which `requests` were sent, and those at which they ended, each sorted.
pub fn times<'a>(requests: impl Iterator<Item = &'a HttpRequest>) -> [Vec<Nanos>; 2] {
    let (mut sent, mut ended): (Vec<_>, Vec<_>) =
        requests.map(|request| (request.sent, request.ended)).unzip();
    sent.sort_unstable();
    ended.sort_unstable();
    [sent, ended]
}

/// Whether `requests` went to more than one instance.
pub fn on_two_instances<'a>(requests: impl Iterator<Item = &'a HttpRequest>) -> bool {
    !requests.map(|request| request.instance).all_equal()
}
