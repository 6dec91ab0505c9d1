//! The read state of one history file, and checks of the files against the agents' reports.

use history::event::{Event, Nanos};
use history::injection::Injection;
use history::reader::HistoryReader;
use history::trial::AgentFacts;
use text::message::{Message, message};

use crate::analysis::open_operation::OpenOperation;
use crate::analysis::stopped;

/// The operations that are open in a file, at most one per worker.
#[derive(Default)]
pub(super) struct Workers {
    /// For each worker, its index in `open` plus one; 0 if it has none.
    indices: Vec<u32>,
    pub(super) open: Vec<OpenOperation>,
    /// The number of operations that they have finished.
    pub(super) finished: u64,
}

impl Workers {
    /// The numbers of the workers that have recorded an event.
    pub(super) fn numbers(&self) -> Vec<u32> {
        self.open.iter().map(|open| open.op().worker()).collect()
    }

    /// The open operation of the worker that recorded `event`. A new worker gets one that starts
    /// with `event`.
    #[inline]
    pub(super) fn of(&mut self, event: &Event) -> &mut OpenOperation {
        let worker = event.op.worker() as usize;
        if worker >= self.indices.len() {
            self.indices.resize(worker + 1, 0);
        }
        if self.indices[worker] == 0 {
            self.open.push(OpenOperation::new(event));
            self.indices[worker] = u32::try_from(self.open.len()).expect("workers have 24 bits");
        }
        &mut self.open[self.indices[worker] as usize - 1]
    }
}

/// A file that is being read, in two parts that different threads use.
pub(super) struct HistoryFile<'a> {
    pub(super) agent: u32,
    pub(super) name: &'a str,
    pub(super) source: Source,
    pub(super) workers: Workers,
}

/// The events of a file.
pub(super) struct Source {
    pub(super) reader: HistoryReader,
    /// The load host that recorded them.
    pub(super) host: Option<usize>,
    /// Time of the last event that was read.
    pub(super) at: Nanos,
}

impl<'a> HistoryFile<'a> {
    pub(super) fn new(
        agent: u32,
        name: &'a str,
        reader: HistoryReader,
        host: Option<usize>,
    ) -> Self {
        Self { agent, name, source: Source { reader, host, at: 0 }, workers: Workers::default() }
    }
}

/// Compares the number of finished operations that each agent reported with the number in its
/// histories.
pub(super) fn verify_finished_counts(
    problems: &mut Vec<Message>,
    agents: &[AgentFacts],
    files: &[HistoryFile<'_>],
) {
    for agent in agents {
        let read = files.iter().filter(|file| file.agent == agent.agent);
        let read: u64 = read.map(|file| file.workers.finished).sum();
        if let Some(reported) = agent.finished
            && reported != read
        {
            problems.push(message!(
                "history-count-differs",
                count_agent = agent.agent,
                count = reported,
                count_read = read
            ));
        }
    }
}

/// Verifies that each agent reported as killed neither finished its histories nor recorded events
/// after its death.
pub(super) fn verify_kills(
    injections: &[Injection],
    problems: &mut Vec<Message>,
    agents: &[AgentFacts],
    files: &[HistoryFile<'_>],
) {
    for agent in agents.iter().filter(|agent| agent.obituary.is_some()) {
        let agent_files = || files.iter().filter(|file| file.agent == agent.agent);
        let all_complete = agent_files().count() > 0
            && agent_files().all(|file| file.source.reader.truncated().is_none());
        let has_later_events = |file: &HistoryFile<'_>| {
            stopped::recorded_after_death(injections, &file.workers.numbers(), file.source.at)
        };
        if all_complete || agent_files().any(has_later_events) {
            problems.push(message!("history-after-kill", count = agent.agent));
        }
    }
}
