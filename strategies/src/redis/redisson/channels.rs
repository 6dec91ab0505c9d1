//! The pub/sub subscriptions of one client. All workers that wait on a channel share one
//! subscription.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use futures_util::StreamExt;
use redis::aio::{PubSubSink, PubSubStream};
use tokio::sync::{Mutex, Semaphore, SemaphorePermit, mpsc, watch};
use tokio::task::JoinSet;

use super::tasks::Tasks;
use crate::lock::LockError;
use crate::redis::client::messages::Messages;

/// The delay between reconnect attempts.
const RECONNECT: Duration = Duration::from_millis(100);

/// The release message that wakes all waiters.
const WAKE_ALL: &[u8] = b"1";

/// The meaning of the messages on a channel.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MessageKind {
    /// A lock was released. `1` wakes all waiters, and any other message wakes one.
    Releases,
    /// The number of free permits, which wakes as many waiters.
    Permits,
}

impl MessageKind {
    /// How many of `waiters` this message wakes.
    fn wakes(self, message: &[u8], waiters: usize) -> usize {
        match self {
            Self::Releases if message == WAKE_ALL => waiters,
            Self::Releases => 1,
            Self::Permits => {
                let permits = str::from_utf8(message).ok().and_then(|text| text.parse().ok());
                permits.map_or(0, |permits: usize| permits.min(waiters))
            }
        }
    }
}

/// All subscriptions of one client, on one connection.
#[derive(Debug)]
pub(crate) struct Channels {
    hub: Rc<Hub>,
    leaving: mpsc::UnboundedSender<Rc<Channel>>,
}

/// A channel with at least one waiter.
#[derive(Debug)]
struct Channel {
    name: Rc<str>,
    waiters: Cell<u32>,
    /// Pending wake-ups, one permit per waiter to wake.
    permits: Semaphore,
    /// Whether it occupies one of the slots that limit the client's concurrent subscriptions.
    has_slot: Cell<bool>,
    /// The subscription state on the server. The mutex serializes `SUBSCRIBE` and `UNSUBSCRIBE`.
    state: Mutex<State>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Unsubscribed,
    /// `SUBSCRIBE` was sent but not confirmed.
    Pending,
    Subscribed,
}

impl Channels {
    /// Connects and starts listening, with at most `max_subscriptions` subscriptions at a time.
    pub(crate) async fn open(
        messages: Messages,
        message_kind: MessageKind,
        max_subscriptions: usize,
        tasks: &Tasks,
    ) -> Result<Self, LockError> {
        let (sink, stream) = messages.connect().await?;
        let hub = Rc::new(Hub {
            messages,
            message_kind,
            slots: Semaphore::new(max_subscriptions),
            sink: watch::Sender::new(Some(sink)),
            channels: RefCell::default(),
        });

        let (leaving, left) = mpsc::unbounded_channel();
        tasks.spawn(listen(Rc::clone(&hub), stream));
        tasks.spawn(unsubscribe_unused(Rc::clone(&hub), left));
        Ok(Self { hub, leaving })
    }

    /// Joins the waiters on `channel`. Only the first sends `SUBSCRIBE`. Returns `None` after the
    /// timeout `limit`.
    ///
    /// # Cancellation
    ///
    /// Dropping the future has the same effect as dropping the subscription.
    pub(crate) async fn subscribe(
        &self,
        channel: &str,
        limit: Duration,
    ) -> Result<Option<Subscription>, LockError> {
        let channel = self.hub.channel(channel);
        channel.waiters.set(channel.waiters.get() + 1);
        let subscription = Subscription { channel, leaving: self.leaving.clone() };

        match tokio::time::timeout(limit, self.hub.join(&subscription.channel)).await {
            Ok(joined) => joined.map(|()| Some(subscription)),
            Err(_) => Ok(None),
        }
    }

    /// The error for a subscription that took longer than `limit`.
    pub(crate) fn late(&self, limit: Duration) -> LockError {
        self.hub.messages.late("no subscription", limit)
    }
}

/// One waiter's handle to a channel. Dropping the last one unsubscribes.
#[derive(Debug)]
pub(crate) struct Subscription {
    channel: Rc<Channel>,
    leaving: mpsc::UnboundedSender<Rc<Channel>>,
}

impl Subscription {
    /// Waits up to `patience` for a message, and returns whether one arrived.
    pub(crate) async fn message(&self, patience: Duration) -> bool {
        if patience.is_zero() {
            // Avoid the timer, which would sleep until its next tick even for a zero timeout.
            return self.channel.permits.try_acquire().map(SemaphorePermit::forget).is_ok();
        }
        match tokio::time::timeout(patience, self.channel.permits.acquire()).await {
            Ok(permit) => {
                permit.expect("the semaphore is never closed").forget();
                true
            }
            Err(_) => false,
        }
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        let left = self.channel.waiters.get() - 1;
        self.channel.waiters.set(left);
        if left == 0 {
            // Fails only if the client is gone, which also closes its connection.
            let _ = self.leaving.send(Rc::clone(&self.channel));
        }
    }
}

