//! The subscriptions of one client: one for each channel, however many workers wait on it.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use futures_util::StreamExt;
use redis::aio::{PubSubSink, PubSubStream};
use tokio::sync::{Mutex, Semaphore, SemaphorePermit, mpsc, watch};
use tokio::task::JoinSet;

use super::errands::Errands;
use crate::lock::LockError;
use crate::redis::client::messages::Messages;

/// The pause between two attempts to connect again.
const RECONNECT: Duration = Duration::from_millis(100);

/// The message of a release that lets all in who wait.
const FOR_ALL: &[u8] = b"1";

/// What messages tell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tidings {
    /// That a lock was given back: `1` if all who wait can have it, else one of them.
    Releases,
    /// How many permits there are, for as many who wait.
    Permits,
}

impl Tidings {
    /// How many of so many waiters are woken.
    fn wakes(self, message: &[u8], waiters: usize) -> usize {
        match self {
            Self::Releases if message == FOR_ALL => waiters,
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

/// A channel that somebody waits on.
#[derive(Debug)]
struct Channel {
    name: Rc<str>,
    waiters: Cell<u32>,
    /// One for each waiter that a message is to wake and has not woken yet.
    permits: Semaphore,
    /// Whether it has one of the places of the client.
    placed: Cell<bool>,
    /// What the server was told last; whoever tells it anything has the lock.
    told: Mutex<Told>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Told {
    Nothing,
    /// To subscribe, without an answer so far.
    Perhaps,
    Subscribed,
}

impl Channels {
    /// Connects and begins to hear `tidings`, on so many channels at most.
    pub(crate) async fn open(
        messages: Messages,
        tidings: Tidings,
        most: usize,
        errands: &Errands,
    ) -> Result<Self, LockError> {
        let (sink, stream) = messages.connect().await?;
        let hub = Rc::new(Hub {
            messages,
            tidings,
            places: Semaphore::new(most),
            sink: watch::Sender::new(Some(sink)),
            channels: RefCell::default(),
        });
        let (leaving, left) = mpsc::unbounded_channel();
        errands.send(hear(Rc::clone(&hub), stream));
        errands.send(see_off(Rc::clone(&hub), left));
        Ok(Self { hub, leaving })
    }

    /// Waits on `channel` beside those who do already; only the first tells the server. `None` if that took longer than
    /// `limit`.
    ///
    /// # Cancellation
    ///
    /// Dropping the future ends the wait as dropping the subscription does.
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

/// One waiter's share of a channel; the last one to drop theirs ends the subscription.
#[derive(Debug)]
pub(crate) struct Subscription {
    channel: Rc<Channel>,
    leaving: mpsc::UnboundedSender<Rc<Channel>>,
}

impl Subscription {
    /// Sleeps until a message wakes this waiter, or for so long; whether it was a message.
    pub(crate) async fn message(&self, patience: Duration) -> bool {
        if patience.is_zero() {
            // A timer would sleep until its next tick.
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
            // It fails only when the client itself is gone, and its connection with it.
            let _ = self.leaving.send(Rc::clone(&self.channel));
        }
    }
}

#[derive(Debug)]
struct Hub {
    messages: Messages,
    tidings: Tidings,
    /// One for each channel that can still be subscribed to.
    places: Semaphore,
    /// None while there is no connection.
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
            placed: Cell::new(false),
            told: Mutex::new(Told::Nothing),
        });
        self.channels.borrow_mut().insert(Rc::clone(&channel.name), Rc::clone(&channel));
        channel
    }

    /// The connection, once there is one.
    async fn sink(&self) -> PubSubSink {
        let mut sinks = self.sink.subscribe();
        let sink = sinks.wait_for(Option::is_some).await.expect("the sender is ours");
        sink.clone().expect("it was waited for")
    }

    /// Gives the channel one of the places, once there is one, unless it has one.
    async fn place(&self, channel: &Channel) {
        if !channel.placed.get() {
            self.places.acquire().await.expect("the semaphore is never closed").forget();
            if channel.placed.replace(true) {
                self.places.add_permits(1);
            }
        }
    }

    async fn join(&self, channel: &Channel) -> Result<(), LockError> {
        self.place(channel).await;
        let mut told = channel.told.lock().await;
        if *told == Told::Subscribed {
            return Ok(());
        }
        let mut sink = self.sink().await;
        *told = Told::Perhaps;
        crate::requests::record();
        sink.subscribe(&*channel.name).await.map_err(|error| self.messages.failed(&error))?;
        *told = Told::Subscribed;
        Ok(())
    }

    /// Ends the subscription, unless somebody waits on the channel again.
    async fn leave(&self, channel: &Channel) {
        let mut told = channel.told.lock().await;
        if channel.waiters.get() > 0 {
            return;
        }
        if *told != Told::Nothing
            && let Some(mut sink) = self.sink.borrow().clone()
        {
            // Where it fails the connection is gone, and all its subscriptions with it.
            crate::requests::record();
            if let Err(error) = sink.unsubscribe(&*channel.name).await {
                self.messages.report(&self.messages.failed(&error));
            }
        }
        *told = Told::Nothing;
        channel.permits.forget_permits(channel.permits.available_permits());
        if channel.waiters.get() == 0 {
            self.channels.borrow_mut().remove(&channel.name);
            if channel.placed.replace(false) {
                self.places.add_permits(1);
            }
        }
    }

    fn tell(&self, message: &redis::Msg) {
        let channels = self.channels.borrow();
        if let Some(channel) = channels.get(message.get_channel_name()) {
            let waiters = channel.waiters.get() as usize;
            channel.permits.add_permits(self.tidings.wakes(message.get_payload_bytes(), waiters));
        }
    }

    /// Connects again and subscribes to what is waited on. Messages sent meanwhile are lost: so are they to the original.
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
            *channel.told.lock().await = Told::Nothing;
            // One without a place joins when it has got one: nobody is heard before this ends.
            if channel.waiters.get() > 0 && channel.placed.get() {
                // Where it fails the new connection has ended as well, which its stream will tell.
                if let Err(error) = self.join(&channel).await {
                    self.messages.report(&error);
                }
            }
        }
        stream
    }
}

/// Hears messages for as long as the client lives.
async fn hear(hub: Rc<Hub>, mut stream: PubSubStream) {
    loop {
        while let Some(message) = stream.next().await {
            hub.tell(&message);
        }
        stream = hub.reconnect().await;
    }
}

/// Ends subscriptions that nobody waits on any more, while their waiters go on.
async fn see_off(hub: Rc<Hub>, mut left: mpsc::UnboundedReceiver<Rc<Channel>>) {
    let mut under_way = JoinSet::new();
    while let Some(channel) = left.recv().await {
        while under_way.try_join_next().is_some() {}
        let hub = Rc::clone(&hub);
        under_way.spawn_local(async move { hub.leave(&channel).await });
    }
    while under_way.join_next().await.is_some() {}
}
