//! A pattern subscription for release notifications, each of which names its lock.

use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use futures_util::StreamExt;
use redis::aio::{PubSubSink, PubSubStream};
use tokio::sync::{Notify, OnceCell};
use tokio::task::JoinSet;

use crate::lock::LockError;
use crate::redis::client::messages::Messages;

/// The delay between reconnect attempts.
const RECONNECT: Duration = Duration::from_millis(100);

/// The release notifications of one instance. The connection opens on the first wait and stays
/// open.
pub(crate) struct Notices {
    hub: Rc<Hub>,
    listening: OnceCell<JoinSet<()>>,
}

struct Hub {
    messages: Messages,
    pattern: String,
    /// The waiter for each lock.
    waiting: RefCell<HashMap<Rc<str>, Rc<Notify>>>,
}

impl Notices {
    /// Prepares a subscription to `pattern`, without connecting.
    pub(crate) fn new(messages: Messages, pattern: String) -> Self {
        let hub = Hub { messages, pattern, waiting: RefCell::default() };
        Self { hub: Rc::new(hub), listening: OnceCell::new() }
    }

    /// Subscribes, unless already subscribed. Must be called within a `LocalSet`.
    pub(crate) async fn listen(&self) -> Result<(), LockError> {
        let listening = self.listening.get_or_try_init(async || {
            let connection = self.hub.subscribe().await?;
            let mut task = JoinSet::new();
            task.spawn_local(Rc::clone(&self.hub).dispatch(connection));
            Ok(task)
        });
        listening.await.map(|_| ())
    }

    /// Registers the single waiter for `key`. A notification from now on is kept until it is
    /// awaited.
    pub(crate) fn register_waiter(&self, key: &Rc<str>) -> Notice {
        let released = Rc::new(Notify::new());
        self.hub.waiting.borrow_mut().insert(Rc::clone(key), Rc::clone(&released));
        Notice { hub: Rc::clone(&self.hub), key: Rc::clone(key), released }
    }
}

/// A registration for the next release of one lock. Dropping it unregisters the waiter.
pub(crate) struct Notice {
    hub: Rc<Hub>,
    key: Rc<str>,
    released: Rc<Notify>,
}

impl Notice {
    /// Waits up to `patience` for the notification, and returns whether it arrived.
    pub(crate) async fn within(&self, patience: Duration) -> bool {
        tokio::time::timeout(patience, self.released.notified()).await.is_ok()
    }
}

impl Drop for Notice {
    fn drop(&mut self) {
        self.hub.waiting.borrow_mut().remove(&self.key);
    }
}

impl Hub {
    async fn subscribe(&self) -> Result<(PubSubSink, PubSubStream), LockError> {
        let (mut sink, stream) = self.messages.connect().await?;
        sink.psubscribe(&*self.pattern).await.map_err(|error| self.messages.failed(&error))?;
        Ok((sink, stream))
    }

    /// Dispatches messages for the lifetime of the instance. Those sent while disconnected are
    /// lost.
    async fn dispatch(self: Rc<Self>, mut connection: (PubSubSink, PubSubStream)) {
        loop {
            let (_, stream) = &mut connection;
            while let Some(message) = stream.next().await {
                let waiting = self.waiting.borrow();
                let key = str::from_utf8(message.get_payload_bytes()).unwrap_or_default();
                if let Some(released) = waiting.get(key) {
                    released.notify_one();
                }
            }

            connection = loop {
                match self.subscribe().await {
                    Ok(connection) => break connection,
                    Err(error) => {
                        self.messages.report(&error);
                        tokio::time::sleep(RECONNECT).await;
                    }
                }
            };
        }
    }
}
