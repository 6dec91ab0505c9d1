//! Starts, synchronises and stops the agent processes of one trial, and collects their results.

mod cues;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use clock_shim::Shim;
use history::arrivals::visits::Visits;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use rand::Rng;
use rand::seq::IteratorRandom;
use servers::supervisor::in_words;
use strategies::clock::Moment;
use system::process::Process;
use system::wall_clock::WallClock;
use text::message::text;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::ChildStdout;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tracing::{debug, info};
use workloads::session::trap::Snap;

use crate::agent::arrivals_file::ArrivalsFile;
use crate::agent::process::{AgentEnd, AgentProcess};
use crate::agent::protocol::{Assignment, FirstLine, Order, Progress, Report};
use crate::agent::relay::Relay;

/// The agents of one trial. Dropping them kills those that still run.
#[derive(Debug)]
pub struct Agents {
    all: Vec<AgentProcess>,
    news: UnboundedReceiver<News>,
    _readers: JoinSet<()>,
    race: Race,
    relay: Option<Relay>,
    /// How many requests for a contender round have been forwarded from other hosts or the
    /// controller, indexed by `Keys`. In a round, each agent's extra client (its contender) tries
    /// to acquire the locks in use.
    forwarded_rounds: [u64; 2],
}

/// What agents are started with, besides their assignments.
#[derive(Clone, Copy, Default)]
pub struct Extras<'a> {
    /// The process group that each agent joins: that of its driver or its application.
    pub groups: &'a [i32],
    /// Whether each agent has an extra client that tries to acquire held locks during faults.
    pub contender: bool,
    /// Whether they generate load only in slices.
    pub sliced: bool,
    /// The arrivals of a replay or a crowd.
    pub visits: Option<&'a Arc<Visits>>,
}

/// Tracks which client first reaches an injection point: a named step of an operation at which a
/// fault is triggered. One `Race` is enough, because the planner allows only one such fault per
/// trial.
#[derive(Debug, Default)]
struct Race {
    /// The number of the injection, from 1.
    turn: u64,
    /// The first client to reach the injection point claims it by renaming this file. `None` while
    /// no injection is waiting for a client.
    token: Option<PathBuf>,
    won: bool,
}

/// An event from an agent: a report, invalid output, or the end of its output.
#[derive(Debug)]
pub struct News {
    agent: usize,
    message: Output,
}

#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "nearly every output is a report")]
enum Output {
    Parsed(Report),
    Invalid(String),
    Closed,
}

impl Agents {
    /// Starts one agent per assignment. `program` is the `lockbench` binary, and logs go to
    /// `directory`. With `shim`, each agent has an adjustable wall clock.
    pub async fn spawn(
        program: &Path,
        assignments: &[Assignment],
        directory: &Path,
        shim: Option<&Shim>,
        Extras { groups, contender, sliced, visits }: Extras<'_>,
    ) -> Result<Self> {
        let (sender, news) = unbounded_channel();
        let mut readers = JoinSet::new();
        let list = visits.map(|visits| ArrivalsFile::write(visits, directory)).transpose()?;
        let mut all = Vec::with_capacity(assignments.len());
        for (number, assignment) in assignments.iter().enumerate() {
            let log = File::create(directory.join(format!("agent-{}.log", assignment.agent)))
                .context("could not create the log of an agent")?;
            let clock = shim.map(|shim| WallClock::new(shim, &format!("agent-{number}")));
            let clock = clock.transpose().context("an agent has no adjustable clock")?;

            let (mut agent, output) =
                AgentProcess::spawn(program, assignment, log, clock, groups.get(number).copied())?;
            debug!(agent = assignment.agent, pid = agent.child.id(), "agent started");
            readers.spawn(read(number, output, sender.clone()));

            // An agent that has already exited is detected at the start barrier.
            let assignment = assignment.clone();
            let arrivals = list.as_ref().map(|list| list.path().to_owned());
            let first = FirstLine { assignment, contender, sliced, responses: true, arrivals };
            let _ = agent.tell(&first).await;
            agent.arrivals.clone_from(&list);
            all.push(agent);
        }
        Ok(Self::of(all, news, readers))
    }

    fn of(all: Vec<AgentProcess>, news: UnboundedReceiver<News>, readers: JoinSet<()>) -> Self {
        let race = Race::default();
        Self { all, news, _readers: readers, race, relay: None, forwarded_rounds: [0; 2] }
    }

