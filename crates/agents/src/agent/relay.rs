//! The state that the fault injectors of a distributed trial share through the controller.
//!
//! It carries requests for contender *rounds*, in which an extra client in each agent tries to
//! acquire the locks in use. It also decides whose client was first to reach an injection point:
//! the named step of an operation that triggers a fault. In a trial that ends by count, it
//! carries the [`Standing`] of each process. In every trial, it carries the responses of the hosts
//! to the controller, and the decision of `stop-on` back.
//!
//! The controller polls each host. All numbers only grow during a trial, so a repeated or lost
//! message does no harm.

use std::sync::Arc;

use history::instruments::responses::Responses;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::agent::protocol::Keys;

/// The state that one host, or the controller, sends to the others. Injections that wait for an
/// injection point are numbered from 1, and that number is called the *turn*.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outbox {
    /// How many rounds this process has requested, indexed by [`Keys`].
    pub rounds: [u64; 2],
    /// The last turn in which one of its clients reached the point.
    pub reached: u64,
    pub standing: Standing,
}

/// The progress of a trial that ends by count or with its crowd, in one process or in several.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Standing {
    /// Whether any client has acquired a lock.
    pub has_acquired: bool,
    /// Whether every fault has been injected and healed.
    pub has_healed: bool,
    pub served: u64,
    /// The instances that have answered their share of a crowd, or whose agent has ended.
    #[serde(default)]
    pub answered: u32,
    /// Whether the controller has ended the window.
    pub has_ended: bool,
}

impl Standing {
    /// Combines the standings of two processes.
    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self {
            has_acquired: self.has_acquired || other.has_acquired,
            has_healed: self.has_healed && other.has_healed,
            served: self.served.saturating_add(other.served),
            answered: self.answered.saturating_add(other.answered),
            has_ended: self.has_ended || other.has_ended,
        }
    }
}

/// What the controller tells one host.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inbox {
    /// How many rounds all other processes have requested, indexed by `Keys`.
    pub rounds: [u64; 2],
    /// The last turn for which the controller has decided which host was first.
    pub decided: u64,
    /// The last turn in which this host was first.
    pub won: u64,
    /// The standing of all other processes.
    pub standing: Standing,
}

/// The mailboxes of one process. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Relay(Arc<Mailboxes>);

#[derive(Debug, Default)]
struct Mailboxes {
    inbox: watch::Sender<Inbox>,
    outbox: watch::Sender<Outbox>,
    /// The responses of a host's agents or, in the controller, of all hosts.
    responses: watch::Sender<Responses>,
    is_load_stopped: watch::Sender<bool>,
}

impl Relay {
    /// Resets the mailboxes for a new trial.
    pub fn reset(&self) {
        self.0.inbox.send_replace(Inbox::default());
        self.0.outbox.send_replace(Outbox::default());
        self.set_responses(Responses::default());
        self.0.is_load_stopped.send_replace(false);
    }

    pub fn responses(&self) -> Responses {
        self.0.responses.borrow().clone()
    }

    pub fn set_responses(&self, responses: Responses) {
        self.0.responses.send_replace(responses);
    }

    /// Records that a rule of `stop-on` has ended the load of this trial.
    pub fn stop_load(&self) {
        self.0.is_load_stopped.send_replace(true);
    }

    pub fn is_load_stopped(&self) -> bool {
        *self.0.is_load_stopped.borrow()
    }

    /// Delivers `inbox`, and returns the current outbox.
    pub fn exchange(&self, inbox: Inbox) -> Outbox {
        self.0.inbox.send_if_modified(|known| std::mem::replace(known, inbox) != inbox);
        self.outbox()
    }

    pub fn outbox(&self) -> Outbox {
        *self.0.outbox.borrow()
    }

    pub(super) fn inbox(&self) -> Inbox {
        *self.0.inbox.borrow()
    }

    /// Waits until other processes have requested more rounds than the counts in `rounds`.
    pub(super) async fn wait_for_new_rounds(&self, rounds: [u64; 2]) {
        // The sender lives as long as `self`.
        drop(self.0.inbox.subscribe().wait_for(|inbox| inbox.rounds != rounds).await);
    }

    pub(super) fn request_round(&self, keys: Keys) {
        self.0.outbox.send_modify(|outbox| outbox.rounds[keys as usize] += 1);
    }

    /// Publishes the standing of this process, and returns that of the others.
    pub(super) fn share(&self, own: Standing) -> Standing {
        self.0.outbox.send_modify(|outbox| outbox.standing = own);
        self.inbox().standing
    }

    pub(super) fn claim(&self, turn: u64) {
        self.0.outbox.send_modify(|outbox| outbox.reached = turn);
    }
}
