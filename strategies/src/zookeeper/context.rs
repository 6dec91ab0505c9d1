//! The queue operations that ZooKeeper locks use during one acquire in one session.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use zookeeper_client::{Error, OneshotWatcher};

use crate::clock::Moment;
use crate::lock::{LossNotice, Mode};
use crate::probe::Probe;
use crate::zookeeper::node::{Claim, Node, Number};
use crate::zookeeper::queue::Queue;
use crate::zookeeper::session::ZooKeeperSession;

/// The context of one acquire.
pub(crate) struct AcquireContext<'a> {
    pub(crate) session: &'a Rc<ZooKeeperSession>,
    /// The path of the lock.
    pub(crate) parent: &'a str,
    pub(crate) mode: Mode,
    /// The node through which the caller already holds this lock exclusively, if any.
    pub(crate) exclusive_node: Option<&'a Node>,
    pub(crate) began: Moment,
    pub(crate) patience: Duration,
    pub(crate) probe: &'a dyn Probe,
    /// Whether the queue position has been reported to the observer, `probe`.
    pub(crate) placed: &'a Cell<bool>,
}

/// The result of an acquire.
pub(crate) enum Outcome {
    /// The lock was acquired. Holds this client's node, and the queue snapshot that confirmed it.
    First(Claim, View),
    Denied,
    /// This client's node is gone, because the session ended or another client deleted it.
    NodeGone,
}

/// An acquired lock.
pub(crate) struct Grant {
    pub(crate) node: Node,
    /// When the request that confirmed the acquisition was sent.
    pub(crate) sent: Moment,
    /// Fires when the lock is lost.
    pub(crate) loss: LossNotice,
    /// A leftover watch, kept while the lock is held because removing it would cost a request.
    pub(crate) _watch: Option<OneshotWatcher>,
}

/// A snapshot of a lock's queue, from one request.
pub(crate) struct View {
    pub(crate) queue: Queue,
    sent: Moment,
    loss: LossNotice,
    watch: Option<OneshotWatcher>,
}

impl View {
    /// Turns `claim` into an acquisition, as confirmed by this view.
    pub(crate) fn grant(self, claim: Claim) -> Grant {
        let Self { sent, loss, watch, .. } = self;
        Grant { node: claim.keep(), sent, loss, _watch: watch }
    }

    /// Attaches a watch that is kept for as long as the lock is held.
    pub(crate) fn watched_by(self, watch: OneshotWatcher) -> Self {
        Self { watch: Some(watch), ..self }
    }
}

impl AcquireContext<'_> {
    /// Creates a queue node under `parent`. With `Number::Next`, it is a sequential node at the end
    /// of the queue. With `Number::Of`, it is a non-sequential node named with another node's
    /// sequence number, so it shares that node's position. `kind` is the part of its name before
    /// the sequence number, such as `lock-`.
    pub(crate) async fn enqueue(
        &self,
        parent: &str,
        kind: &str,
        number: Number<'_>,
    ) -> Result<Claim, Error> {
        Claim::create(self.session, parent, (kind, number)).await
    }

    /// Joins the queue under `parent` and waits to become first. Each waiter watches only its
    /// predecessor. `kinds` lists every `kind` of node that can appear in this queue.
    pub(crate) async fn wait_until_first(
        &self,
        parent: &str,
        kind: &str,
        kinds: &[&str],
    ) -> Result<Outcome, Error> {
        let claim = self.enqueue(parent, kind, Number::Next).await?;
        loop {
            let view = self.list(parent, kinds).await?;
            let place = match view.queue.place(&claim.node.name) {
                None => return Ok(Outcome::NodeGone),
                Some(0) => return Ok(Outcome::First(claim, view)),
                Some(place) => place,
            };

            if !self.wait_for_node(parent, view.queue.at(place - 1), place).await? {
                claim.give_up().await?;
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Waits for an event on the child `ahead` of `parent`. Returns `false` if the acquire times
    /// out.
    pub(crate) async fn wait_for_node(
        &self,
        parent: &str,
        ahead: &str,
        place: usize,
    ) -> Result<bool, Error> {
        self.report_position(place);
        match self.watch(&format!("{parent}/{ahead}")).await? {
            Some(watch) => Ok(self.wait(watch).await),
            // The node is already gone, so list the queue again.
            None => Ok(true),
        }
    }

    /// Lists the queue under `parent` without a watch. It is empty if `parent` does not exist.
    pub(crate) async fn list(&self, parent: &str, kinds: &[&str]) -> Result<View, Error> {
        let sent = Moment::now();
        let loss = self.session.loss();
        let listed = self.session.ask(async |client| client.list_children(parent).await).await;
        let names = match listed {
            Err(Error::NoNode) => Vec::new(),
            listed => listed?,
        };
        Ok(View { queue: Queue::of(names, kinds), sent, loss, watch: None })
    }

    /// Lists the queue and watches it for changes. Returns `None` if `parent` does not exist.
    pub(crate) async fn list_and_watch(
        &self,
        parent: &str,
        kinds: &[&str],
    ) -> Result<Option<(View, OneshotWatcher)>, Error> {
        let sent = Moment::now();
        let loss = self.session.loss();
        let asked =
            async |client: &zookeeper_client::Client| client.list_and_watch_children(parent).await;
        match self.session.ask(asked).await {
            Ok((names, watch)) => {
                Ok(Some((View { queue: Queue::of(names, kinds), sent, loss, watch: None }, watch)))
            }
            Err(Error::NoNode) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Watches a node with `getData`, which sets no watch on a missing node. Returns `None` in that
    /// case.
    async fn watch(&self, path: &str) -> Result<Option<OneshotWatcher>, Error> {
        match self.session.ask(async |client| client.get_and_watch_data(path).await).await {
            Ok((_, _, watch)) => Ok(Some(watch)),
            Err(Error::NoNode) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Waits for `watch` to fire. Returns `false` if the acquire times out.
    pub(crate) async fn wait(&self, watch: OneshotWatcher) -> bool {
        let left = self.patience.saturating_sub(Moment::now().since(self.began));
        tokio::time::timeout(left, watch.changed()).await.is_ok()
    }

    /// Whether the acquire has timed out.
    pub(crate) fn is_over(&self) -> bool {
        Moment::now().since(self.began) >= self.patience
    }

    /// Reports the queue position to the probe, the first time only.
    pub(crate) fn report_position(&self, place: usize) {
        if !self.placed.replace(true) {
            self.probe.enqueued(place as u64);
        }
    }
}