    /// An empty pool, for a controller whose load runs on other hosts. [`Agents::news_until`] then
    /// waits until its deadline.
    pub fn none() -> Self {
        let (sender, news) = unbounded_channel();
        let mut readers = JoinSet::new();
        readers.spawn(async move { sender.closed().await });
        Self::of(Vec::new(), news, readers)
    }

    /// The trial-wide id of the agent with the local index `number`.
    pub fn id(&self, number: usize) -> u32 {
        self.all[number].assignment.agent
    }

    /// The process ids of the running agents.
    pub fn pids(&self) -> Vec<u32> {
        self.all.iter().filter_map(|agent| agent.child.id()).collect()
    }

    pub fn processes(&self) -> impl Iterator<Item = Process> {
        self.all.iter().filter_map(AgentProcess::process)
    }

    /// Waits until all agents are ready. The error names the one that is not.
    pub async fn ready(&mut self, within: Duration) -> Result<()> {
        let give_up = Moment::now() + within;
        while let Some(late) = self.all.iter().position(|agent| !agent.ready) {
            if let Some(agent) = self.all.iter().find(|agent| agent.is_lost()) {
                let number = agent.assignment.agent;
                return Err(anyhow!(text!(
                    "agent-not-ready",
                    count = number,
                    why = agent.loss_reason()
                )));
            }

            let Some(news) = self.news_until(give_up).await else {
                return Err(anyhow!(text!(
                    "agent-not-ready-in-time",
                    count = self.id(late),
                    count_seconds = within.as_secs()
                )));
            };
            self.note(news).await;
        }
        Ok(())
    }

    /// Tells all agents to start at `at`.
    pub async fn start(&mut self, at: Moment) {
        self.broadcast(Order::Start(at.0)).await;
    }

    /// Tells all agents to stop.
    pub async fn stop(&mut self) {
        self.broadcast(Order::Stop).await;
    }

    async fn broadcast(&mut self, order: Order) {
        for agent in &mut self.all {
            // An agent that has exited is reported as lost elsewhere.
            let _ = agent.tell(&order).await;
        }
    }

    /// Waits for the next event from an agent. Returns `None` at `deadline`, or as soon as another
    /// host or the controller requests a round of acquire attempts, which the caller must forward.
    /// Cancel-safe.
    pub async fn news_until(&mut self, deadline: Moment) -> Option<News> {
        // The channel closes only when every agent has closed its output.
        let news = timeout(deadline.since(Moment::now()), self.news.recv());
        let Some(relay) = &self.relay else { return news.await.ok().flatten() };
        tokio::select! {
            news = news => news.ok().flatten(),
            () = relay.wait_for_new_rounds(self.forwarded_rounds) => None,
        }
    }

    /// Updates the state of the agent that sent `news`.
    pub async fn note(&mut self, news: News) {
        let agent = &mut self.all[news.agent];
        let id = agent.assignment.agent;
        match news.message {
            Output::Parsed(Report::Ready) => {
                debug!(agent = id, "agent ready");
                agent.ready = true;
            }
            Output::Parsed(Report::Progress(progress)) => agent.progress = progress,
            Output::Parsed(Report::Time(ahead)) => agent.times.push(ahead),
            Output::Parsed(Report::Done(done)) => agent.done = Some(done),
            Output::Parsed(Report::Failed(reason)) => {
                info!(agent = id, "agent failed: {reason}");
                agent.failed = Some(reason);
            }
            Output::Parsed(Report::Served(served)) => agent.served = served,
            Output::Parsed(Report::Answered) => agent.has_answered = true,
            Output::Parsed(Report::Completed(step)) => agent.completed = step,
            Output::Parsed(Report::Responses(responses)) => agent.responses = responses,
            Output::Invalid(line) => agent.failed = Some(text!("agent-unexpected-output", line)),
            Output::Closed => {
                agent.responses.waiting_us.clear();
                agent.wait().await;
                debug!(agent = id, "agent {}", agent.ended.as_deref().unwrap_or("ended"));
            }
        }
    }

    /// The number of agents, including those that have exited.
    pub const fn count(&self) -> usize {
        self.all.len()
    }

    /// The number and process of each running agent that is not scheduled to be killed.
    pub(crate) fn living(&self) -> impl Iterator<Item = (usize, Process)> {
        let living = self.all.iter().enumerate().filter(|(_, agent)| !agent.kill_scheduled);
        living.filter_map(|(number, agent)| Some((number, agent.process()?)))
    }

