//! The agent processes of one trial: started, kept in step, stopped, and asked how it went.

mod cues;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use clock_shim::Shim;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use rand::Rng;
use rand::seq::IteratorRandom;
use strategies::clock::Moment;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::ChildStdout;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::JoinSet;
use tokio::time::timeout;
use workloads::session::trap::Snap;

use crate::agent::process::{AgentEnd, AgentProcess};
use crate::agent::protocol::{Assignment, Briefing, Order, Progress, Report};
use crate::agent::relay::Relay;
use crate::os::process::Process;
use crate::os::wall_clock::WallClock;
use crate::supervisor::in_words;

/// The agents of one trial. Dropping them kills those that still run.
#[derive(Debug)]
pub struct Agents {
    all: Vec<AgentProcess>,
    news: UnboundedReceiver<News>,
    _readers: JoinSet<()>,
    race: Race,
    relay: Option<Relay>,
    /// The rounds of other processes that were passed on.
    relayed: [u64; 2],
}

/// The state of the race for the current injection. The planner allows one fault with a point per cell.
#[derive(Debug, Default)]
struct Race {
    /// The number of the injection, from 1.
    turn: u64,
    /// The file that the first client to reach the point renames, while the race is on.
    token: Option<PathBuf>,
    won: bool,
}

/// Something that an agent said or did.
#[derive(Debug)]
pub struct News {
    agent: usize,
    what: What,
}

#[derive(Debug)]
enum What {
    Said(Report),
    Nonsense(String),
    HungUp,
}

impl Agents {
    /// Starts one process per assignment: `program` is the binary `lockbench`; logs go to `directory`. With `shim` each has a
    /// wall clock of its own.
    pub async fn spawn(
        program: &Path,
        assignments: &[Assignment],
        directory: &Path,
        shim: Option<&Shim>,
    ) -> Result<Self> {
        Self::spawn_in(program, assignments, directory, shim, (&[], false)).await
    }

    /// The same, with each agent in the process group of its driver, and with a `contender` if there are faults.
    pub(crate) async fn spawn_in(
        program: &Path,
        assignments: &[Assignment],
        directory: &Path,
        shim: Option<&Shim>,
        (groups, contender): (&[i32], bool),
    ) -> Result<Self> {
        let (sender, news) = unbounded_channel();
        let mut readers = JoinSet::new();
        let mut all = Vec::with_capacity(assignments.len());
        for (number, assignment) in assignments.iter().enumerate() {
            let log = File::create(directory.join(format!("agent-{}.log", assignment.agent)))
                .context("could not create the log of an agent")?;
            let clock = shim.map(|shim| WallClock::new(shim, &format!("agent-{number}")));
            let clock = clock.transpose().context("an agent has no adjustable clock")?;
            let (mut agent, output) = AgentProcess::spawn(
                program,
                assignment,
                (log, clock),
                groups.get(number).copied(),
            )?;
            readers.spawn(read(number, output, sender.clone()));
            // An agent that is gone already is noticed at the barrier.
            let _ = agent.tell(&Briefing { assignment: assignment.clone(), contender }).await;
            all.push(agent);
        }
        Ok(Self::of(all, news, readers))
    }

    fn of(all: Vec<AgentProcess>, news: UnboundedReceiver<News>, readers: JoinSet<()>) -> Self {
        let race = Race::default();
        Self { all, news, _readers: readers, race, relay: None, relayed: [0; 2] }
    }

    /// No agents, for a controller whose load runs on other hosts. Waiting for news lasts until the deadline.
    pub(crate) fn none() -> Self {
        let ((sender, news), mut readers) = (unbounded_channel(), JoinSet::new());
        readers.spawn(async move { sender.closed().await });
        Self::of(Vec::new(), news, readers)
    }

    /// What the trial calls the agent that has this `number` on its host.
    pub(crate) fn id(&self, number: usize) -> u32 {
        self.all[number].assignment.agent
    }

    /// Process ids of those that run.
    pub fn pids(&self) -> Vec<u32> {
        self.all.iter().filter_map(|agent| agent.child.id()).collect()
    }

    pub(crate) fn processes(&self) -> impl Iterator<Item = Process> {
        self.all.iter().filter_map(AgentProcess::process)
    }

    /// Waits until all are ready; the error says in words who is not.
    pub async fn ready(&mut self, within: Duration) -> Result<()> {
        let give_up = Moment::now() + within;
        while let Some(late) = self.all.iter().position(|agent| !agent.ready) {
            if let Some(agent) = self.all.iter().find(|agent| agent.is_lost()) {
                let number = agent.assignment.agent;
                return Err(anyhow!("agent {number} is not ready: {}", agent.lost_in_words()));
            }
            let Some(news) = self.news_until(give_up).await else {
                return Err(anyhow!(
                    "agent {} is not ready after {} s",
                    self.id(late),
                    within.as_secs()
                ));
            };
            self.note(news).await;
        }
        Ok(())
    }

    /// Tells all to begin at `at`.
    pub async fn start(&mut self, at: Moment) {
        self.tell_all(Order::Start(at.0)).await;
    }

    /// Tells all to come to an end.
    pub async fn stop(&mut self) {
        self.tell_all(Order::Stop).await;
    }

    async fn tell_all(&mut self, order: Order) {
        for agent in &mut self.all {
            // One that is gone cannot be told, and is reported as lost.
            let _ = agent.tell(&order).await;
        }
    }

    /// The next thing that an agent says, or `None` at `deadline` or when there is a round to relay. Nothing is lost when this is cancelled.
    pub async fn news_until(&mut self, deadline: Moment) -> Option<News> {
        // All readers are gone only when all agents have hung up.
        let news = timeout(deadline.since(Moment::now()), self.news.recv());
        let Some(relay) = &self.relay else { return news.await.ok().flatten() };
        tokio::select! {
            news = news => news.ok().flatten(),
            () = relay.more_than(self.relayed) => None,
        }
    }

