//! Watches for deleted keys, on one stream shared by all waiters of an instance.

use std::cell::Cell;
use std::collections::HashMap;
use std::time::Duration;

use etcd_client::{Client, EventType, WatchClient, WatchOptions, WatchResponse, WatchStream};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::etcd::errors::is_auth_failure;

/// Delay before reopening a broken stream.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// The timeout for refreshing an expired auth token.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(2);

/// Watches that share one stream, as in etcd's Go client.
pub(crate) struct EtcdWatches {
    commands: UnboundedSender<Command>,
    next_id: Cell<i64>,
    _watch_task: JoinSet<()>,
}

/// A command for the task that owns the stream.
enum Command {
    Watch(i64, Wait),
    Forget(i64),
}

/// A waiter for the deletion of a key.
struct Wait {
    key: String,
    /// The first revision that the waiter has not seen.
    from: i64,
    gone: oneshot::Sender<()>,
}

/// Cancels a watch when dropped.
struct WatchGuard<'a> {
    watches: &'a EtcdWatches,
    id: i64,
}

impl Drop for WatchGuard<'_> {
    fn drop(&mut self) {
        // Fails only if the task has ended, which also closes the stream.
        let _ = self.watches.commands.send(Command::Forget(self.id));
    }
}

impl EtcdWatches {
    /// Starts the background task. The stream is opened by the first watch.
    pub(crate) fn new(client: &Client) -> Self {
        let (commands, receiver) = unbounded_channel();
        let mut watch_task = JoinSet::new();
        watch_task.spawn_local(run_watches(client.clone(), receiver));
        Self { commands, next_id: Cell::new(1), _watch_task: watch_task }
    }

    /// Waits until `key` is deleted at revision `from` or later. Returns `false` if the watch is
    /// cancelled first.
    pub(crate) async fn gone(&self, key: String, from: i64) -> bool {
        let (gone, end) = oneshot::channel();
        let id = self.next_id.replace(self.next_id.get() + 1);
        let _guard = WatchGuard { watches: self, id };
        let queued = self.commands.send(Command::Watch(id, Wait { key, from, gone }));
        queued.is_ok() && end.await.is_ok()
    }
}

/// Keeps a stream open for the pending watches, and registers them again whenever it breaks.
async fn run_watches(client: Client, mut commands: UnboundedReceiver<Command>) {
    let mut waiting: HashMap<i64, Wait> = HashMap::new();
    loop {
        // A stream can be opened only with a first watch.
        while waiting.is_empty() {
            match commands.recv().await {
                Some(Command::Watch(id, wait)) => drop(waiting.insert(id, wait)),
                Some(Command::Forget(_)) => {}
                None => return,
            }
        }

        let token_expired = match open(&mut client.watch_client(), &waiting).await {
            Some(stream) => serve(stream, &mut commands, &mut waiting).await,
            None => false,
        };
        if commands.is_closed() {
            return;
        }
        waiting.retain(|_, wait| !wait.gone.is_closed());

        // With a fresh token, the stream can be reopened at once.
        let refreshed = token_expired
            && matches!(timeout(REFRESH_TIMEOUT, client.refresh_token()).await, Ok(Ok(())));
        if !refreshed {
            sleep(RETRY_DELAY).await;
        }
    }
}

/// Opens a stream and registers all pending watches on it.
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

/// Forwards commands and events until the stream breaks or the command channel closes. Returns
/// whether the auth token has expired.
async fn serve(
    mut stream: WatchStream,
    commands: &mut UnboundedReceiver<Command>,
    waiting: &mut HashMap<i64, Wait>,
) -> bool {
    loop {
        let sent = tokio::select! {
            command = commands.recv() => match command {
                Some(Command::Watch(id, wait)) => {
                    let sent = stream.watch(wait.key.as_str(), Some(options(id, &wait))).await;
                    waiting.insert(id, wait);
                    sent
                }
                Some(Command::Forget(id)) => {
                    waiting.remove(&id);
                    stream.cancel(id).await
                }
                None => return false,
            },
            answer = stream.message() => match answer {
                Ok(Some(answer)) if is_auth_failure(answer.cancel_reason()) => return true,
                Ok(Some(answer)) => {
                    notify_waiter(&answer, waiting);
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

fn notify_waiter(answer: &WatchResponse, waiting: &mut HashMap<i64, Wait>) {
    let deleted = answer.events().iter().any(|event| event.event_type() == EventType::Delete);
    if deleted && let Some(wait) = waiting.remove(&answer.watch_id()) {
        // The waiter may have timed out already.
        let _ = wait.gone.send(());
    } else if answer.canceled() {
        // The revision was compacted or the watch was denied. Dropping the sender tells the waiter.
        waiting.remove(&answer.watch_id());
    }
}
