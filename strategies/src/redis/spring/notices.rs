//! One subscription to a pattern of channels, whose messages each name the lock that was given back.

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

/// The pause between two attempts to connect again.
const RECONNECT: Duration = Duration::from_millis(100);

/// What one instance hears. The connection opens when somebody waits for the first time, and stays.
pub(crate) struct Notices {
    hub: Rc<Hub>,
    listening: OnceCell<JoinSet<()>>,
}

struct Hub {
    messages: Messages,
    pattern: String,
    /// Who waits for the release of which lock.
    waiting: RefCell<HashMap<Rc<str>, Rc<Notify>>>,
}

impl Notices {
    /// Messages on channels of this pattern; none is heard yet.
    pub(crate) fn new(messages: Messages, pattern: String) -> Self {
        let hub = Hub { messages, pattern, waiting: RefCell::default() };
        Self { hub: Rc::new(hub), listening: OnceCell::new() }
    }

    /// Sees to it that messages are heard. Must be called within a `LocalSet`.
    pub(crate) async fn listen(&self) -> Result<(), LockError> {
        let listening = self.listening.get_or_try_init(async || {
            let connection = self.hub.subscribe().await?;
            let mut task = JoinSet::new();
            task.spawn_local(Rc::clone(&self.hub).hear(connection));
            Ok(task)
        });
        listening.await.map(|_| ())
    }

    /// From now on a message about `key` is kept for its only waiter.
    pub(crate) fn about(&self, key: &Rc<str>) -> Notice {
        let told = Rc::new(Notify::new());
        self.hub.waiting.borrow_mut().insert(Rc::clone(key), Rc::clone(&told));
        Notice { hub: Rc::clone(&self.hub), key: Rc::clone(key), told }
    }
}

/// The next message about one lock; dropping it ends the wait.
pub(crate) struct Notice {
    hub: Rc<Hub>,
    key: Rc<str>,
    told: Rc<Notify>,
}

impl Notice {
    /// Sleeps until the message is here, or for so long; whether it is.
    pub(crate) async fn within(&self, patience: Duration) -> bool {
        tokio::time::timeout(patience, self.told.notified()).await.is_ok()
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

    /// Hears messages for as long as the instance lives. Those sent while there is no connection are lost.
    async fn hear(self: Rc<Self>, mut connection: (PubSubSink, PubSubStream)) {
        loop {
            while let Some(message) = connection.1.next().await {
                let waiting = self.waiting.borrow();
                let key = str::from_utf8(message.get_payload_bytes()).unwrap_or_default();
                if let Some(told) = waiting.get(key) {
                    told.notify_one();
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