    /// Takes note of what an agent said.
    pub async fn note(&mut self, news: News) {
        let agent = &mut self.all[news.agent];
        match news.what {
            What::Said(Report::Ready) => agent.ready = true,
            What::Said(Report::Progress(progress)) => agent.progress = progress,
            What::Said(Report::Time(ahead)) => agent.times.push(ahead),
            What::Said(Report::Done(done)) => agent.done = Some(done),
            What::Said(Report::Failed(reason)) => agent.failed = Some(reason),
            What::Nonsense(line) => agent.failed = Some(format!("unexpected output `{line}`")),
            What::HungUp => agent.wait().await,
        }
    }

    /// How many there are, those that have ended included.
    pub const fn count(&self) -> usize {
        self.all.len()
    }

    /// The number and process of each one that lives and is not to be killed.
    pub(crate) fn living(&self) -> impl Iterator<Item = (usize, Process)> {
        let living = self.all.iter().enumerate().filter(|(_, agent)| !agent.doomed);
        living.filter_map(|(number, agent)| Some((number, agent.process()?)))
    }

    /// One of those that live and are not to be killed, by chance: its number and its process.
    ///
    /// # Errors
    ///
    /// When none is left.
    pub fn one_of_them(&self, random: &mut impl Rng) -> Result<(usize, Process)> {
        self.living().choose(random).context("no agent is left")
    }

    /// First and last worker of each instance of agent `number`, and its contender.
    pub fn workers(&self, number: usize) -> Vec<(u32, u32)> {
        self.all[number].workers.clone()
    }

    /// Sets a trap for the callers of agent `number` at `point`.
    ///
    /// # Errors
    ///
    /// When it cannot be told.
    pub async fn set_trap(&mut self, number: usize, point: &str, snap: Snap) -> Result<()> {
        let order = Order::SetTrap { point: point.to_owned(), snap };
        self.all[number].tell(&order).await
    }

    /// Takes the trap away again.
    pub async fn remove_trap(&mut self, number: usize) {
        // One that is gone has no trap.
        let _ = self.all[number].tell(&Order::RemoveTrap).await;
    }

    /// The wall clock of agent `number`.
    ///
    /// # Errors
    ///
    /// When it has the host's.
    pub fn clock(&mut self, number: usize) -> Result<&mut WallClock> {
        self.all[number].clock.as_mut().context("the agent uses the host clock")
    }

    /// Asks agent `number` for its time; the answers come in with its news.
    ///
    /// # Errors
    ///
    /// When it cannot be told.
    pub async fn ask_for_time(&mut self, number: usize) -> Result<()> {
        self.all[number].tell(&Order::TellTime).await
    }

    /// What the wall clock of agent `number` was ahead of `CLOCK_MONOTONIC`, nanoseconds, each time it was asked.
    pub fn times(&self, number: usize) -> &[i64] {
        &self.all[number].times
    }

    /// Agent `number` is to be killed: its death will not be a loss.
    pub fn doom(&mut self, number: usize) {
        self.all[number].doomed = true;
    }

    /// It is not to be killed after all.
    pub fn pardon(&mut self, number: usize) {
        self.all[number].doomed = false;
    }

    /// Kills agent `number`; [`Agents::obituary`] tells when it is gone.
    ///
    /// # Errors
    ///
    /// When it is gone already.
    pub fn kill(&mut self, number: usize) -> Result<()> {
        Ok(self.all[number].child.start_kill()?)
    }

    /// How agent `number` ended, in words; `None` while it lives.
    ///
    /// # Errors
    ///
    /// When the system does not tell.
    pub fn obituary(&mut self, number: usize) -> Result<Option<String>> {
        let agent = &mut self.all[number];
        let status = agent.child.try_wait()?;
        // The driver dies second, so that no worker outlives it.
        if let Some(group) = agent.group.take_if(|_| status.is_some()) {
            killpg(Pid::from_raw(group), Signal::SIGKILL)?;
        }
        Ok(status.map(in_words))
    }

    /// Whether all have ended.
    pub fn ended(&self) -> bool {
        self.all.iter().all(|agent| agent.ended.is_some())
    }

    /// Sums over all agents so far.
    pub fn progress(&self) -> Progress {
        self.all.iter().fold(Progress::default(), |sum, agent| Progress {
            granted: sum.granted + agent.progress.granted,
            finished: sum.finished + agent.progress.finished,
            cpu_us: sum.cpu_us + agent.progress.cpu_us,
            session_timeout: sum.session_timeout.max(agent.progress.session_timeout),
        })
    }

    /// Kills those that still run and tells how each ended.
    pub async fn finish(mut self) -> Vec<AgentEnd> {
        for agent in &mut self.all {
            if agent.ended.is_none() {
                agent.kill().await;
            }
        }
        // What they said before they ended may still be on its way.
        while let Ok(Some(news)) = timeout(Duration::from_millis(200), self.news.recv()).await {
            self.note(news).await;
        }
        self.all.into_iter().map(AgentProcess::end).collect()
    }
}

async fn read(agent: usize, output: ChildStdout, news: UnboundedSender<News>) {
    let mut lines = BufReader::new(output).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        let what = serde_json::from_str(&line)
            .map_or_else(|_| What::Nonsense(line.chars().take(80).collect()), What::Said);
        // Nobody listens any more only when the trial is over.
        let _ = news.send(News { agent, what });
    }
    let _ = news.send(News { agent, what: What::HungUp });
}
