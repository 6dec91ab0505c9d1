//! One acquire in one session: what every ZooKeeper lock asks on its way to the front of the queue.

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

/// One acquire.
pub(crate) struct Turn<'a> {
    pub(crate) session: &'a Rc<ZooKeeperSession>,
    /// The path of the lock.
    pub(crate) parent: &'a str,
    pub(crate) mode: Mode,
    /// The node by which the caller has this lock alone, if it has.
    pub(crate) alone: Option<&'a Node>,
    pub(crate) began: Moment,
    pub(crate) patience: Duration,
    pub(crate) probe: &'a dyn Probe,
    /// Whether the probe was told of our place.
    pub(crate) placed: &'a Cell<bool>,
}

/// How it came out.
pub(crate) enum Outcome {
    /// The lock is ours by this node, as the view shows.
    First(Claim, View),
    Denied,
    /// Our node is gone: the session ended, or somebody deleted it.
    Displaced,
}

/// What is held.
pub(crate) struct Grant {
    pub(crate) node: Node,
    /// When the request left whose answer showed that we are at the front.
    pub(crate) sent: Moment,
    /// Raised when the holder is to be told that it holds no more.
    pub(crate) loss: LossNotice,
    /// Left until it fires: dropping it would cost a request.
    pub(crate) _watch: Option<OneshotWatcher>,
}

/// What stands below a lock, as of one request.
pub(crate) struct View {
    pub(crate) queue: Queue,
    sent: Moment,
    loss: LossNotice,
    watch: Option<OneshotWatcher>,
}

impl View {
    /// The grant that this view proves.
    pub(crate) fn grant(self, claim: Claim) -> Grant {
        let Self { sent, loss, watch, .. } = self;
        Grant { node: claim.keep(), sent, loss, _watch: watch }
    }

    /// The same view with a watch that is to stay for as long as the grant.
    pub(crate) fn watched_by(self, watch: OneshotWatcher) -> Self {
        Self { watch: Some(watch), ..self }
    }
}

impl Turn<'_> {
    /// Puts a node of ours into the queue below `parent`, at its end or beside another.
    pub(crate) async fn stake(
        &self,
        parent: &str,
        kind: &str,
        number: Number<'_>,
    ) -> Result<Claim, Error> {
        Claim::stake(self.session, parent, (kind, number)).await
    }

    /// Queues up below `parent` and waits until nobody stands before us. Each waiter watches its predecessor alone.
    pub(crate) async fn lead(
        &self,
        parent: &str,
        kind: &str,
        kinds: &[&str],
    ) -> Result<Outcome, Error> {
        let claim = self.stake(parent, kind, Number::Next).await?;
        loop {
            let view = self.look(parent, kinds).await?;
            let place = match view.queue.place(&claim.node.name) {
                None => return Ok(Outcome::Displaced),
                Some(0) => return Ok(Outcome::First(claim, view)),
                Some(place) => place,
            };
            if !self.passes(parent, view.queue.at(place - 1), place).await? {
                claim.give_up().await?;
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Waits for an event of the node `ahead`, of those below `parent`: whether it came before patience ran out.
    pub(crate) async fn passes(
        &self,
        parent: &str,
        ahead: &str,
        place: usize,
    ) -> Result<bool, Error> {
        self.waits_at(place);
        match self.watch(&format!("{parent}/{ahead}")).await? {
            Some(watch) => Ok(self.wait(watch).await),
            // Whoever left in between leaves nothing to watch: look again.
            None => Ok(true),
        }
    }

    /// Who stands below `parent`, without a watch; nobody if it is gone.
    pub(crate) async fn look(&self, parent: &str, kinds: &[&str]) -> Result<View, Error> {
        let (sent, loss) = (Moment::now(), self.session.loss());
        let listed = self.session.ask(async |client| client.list_children(parent).await).await;
        let names = match listed {
            Err(Error::NoNode) => Vec::new(),
            listed => listed?,
        };
        Ok(View { queue: Queue::of(names, kinds), sent, loss, watch: None })
    }

    /// The same with a watch on every change of it; `None` if the parent is gone.
    pub(crate) async fn look_and_watch(
        &self,
        parent: &str,
        kinds: &[&str],
    ) -> Result<Option<(View, OneshotWatcher)>, Error> {
        let (sent, loss) = (Moment::now(), self.session.loss());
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

    /// Watches a node by reading it, which leaves no watch where there is no node; `None` if it is gone.
    async fn watch(&self, path: &str) -> Result<Option<OneshotWatcher>, Error> {
        match self.session.ask(async |client| client.get_and_watch_data(path).await).await {
            Ok((_, _, watch)) => Ok(Some(watch)),
            Err(Error::NoNode) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Waits for the event of a watch: whether it came before patience ran out.
    pub(crate) async fn wait(&self, watch: OneshotWatcher) -> bool {
        let left = self.patience.saturating_sub(Moment::now().since(self.began));
        tokio::time::timeout(left, watch.changed()).await.is_ok()
    }

    /// Whether patience has run out.
    pub(crate) fn is_over(&self) -> bool {
        Moment::now().since(self.began) >= self.patience
    }

    /// Tells the probe, once, how many stand before us.
    pub(crate) fn waits_at(&self, place: usize) {
        if !self.placed.replace(true) {
            self.probe.enqueued(place as u64);
        }
    }
}