/// The connection and the channels, shared with the background tasks.
#[derive(Debug)]
struct Hub {
    messages: Messages,
    message_kind: MessageKind,
    /// One permit per free subscription slot.
    slots: Semaphore,
    /// The sending half of the pub/sub connection, or `None` while disconnected.
    sink: watch::Sender<Option<PubSubSink>>,
    channels: RefCell<HashMap<Rc<str>, Rc<Channel>>>,
}

impl Hub {
    fn channel(&self, name: &str) -> Rc<Channel> {
        if let Some(channel) = self.channels.borrow().get(name) {
            return Rc::clone(channel);
        }

        let channel = Rc::new(Channel {
            name: name.into(),
            waiters: Cell::new(0),
            permits: Semaphore::new(0),
            has_slot: Cell::new(false),
            state: Mutex::new(State::Unsubscribed),
        });
        self.channels.borrow_mut().insert(Rc::clone(&channel.name), Rc::clone(&channel));
        channel
    }

    /// Waits for a connection and returns its sink.
    async fn sink(&self) -> PubSubSink {
        let mut sinks = self.sink.subscribe();
        let sink = sinks.wait_for(Option::is_some).await.expect("the sender is ours");
        sink.clone().expect("it was waited for")
    }

    /// Waits for a subscription slot, unless the channel already has one.
    async fn reserve_slot(&self, channel: &Channel) {
        if !channel.has_slot.get() {
            self.slots.acquire().await.expect("the semaphore is never closed").forget();
            // Another waiter of this channel may have reserved a slot during the wait.
            if channel.has_slot.replace(true) {
                self.slots.add_permits(1);
            }
        }
    }

    /// Subscribes to `channel` on the server, unless it is subscribed already.
    async fn join(&self, channel: &Channel) -> Result<(), LockError> {
        self.reserve_slot(channel).await;
        let mut state = channel.state.lock().await;
        if *state == State::Subscribed {
            return Ok(());
        }

        let mut sink = self.sink().await;
        *state = State::Pending;
        crate::requests::record();
        sink.subscribe(&*channel.name).await.map_err(|error| self.messages.failed(&error))?;
        *state = State::Subscribed;
        Ok(())
    }

    /// Unsubscribes, unless the channel has a new waiter.
    async fn leave(&self, channel: &Channel) {
        let mut state = channel.state.lock().await;
        if channel.waiters.get() > 0 {
            return;
        }

        if *state != State::Unsubscribed
            && let Some(mut sink) = self.sink.borrow().clone()
        {
            // A failure means that the connection is closed, which ends all its subscriptions.
            crate::requests::record();
            if let Err(error) = sink.unsubscribe(&*channel.name).await {
                self.messages.report(&self.messages.failed(&error));
            }
        }
        *state = State::Unsubscribed;
        channel.permits.forget_permits(channel.permits.available_permits());

        // A new waiter may have arrived while `UNSUBSCRIBE` was in flight.
        if channel.waiters.get() == 0 {
            self.channels.borrow_mut().remove(&channel.name);
            if channel.has_slot.replace(false) {
                self.slots.add_permits(1);
            }
        }
    }

    fn dispatch(&self, message: &redis::Msg) {
        let channels = self.channels.borrow();
        if let Some(channel) = channels.get(message.get_channel_name()) {
            let waiters = channel.waiters.get() as usize;
            channel
                .permits
                .add_permits(self.message_kind.wakes(message.get_payload_bytes(), waiters));
        }
    }

    /// Reconnects and resubscribes to channels with waiters. As in Java Redisson, messages
    /// published while disconnected are lost.
    async fn reconnect(&self) -> PubSubStream {
        self.sink.send_replace(None);
        let (sink, stream) = loop {
            match self.messages.connect().await {
                Ok(connection) => break connection,
                Err(error) => {
                    self.messages.report(&error);
                    tokio::time::sleep(RECONNECT).await;
                }
            }
        };
        self.sink.send_replace(Some(sink));

        let channels: Vec<_> = self.channels.borrow().values().cloned().collect();
        for channel in channels {
            *channel.state.lock().await = State::Unsubscribed;
            // Skip channels without a slot, which subscribe when they get one. Waiting here would
            // block all messages.
            if channel.waiters.get() > 0 && channel.has_slot.get() {
                // A failure means that the new connection closed too, which its stream will report.
                if let Err(error) = self.join(&channel).await {
                    self.messages.report(&error);
                }
            }
        }
        stream
    }
}

/// Dispatches messages for the lifetime of the client, and moves its subscriptions to each new
/// master.
async fn listen(hub: Rc<Hub>, mut stream: PubSubStream) {
    loop {
        let mut messages = stream.take_until(Box::pin(hub.messages.moved()));
        while let Some(message) = messages.next().await {
            hub.dispatch(&message);
        }
        // Closing the connection ends the requests that still wait on it.
        drop(messages);
        stream = hub.reconnect().await;
    }
}

/// Unsubscribes from unused channels in the background, so that their last waiter is not delayed.
async fn unsubscribe_unused(hub: Rc<Hub>, mut left: mpsc::UnboundedReceiver<Rc<Channel>>) {
    let mut tasks = JoinSet::new();
    while let Some(channel) = left.recv().await {
        while tasks.try_join_next().is_some() {}
        let hub = Rc::clone(&hub);
        tasks.spawn_local(async move { hub.leave(&channel).await });
    }
    while tasks.join_next().await.is_some() {}
}
