//! Messages between the nemeses of a distributed trial: when to run contender rounds, and whose
//! client reached an injection point first.
//!
//! The controller polls each host. All numbers only grow during a trial, so a repeated or lost message does no harm.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::agent::protocol::Keys;

/// The outgoing state of one process. A *turn* is the number of an injection that waits for a
/// point, from 1.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Outbox {
    /// The contender rounds that it asked for, by [`Keys`].
    pub(crate) rounds: [u64; 2],
    /// The last turn in which one of its clients reached the point.
    pub(crate) reached: u64,
}

/// What the controller tells one host.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Inbox {
    /// The contender rounds that all others asked for.
    pub(crate) rounds: [u64; 2],
    /// The last turn that any host won.
    pub(crate) decided: u64,
    /// The last turn that this host won.
    pub(crate) won: u64,
}

/// The mailboxes of one process. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Relay(Arc<(watch::Sender<Inbox>, watch::Sender<Outbox>)>);

impl Relay {
    /// Empties both for a new trial.
    pub(crate) fn reset(&self) {
        self.0.0.send_replace(Inbox::default());
        self.0.1.send_replace(Outbox::default());
    }

    /// Delivers `inbox`, and returns the current outbox.
    pub(crate) fn exchange(&self, inbox: Inbox) -> Outbox {
        self.0.0.send_if_modified(|known| std::mem::replace(known, inbox) != inbox);
        self.outbox()
    }

    pub(crate) fn outbox(&self) -> Outbox {
        *self.0.1.borrow()
    }

    pub(super) fn inbox(&self) -> Inbox {
        *self.0.0.borrow()
    }

    /// Waits until others have asked for more than these `rounds`.
    pub(super) async fn more_than(&self, rounds: [u64; 2]) {
        // The sender lives as long as `self`.
        drop(self.0.0.subscribe().wait_for(|inbox| inbox.rounds != rounds).await);
    }

    pub(super) fn ask_for_round(&self, keys: Keys) {
        self.0.1.send_modify(|outbox| outbox.rounds[keys as usize] += 1);
    }

    pub(super) fn claim(&self, turn: u64) {
        self.0.1.send_modify(|outbox| outbox.reached = turn);
    }
}
