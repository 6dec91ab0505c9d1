//! The one stream over which an instance is told that keys are gone, whoever waits for them.

use crate::etcd::errors::is_auth_failure;
use std::cell::Cell;
use std::collections::HashMap;
use std::time::Duration;

use etcd_client::{Client, EventType, WatchClient, WatchOptions, WatchResponse, WatchStream};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// From a broken stream to the next one.
const PAUSE: Duration = Duration::from_millis(100);

/// Watches that share a stream, as those of the original do.
pub(crate) struct EtcdWatches {
    orders: UnboundedSender<Order>,
    next: Cell<i64>,
    _attendant: JoinSet<()>,
}

/// What the attendant of the stream is told.
enum Order {
    Watch(i64, Wait),
    Forget(i64),
}

/// Somebody who waits for the end of a key.
struct Wait {
    key: String,
    /// The first revision that he has not seen.
    from: i64,
    gone: oneshot::Sender<()>,
}

/// Ends a watch when nobody waits for it any more.
struct Ticket<'a> {
    watches: &'a EtcdWatches,
    id: i64,
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        // Fails only when the attendant is gone, and the stream with it.
        let _ = self.watches.orders.send(Order::Forget(self.id));
    }
}

impl EtcdWatches {
    /// None yet: the stream is opened for the first.
    pub(crate) fn new(client: &Client) -> Self {
        let (orders, to_do) = unbounded_channel();
        let mut attendant = JoinSet::new();
        attendant.spawn_local(attend(client.clone(), to_do));
        Self { orders, next: Cell::new(1), _attendant: attendant }
    }

    /// Waits until `key` is deleted, or was at revision `from` or later. `false` if that can no longer be known.
    pub(crate) async fn gone(&self, key: String, from: i64) -> bool {
        let (gone, end) = oneshot::channel();
        let id = self.next.replace(self.next.get() + 1);
        let _ticket = Ticket { watches: self, id };
        let ordered = self.orders.send(Order::Watch(id, Wait { key, from, gone }));
        ordered.is_ok() && end.await.is_ok()
    }
}

async fn attend(client: Client, mut orders: UnboundedReceiver<Order>) {
    let mut waiting: HashMap<i64, Wait> = HashMap::new();
    loop {
        while waiting.is_empty() {
            match orders.recv().await {
                Some(Order::Watch(id, wait)) => drop(waiting.insert(id, wait)),
                Some(Order::Forget(_)) => {}
                None => return,
            }
        }
        let expired = match open(&mut client.watch_client(), &waiting).await {
            Some(stream) => serve(stream, &mut orders, &mut waiting).await,
            None => false,
        };
        if orders.is_closed() {
            return;
        }
        waiting.retain(|_, wait| !wait.gone.is_closed());
        if !expired
            || !matches!(tokio::time::timeout(20 * PAUSE, client.refresh_token()).await, Ok(Ok(())))
        {
            sleep(PAUSE).await;
        }
    }
}

/// A stream with all watches that are wanted.
async fn open(client: &mut WatchClient, waiting: &HashMap<i64, Wait>) -> Option<WatchStream> {
    let mut waits = waiting.iter();
    let (id, first) = waits.next()?;
    let mut stream = client.watch(first.key.as_str(), Some(options(*id, first))).await.ok()?;
    for (id, wait) in waits {
        stream.watch(wait.key.as_str(), Some(options(*id, wait))).await.ok()?;
    }
    Some(stream)
}

fn options(id: i64, wait: &Wait) -> WatchOptions {
    WatchOptions::new().with_watch_id(id).with_start_revision(wait.from)
}

/// Passes orders and events on until the stream breaks, or nobody gives orders any more. Returns whether its token has expired.
async fn serve(
    mut stream: WatchStream,
    orders: &mut UnboundedReceiver<Order>,
    waiting: &mut HashMap<i64, Wait>,
) -> bool {
    loop {
        let sent = tokio::select! {
            order = orders.recv() => match order {
                Some(Order::Watch(id, wait)) => {
                    let sent = stream.watch(wait.key.as_str(), Some(options(id, &wait))).await;
                    waiting.insert(id, wait);
                    sent
                }
                Some(Order::Forget(id)) => {
                    waiting.remove(&id);
                    stream.cancel(id).await
                }
                None => return false,
            },
            answer = stream.message() => match answer {
                Ok(Some(answer)) if is_auth_failure(answer.cancel_reason()) => return true,
                Ok(Some(answer)) => {
                    tell(&answer, waiting);
                    Ok(())
                }
                Ok(None) | Err(_) => return false,
            },
        };
        if sent.is_err() {
            return false;
        }
    }
}

fn tell(answer: &WatchResponse, waiting: &mut HashMap<i64, Wait>) {
    let deleted = answer.events().iter().any(|event| event.event_type() == EventType::Delete);
    if deleted && let Some(wait) = waiting.remove(&answer.watch_id()) {
        // Whoever gave up meanwhile need not hear of it.
        let _ = wait.gone.send(());
    } else if answer.canceled() {
        // The server forgot the revision, or does not allow it: the waiter learns that nobody will tell.
        waiting.remove(&answer.watch_id());
    }
}
