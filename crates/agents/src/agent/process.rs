//! One agent process: starting it, sending commands, and collecting its result.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use generator::schedule::due_within;
use history::instruments::responses::Responses;
use history::trial::AgentFacts;
use nix::sys::signal::Signal;
use server_setup::tether::tie;
use servers::supervisor::in_words;
use system::process::Process;
use system::wall_clock::WallClock;
use text::message::text;
use tokio::io::AsyncWriteExt;
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::time::timeout;

use crate::agent::arrivals_file::ArrivalsFile;
use crate::agent::protocol::{Assignment, Done, Progress};

/// How long a process may take to exit after closing its output, or after SIGKILL.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// One agent process, with its assignment and everything that it has reported.
#[derive(Debug)]
pub(crate) struct AgentProcess {
    pub(crate) assignment: Assignment,
    /// The arrivals of all agents, if the load is a replay or a crowd.
    pub(crate) arrivals: Option<Arc<ArrivalsFile>>,
    /// The history files that it is expected to write.
    pub(crate) histories: Vec<String>,
    /// The inclusive ranges of its worker numbers: one per instance, and one for its contender (the
    /// extra client that runs during faults).
    pub(crate) workers: Vec<(u32, u32)>,
    /// Whether a fault is scheduled to kill it.
    pub(crate) kill_scheduled: bool,
    pub(crate) child: Child,
    /// The process group of its driver (the process of a client library), which the agent has
    /// joined.
    pub(crate) group: Option<i32>,
    pub(crate) input: ChildStdin,
    pub(crate) ready: bool,
    pub(crate) progress: Progress,
    /// Its outcomes and response times so far.
    pub(crate) responses: Responses,
    /// The operations that it has served since it was told to count them.
    pub(crate) served: u64,
    /// Whether all its listed arrivals have their final answer.
    pub(crate) has_answered: bool,
    /// The last step of sliced load that it has completed.
    pub(crate) completed: u64,
    /// Its wall clock, if a fault may set it.
    pub(crate) clock: Option<WallClock>,
    /// The offsets of its wall clock from `CLOCK_MONOTONIC` that it has reported.
    pub(crate) times: Vec<i64>,
    pub(crate) done: Option<Done>,
    pub(crate) failed: Option<String>,
    /// A description of its exit, once it has exited.
    pub(crate) ended: Option<String>,
}

/// The result of one agent.
#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct AgentEnd {
    /// What the checkers need to know about it.
    pub facts: AgentFacts,
    /// The number of operations scheduled for it, including those after an early exit; `None` for
    /// closed-loop load.
    pub scheduled: Option<u64>,
    /// Why it stopped recording, if it did.
    pub recording_stopped: Option<String>,
}

/// Starts `lockbench agent` in the process group `group`, or in one of its own.
pub(super) fn launch(
    program: &Path,
    log: File,
    clock: Option<&WallClock>,
    group: Option<i32>,
) -> Result<(Child, ChildStdin, ChildStdout)> {
    let mut command = Command::new(program);
    command.arg("agent").process_group(group.unwrap_or(0)).kill_on_drop(true);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(log);
    command.envs(clock.into_iter().flat_map(WallClock::environment));
    tie(command.as_std_mut(), Signal::SIGKILL);

    let mut child = command.spawn().context("could not start an agent")?;
    let input = child.stdin.take().context("an agent has no standard input")?;
    let output = child.stdout.take().context("an agent has no standard output")?;
    Ok((child, input, output))
}

impl AgentProcess {
    pub(crate) fn spawn(
        program: &Path,
        assignment: &Assignment,
        log: File,
        clock: Option<WallClock>,
        group: Option<i32>,
    ) -> Result<(Self, ChildStdout)> {
        let (child, input, output) = launch(program, log, clock.as_ref(), group)?;
        let agent = Self {
            assignment: assignment.clone(),
            arrivals: None,
            histories: assignment.histories().collect(),
            workers: assignment.clients().collect(),
            kill_scheduled: false,
            group,
            child,
            input,
            ready: false,
            progress: Progress::default(),
            responses: Responses::default(),
            served: 0,
            has_answered: false,
            completed: 0,
            clock,
            times: Vec::new(),
            done: None,
            failed: None,
            ended: None,
        };
        Ok((agent, output))
    }

    pub(crate) async fn tell<T: serde::Serialize>(&mut self, line: &T) -> Result<()> {
        let mut line = serde_json::to_vec(line)?;
        line.push(b'\n');
        // A paused agent does not read its input. The pipe buffers ordinary commands, but a huge
        // assignment could block this write forever, so it has a timeout.
        timeout(EXIT_TIMEOUT, self.input.write_all(&line)).await??;
        Ok(())
    }

    /// Waits for an agent that has closed its output to exit, and kills it on timeout.
    pub(crate) async fn wait(&mut self) {
        match timeout(EXIT_TIMEOUT, self.child.wait()).await {
            Ok(Ok(status)) => self.ended = Some(in_words(status)),
            Ok(Err(error)) => self.ended = Some(text!("agent-cannot-be-awaited", error)),
            Err(_) => self.kill().await,
        }
    }

    pub(crate) async fn kill(&mut self) {
        // Fails only if it has already exited, which the wait below detects.
        let _ = self.child.start_kill();
        let words = match timeout(EXIT_TIMEOUT, self.child.wait()).await {
            Ok(Ok(_)) if self.done.is_some() => text!("agent-killed-after-report"),
            Ok(Ok(_)) => text!("agent-killed-late"),
            Ok(Err(error)) => text!("agent-cannot-be-awaited", error),
            Err(_) => text!("agent-survived-kill"),
        };
        self.ended = Some(words);
    }

    pub(crate) fn process(&self) -> Option<Process> {
        Some(Process::now(self.child.id()?)?.with_group(self.group))
    }

    pub(crate) const fn is_lost(&self) -> bool {
        if self.kill_scheduled {
            return false;
        }
        self.failed.is_some() || (self.ended.is_some() && self.done.is_none())
    }

    pub(crate) fn loss_reason(&self) -> String {
        match (&self.failed, &self.ended) {
            (Some(reason), _) => reason.clone(),
            (None, Some(ended)) => ended.clone(),
            (None, None) => text!("agent-no-response"),
        }
    }

    pub(crate) fn end(self) -> AgentEnd {
        let lost = self.is_lost().then(|| self.loss_reason());
        let obituary = if self.kill_scheduled { self.ended.clone() } else { None };
        let alive = lost.is_none() && obituary.is_none();
        let done = self.done.unwrap_or_default();

        let visits = self.arrivals.as_ref().map(|list| &*list.visits);
        let due_in_window = || due_within(&self.assignment, visits, self.assignment.measure_ns);
        AgentEnd {
            facts: AgentFacts {
                agent: self.assignment.agent,
                histories: if alive { done.histories } else { self.histories },
                lost,
                obituary,
                cpu_us: alive.then_some(done.cpu_us),
                cpu_per_second_us: done.cpu_per_second_us,
                finished: alive.then(|| done.outcomes.values().sum()),
                errors: if alive { done.errors } else { BTreeMap::new() },
                request_errors: done.request_errors,
                requests: done.requests,
                scripts_reloaded: done.scripts_reloaded,
                wake_ups: alive.then_some(done.wake_ups),
                session_timeout: self.progress.session_timeout,
                stalls: done.stalls,
            },
            scheduled: if alive { done.scheduled } else { due_in_window() },
            recording_stopped: done.recording_stopped,
        }
    }
}
