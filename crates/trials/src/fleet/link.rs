//! The controller's connection to one load host: sends it commands and heartbeats. Each heartbeat
//! is also a *probe*: a timed reading of the host's clock, from which its offset is estimated.

use std::cell::Cell;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use agents::agent::relay::{Inbox, Outbox};
use anyhow::{Context as _, Result, anyhow, bail};
use async_nats::{Client, RequestErrorKind, connection};
use history::hosts::Probe;
use history::instruments::responses::Responses;
use serde::de::DeserializeOwned;
use strategies::clock::Moment;
use text::message::text;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tracing::{debug, info};

use crate::fleet::broker::Broker;
use crate::fleet::protocol::{Command, HOST_TIMEOUT, Identity, Request, Status};

const PROBE_EVERY: Duration = Duration::from_millis(100);
/// An unanswered request is repeated after this time.
const RESEND: Duration = Duration::from_secs(2);
/// The number of recent probes used to schedule the start of a trial. Heartbeats are sent without a
/// pause until there are this many.
const RECENT_PROBES: usize = 10;

#[derive(Default)]
struct State {
    probes: VecDeque<Probe>,
    granted: u64,
    stop: bool,
    lost: Option<String>,
}

struct Channel {
    client: Client,
    subject: String,
    controller: String,
    state: watch::Sender<State>,
}

impl Channel {
    /// Sends `request` once. Returns `None` if no reply arrives.
    async fn ask<T: DeserializeOwned>(&self, request: &Request) -> Result<Option<T>> {
        let payload = serde_json::to_vec(&(&self.controller, request))?;
        match timeout(RESEND, self.client.request(self.subject.clone(), payload.into())).await {
            Ok(Ok(reply)) => {
                let reply: Result<T, String> =
                    serde_json::from_slice(&reply.payload).context("its reply is invalid")?;
                reply.map(Some).map_err(anyhow::Error::msg)
            }
            Ok(Err(error)) if error.kind() == RequestErrorKind::MaxPayloadExceeded => {
                bail!("an order exceeds the max_payload of NATS; raise it")
            }
            Ok(Err(_)) => {
                sleep(PROBE_EVERY).await;
                Ok(None)
            }
            Err(_) => Ok(None),
        }
    }

    /// Resends `request` until it is answered or `HOST_TIMEOUT` passes. Returns the reply and the
    /// time of the last send.
    async fn ask_until_answered<T: DeserializeOwned>(
        &self,
        request: &Request,
    ) -> Result<(T, Moment)> {
        let deadline = Moment::now() + HOST_TIMEOUT;
        while let sent = Moment::now()
            && sent < deadline
        {
            if let Some(reply) = self.ask(request).await? {
                return Ok((reply, sent));
            }
            debug!(subject = %self.subject, "no reply; repeating the request");
        }

        let connected = self.client.connection_state() == connection::State::Connected;
        let count = HOST_TIMEOUT.as_secs();
        bail!(if connected {
            text!("host-no-reply", count)
        } else {
            text!("host-no-connection", count)
        })
    }

    async fn heartbeats(&self) -> Result<std::convert::Infallible> {
        self.ask_until_answered::<()>(&Request::Claim).await?;

        loop {
            let stop = self.state.borrow().stop;
            let (Status { now, granted }, sent) =
                self.ask_until_answered(&Request::Probe { stop }).await?;
            let probe = Probe { sent: sent.0, host: now, received: Moment::now().0 };
            self.state.send_modify(|state| {
                state.probes.push_back(probe);
                state.granted = granted;
            });

            if self.state.borrow().probes.len() >= RECENT_PROBES {
                sleep(PROBE_EVERY).await;
            }
        }
    }
}

/// A load host that this controller has claimed (reserved for its run).
pub(crate) struct HostLink {
    pub(crate) identity: Identity,
    channel: Arc<Channel>,
    orders: Cell<u64>,
    _heartbeats: JoinSet<()>,
}

impl HostLink {
    pub(super) fn claim(broker: &Broker, controller: &str, identity: Identity) -> Self {
        let channel = Arc::new(Channel {
            client: broker.control.clone(),
            subject: broker.subject(&identity.name),
            controller: controller.to_owned(),
            state: watch::Sender::default(),
        });

        let mut heartbeats = JoinSet::new();
        let heartbeat_channel = Arc::clone(&channel);
        let host = identity.name.clone();
        info!(%host, machine = identity.machine, "claiming a host");
        let task = async move {
            let Err(error) = heartbeat_channel.heartbeats().await;
            info!(%host, "host lost: {error:#}");
            heartbeat_channel.state.send_modify(|state| state.lost = Some(format!("{error:#}")));
        };
        heartbeats.spawn_on(task, &broker.thread);
        Self { identity, channel, orders: Cell::new(0), _heartbeats: heartbeats }
    }

