//! Sends the same request to several independent Redis servers.
//!
//! A worker has one connection to each node and keeps it after a timeout. Its requests therefore
//! stay in order, and an unlock cannot overtake the request that it undoes.

use std::pin::Pin;
use std::rc::Rc;
use std::task::Poll;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use crate::lock::LockError;
use crate::probe::{Probe, Request};
use crate::redis::client::link::{RedisLink, Transport};
use crate::redis::client::script::Script;
use crate::redis::redlock::quorum::Answer;
use crate::strategy::ServerAddress;

/// How requests are sent to the nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FanOut {
    /// Concurrently: the latency is that of the slowest node.
    #[default]
    Parallel,
    /// One at a time: the latency is the sum over all nodes.
    Sequential,
}

/// The fan-out and timeout of requests to the nodes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RequestOptions {
    pub(crate) fan_out: FanOut,
    /// The response timeout per node. A connection attempt that exceeds it continues with the next
    /// request.
    pub(crate) node_timeout: Duration,
}

/// The connections of one worker to all nodes.
pub(crate) struct Nodes {
    all: Vec<Node>,
    probe: Rc<dyn Probe>,
    request_options: RequestOptions,
}

/// The connection to one node.
struct Node {
    link: Rc<RedisLink>,
    /// A connection attempt that outlasted the node timeout. The next request resumes it.
    connecting: Mutex<Option<Connecting>>,
}

type Connecting = Pin<Box<dyn Future<Output = Result<(), LockError>>>>;

impl Nodes {
    /// Connects to all nodes concurrently and loads `scripts`. Unreachable nodes are retried later.
    /// If none is reachable, returns the first node's error.
    pub(crate) async fn open(
        addresses: &[ServerAddress],
        request_options: RequestOptions,
        transport: Transport,
        scripts: &[Script],
        probe: Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let links: Result<Vec<_>, _> = addresses
            .iter()
            .map(|address| RedisLink::unopened(address, transport).map(RedisLink::counted))
            .collect();
        let links = links?;

        let loaded = together(links.iter().map(|link| load_scripts(link, scripts))).await;
        if loaded.iter().all(Result::is_err) {
            let none = LockError::Unsupported("no Redis node addresses are configured");
            return Err(loaded.into_iter().find_map(Result::err).unwrap_or(none));
        }
        for result in &loaded {
            Request::Node.report(&*probe, result);
        }

        let node = |link| Node { link: Rc::new(link), connecting: Mutex::default() };
        Ok(Self { all: links.into_iter().map(node).collect(), probe, request_options })
    }

    /// Sends `question` to every node and waits up to the node timeout for each reply. A node that
    /// times out or is in reconnect backoff yields an error.
    ///
    /// # Cancellation
    ///
    /// Dropping the future does not cancel requests that were already sent.
    pub(crate) async fn ask(
        &self,
        question: impl AsyncFn(&RedisLink) -> Result<bool, LockError>,
    ) -> Vec<Answer> {
        let asked =
            self.all.iter().map(|node| node.ask(self.request_options.node_timeout, &question));
        let answers = match self.request_options.fan_out {
            FanOut::Parallel => together(asked).await,
            FanOut::Sequential => {
                let mut answers = Vec::with_capacity(self.all.len());
                for answer in asked {
                    answers.push(answer.await);
                }
                answers
            }
        };

        for answer in &answers {
            Request::Node.report(&*self.probe, answer);
        }
        answers
    }
}

impl Node {
    async fn ask(
        &self,
        limit: Duration,
        question: &impl AsyncFn(&RedisLink) -> Result<bool, LockError>,
    ) -> Answer {
        if let Some(error) = self.link.resting() {
            return Err(error);
        }

        let exchange = async {
            self.connect().await?;
            question(&self.link).await
        };
        tokio::time::timeout(limit, exchange).await.unwrap_or_else(|_| {
            let reason = format!("timed out after {}", humantime::format_duration(limit));
            Err(LockError::Lost { server: self.link.server().to_owned(), reason })
        })
    }

    async fn connect(&self) -> Result<(), LockError> {
        if self.link.is_connected() {
            return Ok(());
        }

        let mut connecting = self.connecting.lock().await;
        let link = Rc::clone(&self.link);
        let attempt = connecting
            .get_or_insert_with(|| Box::pin(async move { link.ensure_connected().await }));
        let connected = attempt.await;
        *connecting = None;
        connected
    }
}

async fn load_scripts(link: &RedisLink, scripts: &[Script]) -> Result<(), LockError> {
    for script in scripts {
        link.load(script).await?;
    }
    Ok(())
}

/// Runs the futures concurrently on this thread, and returns their results in order.
async fn together<F: Future>(futures: impl Iterator<Item = F>) -> Vec<F::Output> {
    let mut running: Vec<Pin<Box<F>>> = futures.map(Box::pin).collect();
    let mut results: Vec<Option<F::Output>> = running.iter().map(|_| None).collect();

    std::future::poll_fn(|context| {
        for (future, result) in running.iter_mut().zip(&mut results) {
            if result.is_none()
                && let Poll::Ready(output) = future.as_mut().poll(context)
            {
                *result = Some(output);
            }
        }
        if results.iter().all(Option::is_some) { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;

    results.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use tokio::sync::Barrier;

    use super::*;

    #[tokio::test]
    async fn futures_run_concurrently() {
        let barrier = Barrier::new(3);
        let ended = together((0..3).map(async |number| {
            barrier.wait().await;
            number
        }))
        .await;
        assert_eq!(ended, [0, 1, 2]);
    }
}
