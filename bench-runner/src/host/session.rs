//! Executes the commands of one controller, one at a time.

use std::sync::Arc;

use agents::agent::relay::Relay;
use agents::drivers::build;
use anyhow::{Context as _, Result, anyhow};
use history::arrivals::visits::Visits;
use serde_json::{Value, json};
use system::exit::Exit;
use system::signals::Signals;
use tokio::sync::mpsc::UnboundedReceiver;
use tracing::{debug, info};
use trials::fleet::broker::Broker;
use trials::fleet::bucket;
use trials::fleet::protocol::{Command, Prepared, TrialOrder};
use trials::trial::progress::Display;

use crate::host::policy::Policy;
use crate::host::responder::Job;
use crate::host::site::Site;

pub(super) struct Session<'a> {
    pub(super) name: &'a str,
    pub(super) broker: &'a Broker,
    pub(super) policy: &'a Policy,
    /// This host's NATS credentials. They are masked in logs, because a driver (a client library
    /// process) could find them in its environment.
    pub(super) secrets: &'a [String],
    pub(super) display: &'a mut Display,
    pub(super) signals: Signals,
    pub(super) relay: Relay,
    /// The agents, proxies and files for each set of servers used so far. The entry for the current
    /// trial is last.
    pub(super) sites: Vec<Site>,
}

impl Session<'_> {
    /// Executes `jobs` until the channel closes, then cleans up everything that the session
    /// started. Returns `Pass` if the controller released the host.
    pub(super) async fn serve(mut self, mut jobs: UnboundedReceiver<Job>) -> Exit {
        let mut signals = self.signals.clone();
        while let Some((command, reply)) = jobs.recv().await {
            let order = command.name();
            info!(%order, "executing an order");

            // `Run` is not cancelled: it handles the abort itself, so that it can heal its faults
            // first.
            let cancellable = !matches!(command, Command::Run(_));
            let result = tokio::select! {
                biased;
                _ = signals.abort(), if cancellable => Err(anyhow!("cancelled")),
                result = Box::pin(self.execute(command)) => result,
            };
            match &result {
                Ok(_) => debug!(%order, "order done"),
                Err(error) => info!(%order, "order failed: {error:#}"),
            }

            let explain = |error| {
                self.sites
                    .iter()
                    .fold(format!("{error:#}"), |text, site| site.with_saved_logs(&text))
            };
            // The controller may be gone.
            let _ = reply.send(result.map(|it| it.to_string()).map_err(explain));
        }

        for site in self.sites {
            site.end().await;
        }
        signals.exit().unwrap_or(Exit::Partial)
    }

    async fn execute(&mut self, command: Command) -> Result<Value> {
        // Only the commands that need a prepared trial return this error.
        let site = self.sites.last_mut().context("no trial is prepared");
        match command {
            Command::Check(object) => {
                let content = async || Ok(&b"check"[..]);
                bucket::upload(self.broker, &object, content).await.map(|()| Value::Null)
            }
            Command::Build(strategies) => {
                let drivers: Result<Vec<_>> =
                    strategies.iter().map(|it| self.policy.admit(it)).collect();
                for driver in drivers?.iter().flatten() {
                    build::command(driver, drop).await?;
                }
                Ok(Value::Null)
            }
            Command::Prepare(order) => Ok(json!(self.prepare(*order).await?)),
            Command::Run(start) => {
                Ok(json!(site?.run(start, &self.relay, &mut self.signals, self.display).await?))
            }
            Command::Upload(prefix) => {
                site?.upload(self.broker, &prefix).await.map(|()| Value::Null)
            }
            Command::Logs => Ok(json!(site?.logs()?)),
        }
    }

    async fn prepare(&mut self, mut order: TrialOrder) -> Result<Prepared> {
        self.policy.admit(&order.cell.strategy)?;
        self.relay.reset();
        self.display.show(0, std::time::Duration::ZERO, None);
        order.site.secrets.extend_from_slice(self.secrets);

        let visits = match &order.arrivals {
            Some(object) => Some(Box::pin(self.download_visits(object)).await?),
            None => None,
        };
        let site = match self.sites.iter().position(|it| it.order == order.site) {
            Some(known) => self.sites.remove(known),
            None => Site::open(order.site.clone(), self.name, self.sites.len()).await?,
        };
        match self.sites.push_mut(site).prepare(order, visits, &mut self.signals).await {
            Ok(warnings) => Ok(Prepared::Ready(warnings)),
            Err(it) if it.exit == Exit::Partial => Ok(Prepared::Stopped(format!("{:#}", it.error))),
            Err(it) => Err(it.error),
        }
    }

    async fn download_visits(&self, object: &str) -> Result<Arc<Visits>> {
        let file = tempfile::NamedTempFile::new()?;
        bucket::download(self.broker, object, file.path()).await?;
        Ok(Visits::open(file.path()).context("the arrivals are invalid")?.into())
    }
}
