//! A PING of the controller through a link that is about to be broken, and what comes of it.

use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use strategies::clock::Moment;
use strategies::strategy::ServerAddress;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::network::ping::Pinger;
use crate::network::redis_connection::PATIENCE;

/// One connection through a link; nothing here waits but what is asked to. It is gone when dropped.
#[derive(Debug)]
pub struct Echo {
    connecting: JoinSet<Result<Line>>,
    line: Option<Line>,
    sent: Option<Moment>,
    asking: JoinSet<Answer>,
    answer: Option<Answer>,
}

#[derive(Debug)]
struct Line {
    pinger: Option<Pinger>,
    usual: Duration,
}

/// What came of a PING.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Answer {
    /// A reply, after this long.
    Heard(Duration),
    /// The connection broke, or was given up.
    Broken,
}

impl Echo {
    /// Begins to connect to `address`.
    pub fn begin(address: &ServerAddress) -> Self {
        let address = address.clone();
        let mut connecting = JoinSet::new();
        connecting.spawn(async move { Line::open(&address).await });
        Self { connecting, line: None, sent: None, asking: JoinSet::new(), answer: None }
    }

    /// Whether the link has answered, and a PING can be sent.
    ///
    /// # Errors
    ///
    /// In words, when it will never answer.
    pub fn ready(&mut self) -> Result<bool> {
        if let Some(opened) = self.connecting.try_join_next() {
            self.line = Some(opened.context("the controller's own connection")??);
        }
        Ok(self.line.is_some())
    }

    /// What a round trip took before; nothing as long as it is not ready.
    pub fn usual(&self) -> Option<Duration> {
        self.line.as_ref().map(|line| line.usual)
    }

    /// Sends a PING on the connection that is there.
    pub fn send(&mut self) {
        let Some(mut pinger) = self.line.as_mut().and_then(|line| line.pinger.take()) else {
            return;
        };
        let sent = Moment::now();
        self.sent = Some(sent);
        self.asking.spawn(async move { ping(&mut pinger, sent).await });
    }

    /// How long ago the PING was sent, and what came of it; `None` for the latter as long as nothing did.
    pub fn outcome(&mut self) -> (Duration, Option<Answer>) {
        if let Some(answer) = self.asking.try_join_next() {
            // A task that panicked has heard nothing either.
            self.answer = Some(answer.unwrap_or(Answer::Broken));
        }
        (self.sent.map_or(Duration::ZERO, |sent| Moment::now().since(sent)), self.answer)
    }
}

impl Line {
    async fn open(address: &ServerAddress) -> Result<Self> {
        let mut pinger = Pinger::open(address).await?;
        match timeout(PATIENCE, ping(&mut pinger, Moment::now())).await {
            Ok(Answer::Heard(usual)) => Ok(Self { pinger: Some(pinger), usual }),
            Ok(Answer::Broken) | Err(_) => Err(anyhow!("no answer")),
        }
    }
}

async fn ping(pinger: &mut Pinger, sent: Moment) -> Answer {
    if pinger.ping().await { Answer::Heard(Moment::now().since(sent)) } else { Answer::Broken }
}