    /// Picks a random running agent that is not scheduled to be killed, and returns its number and
    /// process. Fails if there is none.
    pub fn one_of_them(&self, random: &mut impl Rng) -> Result<(usize, Process)> {
        self.living().choose(random).with_context(|| text!("fault-no-agent-left"))
    }

    /// The inclusive ranges of worker numbers in agent `number`: one per instance, and one for its
    /// contender (the extra client that runs during faults).
    pub fn workers(&self, number: usize) -> Vec<(u32, u32)> {
        self.all[number].workers.clone()
    }

    /// Sets a breakpoint at `point` for the clients of agent `number`.
    pub async fn set_trap(&mut self, number: usize, point: &str, snap: Snap) -> Result<()> {
        let order = Order::SetTrap { point: point.to_owned(), snap };
        self.all[number].tell(&order).await
    }

    /// Removes the breakpoint from agent `number`.
    pub async fn remove_trap(&mut self, number: usize) {
        // The agent may have exited.
        let _ = self.all[number].tell(&Order::RemoveTrap).await;
    }

    /// The adjustable wall clock of agent `number`. Fails if the agent uses the host clock.
    pub fn clock(&mut self, number: usize) -> Result<&mut WallClock> {
        self.all[number].clock.as_mut().context("the agent uses the host clock")
    }

    /// Asks agent `number` for its wall clock offset. The reply appears in [`Agents::times`].
    pub async fn ask_for_time(&mut self, number: usize) -> Result<()> {
        self.all[number].tell(&Order::TellTime).await
    }

    /// The offsets of the wall clock from `CLOCK_MONOTONIC` that agent `number` has reported, in
    /// nanoseconds.
    pub fn times(&self, number: usize) -> &[i64] {
        &self.all[number].times
    }

    /// Marks agent `number` as scheduled to be killed, so that its exit is not reported as a loss.
    pub fn doom(&mut self, number: usize) {
        self.all[number].kill_scheduled = true;
    }

    /// Undoes [`Agents::doom`].
    pub fn pardon(&mut self, number: usize) {
        self.all[number].kill_scheduled = false;
    }

    /// Kills agent `number` without waiting; poll [`Agents::obituary`] for its exit. Fails if it
    /// has already exited.
    pub fn kill(&mut self, number: usize) -> Result<()> {
        Ok(self.all[number].child.start_kill()?)
    }

    /// Describes how agent `number` exited; `None` while it is running.
    pub fn obituary(&mut self, number: usize) -> Result<Option<String>> {
        Ok(self.exit_status(number)?.map(in_words))
    }

    /// The exit status of agent `number`; `None` while it is running.
    pub fn exit_status(&mut self, number: usize) -> Result<Option<ExitStatus>> {
        let agent = &mut self.all[number];
        let status = agent.child.try_wait()?;
        // Kill the driver only after the agent has exited, so that no worker is left running
        // without its driver.
        if let Some(group) = agent.group.take_if(|_| status.is_some()) {
            killpg(Pid::from_raw(group), Signal::SIGKILL)?;
        }
        Ok(status)
    }

    /// Whether all agents have exited.
    pub fn ended(&self) -> bool {
        self.all.iter().all(|agent| agent.ended.is_some())
    }

    /// The totals over all agents so far.
    pub fn progress(&self) -> Progress {
        self.all.iter().fold(Progress::default(), |sum, agent| Progress {
            granted: sum.granted + agent.progress.granted,
            finished: sum.finished + agent.progress.finished,
            cpu_us: sum.cpu_us + agent.progress.cpu_us,
            session_timeout: sum.session_timeout.max(agent.progress.session_timeout),
        })
    }

    /// Kills the agents that are still running, and returns the result of each agent.
    pub async fn finish(mut self) -> Vec<AgentEnd> {
        for agent in &mut self.all {
            if agent.ended.is_none() {
                info!(agent = agent.assignment.agent, "killing an agent that is still running");
                agent.kill().await;
            }
        }

        // Their last reports may still be in the pipes.
        while let Ok(Some(news)) = timeout(Duration::from_millis(200), self.news.recv()).await {
            self.note(news).await;
        }
        self.all.into_iter().map(AgentProcess::end).collect()
    }
}

async fn read(agent: usize, output: ChildStdout, news: UnboundedSender<News>) {
    let mut lines = BufReader::new(output).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        let message = serde_json::from_str(&line)
            .map_or_else(|_| Output::Invalid(line.chars().take(80).collect()), Output::Parsed);
        // The receiver is dropped only when the trial is over.
        let _ = news.send(News { agent, message });
    }
    let _ = news.send(News { agent, message: Output::Closed });
}
