//! The controller's side of a directed agent.

use std::collections::HashMap;
use std::fs::File;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result};
use strategies::clock::Moment;
use system::wall_clock::WallClock;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdout};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::agent::directed::protocol::{Answer, Call, GREETING, Order, Report};
use crate::agent::process::launch;

/// The unanswered calls by number; `None` once the agent has exited.
type Waiting = Arc<Mutex<Option<HashMap<u64, oneshot::Sender<Report>>>>>;

/// A running directed agent. Dropping it kills the process.
pub struct DirectedAgent {
    _child: Child,
    _pipes: JoinSet<()>,
    lines: mpsc::UnboundedSender<String>,
    waiting: Waiting,
    calls: AtomicU64,
}

/// The answer to a call, and when the call began and ended.
#[derive(Debug, Clone)]
pub struct Reply {
    pub called: Moment,
    pub returned: Moment,
    pub answer: Answer,
}

impl DirectedAgent {
    /// Starts `program`, the `lockbench` binary, with `clock` as its wall clock.
    pub fn spawn(program: &Path, log: &Path, clock: Option<&WallClock>) -> Result<Self> {
        let log = File::create(log).context("could not create the log of an agent")?;
        let (child, mut input, output) = launch(program, log, clock, None)?;

        let (lines, mut unsent) = mpsc::unbounded_channel();
        lines.send(GREETING.to_owned())?;

        let waiting = Arc::new(Mutex::new(Some(HashMap::new())));
        let mut pipes = JoinSet::new();
        pipes.spawn(read(output, Arc::clone(&waiting)));
        pipes.spawn(async move {
            while let Some(line) = unsent.recv().await
                && input.write_all((line + "\n").as_bytes()).await.is_ok()
            {}
        });
        Ok(Self { _child: child, _pipes: pipes, lines, waiting, calls: AtomicU64::new(0) })
    }

    /// Sends `call` to `instance`, and waits at most `limit` for its answer. Fails only if the
    /// agent has exited. The call continues if the future is dropped.
    pub async fn call(&self, instance: u32, call: Call, limit: Duration) -> Result<Reply> {
        let number = self.calls.fetch_add(1, Ordering::Relaxed);
        let (sender, answered) = oneshot::channel();
        let gone = "an agent has exited; see its log in the run directory";
        let lock = || self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        lock().as_mut().context(gone)?.insert(number, sender);

        let sent = Moment::now();
        self.lines
            .send(serde_json::to_string(&Order { number, instance, call })?)
            .ok()
            .context(gone)?;

        let Ok(report) = timeout(limit, answered).await else {
            return Ok(Reply { called: sent, returned: Moment::now(), answer: Answer::Silent });
        };
        let Report { called, returned, answer, .. } = report.context(gone)?;
        Ok(Reply { called: Moment(called), returned: Moment(returned), answer })
    }
}

async fn read(output: ChildStdout, waiting: Waiting) {
    let lock = || waiting.lock().unwrap_or_else(PoisonError::into_inner);
    let mut lines = BufReader::new(output).lines();
    while let Ok(Some(line)) = lines.next_line().await
        && let Ok(report) = serde_json::from_str::<Report>(&line)
    {
        if let Some(caller) = lock().as_mut().and_then(|it| it.remove(&report.number)) {
            // The caller may have stopped waiting.
            let _ = caller.send(report);
        }
    }
    *lock() = None;
}
