//! A PING that the controller (the main lockbench process) sends through a proxy to observe the
//! effect of a network fault.

use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use servers::backends::catalog;
use servers::network::ping::Pinger;
use servers::network::redis_connection::PATIENCE;
use strategies::clock::Moment;
use strategies::strategy::ServerAddress;
use text::message::text;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// The controller's test connection through one proxied link. Its methods never block, and dropping
/// it closes the connection.
#[derive(Debug)]
pub(crate) struct Echo {
    connecting: JoinSet<Result<ProbeConnection>>,
    line: Option<ProbeConnection>,
    sent: Option<Moment>,
    asking: JoinSet<Answer>,
    answer: Option<Answer>,
}

#[derive(Debug)]
struct ProbeConnection {
    pinger: Option<Pinger>,
    usual: Duration,
}

/// The outcome of a PING.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Answer {
    /// A reply arrived after this long.
    Heard(Duration),
    /// The connection failed or was abandoned.
    Broken,
}

impl Echo {
    /// Starts connecting to `address` in the background.
    pub(crate) fn begin(address: &ServerAddress) -> Self {
        let address = address.clone();
        let mut connecting = JoinSet::new();
        connecting.spawn(async move { ProbeConnection::open(&address).await });
        Self { connecting, line: None, sent: None, asking: JoinSet::new(), answer: None }
    }

    /// Whether the connection is open, so that a PING can be sent. Fails if it could not be opened.
    pub(crate) fn ready(&mut self) -> Result<bool> {
        if let Some(opened) = self.connecting.try_join_next() {
            self.line = Some(opened.with_context(|| text!("fault-own-connection"))??);
        }
        Ok(self.line.is_some())
    }

    /// The round-trip time before the fault; `None` until the connection is ready.
    pub(crate) fn usual(&self) -> Option<Duration> {
        self.line.as_ref().map(|line| line.usual)
    }

    /// Sends a PING on the open connection.
    pub(crate) fn send(&mut self) {
        let Some(mut pinger) = self.line.as_mut().and_then(|line| line.pinger.take()) else {
            return;
        };
        let sent = Moment::now();
        self.sent = Some(sent);
        self.asking.spawn(async move { ping(&mut pinger, sent).await });
    }

    /// The time since the PING was sent, and its outcome (`None` while it is pending).
    pub(crate) fn outcome(&mut self) -> (Duration, Option<Answer>) {
        if let Some(answer) = self.asking.try_join_next() {
            // A task that panicked counts as a broken connection.
            self.answer = Some(answer.unwrap_or(Answer::Broken));
        }
        (self.sent.map_or(Duration::ZERO, |sent| Moment::now().since(sent)), self.answer)
    }
}

impl ProbeConnection {
    async fn open(address: &ServerAddress) -> Result<Self> {
        let mut pinger = Pinger::open(catalog::ping, address).await?;
        match timeout(PATIENCE, ping(&mut pinger, Moment::now())).await {
            Ok(Answer::Heard(usual)) => Ok(Self { pinger: Some(pinger), usual }),
            Ok(Answer::Broken) | Err(_) => Err(anyhow!(text!("fault-no-answer"))),
        }
    }
}

async fn ping(pinger: &mut Pinger, sent: Moment) -> Answer {
    if pinger.ping().await { Answer::Heard(Moment::now().since(sent)) } else { Answer::Broken }
}