    /// Waits for `condition`, or until the host is lost.
    async fn until(&self, condition: impl Fn(&State) -> bool) {
        // The sender lives as long as `self`.
        drop(
            self.channel.state.subscribe().wait_for(|it| it.lost.is_some() || condition(it)).await,
        );
    }

    /// Why the host is lost, if it is.
    pub(crate) fn lost(&self) -> Option<String> {
        Some(text!(
            "host-lost",
            name = self.identity.name,
            why = self.channel.state.borrow().lost.as_ref()?
        ))
    }

    /// Runs `command` on the host, and waits for its result for as long as the host answers
    /// heartbeats.
    pub(crate) async fn order<T: DeserializeOwned>(&self, command: Command) -> Result<T> {
        let number = self.orders.get() + 1;
        self.orders.set(number);
        let host = &self.identity.name;
        let order = command.name();
        info!(%host, %order, number, "sending an order");

        let result = async {
            self.until(|state| state.probes.len() >= RECENT_PROBES).await;

            // The result comes in pages. Repeating a request is safe, because the host runs each
            // number only once.
            let mut text = String::new();
            loop {
                let request = Request::Order { number, command: command.clone(), from: text.len() };
                let Some((part, more)) = self.channel.ask::<(String, bool)>(&request).await? else {
                    continue;
                };
                text += &part;
                if !more {
                    return anyhow::Ok(serde_json::from_str(&text)?);
                }
            }
        };

        let result = self.unless_lost(result).await;
        match &result {
            Ok(_) => debug!(%host, %order, number, "order done"),
            Err(error) => info!(%host, %order, number, "order failed: {error:#}"),
        }
        result
    }

    /// Awaits `result`, but cancels it and fails if the host is lost first.
    pub(crate) async fn unless_lost<T>(
        &self,
        result: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        tokio::select! {
            biased;
            () = self.until(|_| false) => Err(anyhow!(self.lost().unwrap_or_default())),
            result = result => result.with_context(|| format!("host {}", self.identity.name)),
        }
    }

    /// Discards all but the latest `RECENT_PROBES` probes, and returns the ones that remain.
    pub(crate) fn recent_probes(&self) -> Vec<Probe> {
        self.channel.state.send_modify(|it| {
            drop(it.probes.drain(..it.probes.len().saturating_sub(RECENT_PROBES)));
        });
        self.channel.state.borrow().probes.iter().copied().collect()
    }

    /// Returns at most `limit` of the stored probes: splits them into equal groups, and takes the
    /// one with the shortest round trip from each.
    pub(crate) fn probes(&self, limit: usize) -> Vec<Probe> {
        let probes: Vec<Probe> = self.channel.state.borrow().probes.iter().copied().collect();
        let groups = probes.chunks(probes.len().div_ceil(limit).max(1));
        let round_trip = |probe: &Probe| probe.received.saturating_sub(probe.sent);
        groups.filter_map(|group| group.iter().copied().min_by_key(round_trip)).collect()
    }

    /// Exchanges fault coordination state: sends `inbox` and returns the host's outbox; `None` if
    /// no reply arrives. Only the heartbeats decide whether the host is lost.
    pub(super) async fn exchange(&self, inbox: Inbox) -> Option<Outbox> {
        self.channel.ask(&Request::Exchange(inbox)).await.ok().flatten()
    }

    /// The responses of the host's load so far; `None` if no reply arrives. `stop` ends that load.
    pub(super) async fn responses(&self, stop: bool) -> Option<Responses> {
        self.channel.ask(&Request::Responses { stop }).await.ok().flatten()
    }

    pub(crate) fn granted(&self) -> u64 {
        self.channel.state.borrow().granted
    }

    /// Makes the next heartbeat stop the host's load for the rest of the run. The results can still
    /// be collected.
    pub(crate) fn stop(&self) {
        self.channel.state.send_modify(|state| state.stop = true);
    }

    pub(super) async fn release(self) {
        info!(host = %self.identity.name, "releasing a host");
        // A host that misses this request becomes free after its own timeout.
        let _ = self.channel.ask::<()>(&Request::Release).await;
    }
}
