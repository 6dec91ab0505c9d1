//! One history file while it is read, and whether the files agree with what their agents reported.

use crate::analysis::open_operation::OpenOperation;
use crate::analysis::silence;
use crate::history::event::{Event, Nanos};
use crate::history::injection::Injection;
use crate::history::reader::HistoryReader;
use crate::history::trial::AgentFacts;

/// The operations that are open in a file, at most one per worker.
#[derive(Default)]
pub(super) struct Workers {
    /// By worker, its place in `open` plus one; 0 if it has none.
    place: Vec<u32>,
    pub(super) open: Vec<OpenOperation>,
}

impl Workers {
    pub(super) fn numbers(&self) -> Vec<u32> {
        self.open.iter().map(|open| open.op().worker()).collect()
    }

    /// Where the operation of `worker` is; a new worker begins with `op`.
    #[inline]
    pub(super) fn of(&mut self, event: &Event) -> &mut OpenOperation {
        let worker = event.op.worker() as usize;
        if worker >= self.place.len() {
            self.place.resize(worker + 1, 0);
        }
        if self.place[worker] == 0 {
            self.open.push(OpenOperation::new(event));
            self.place[worker] = u32::try_from(self.open.len()).expect("workers have 24 bits");
        }
        &mut self.open[self.place[worker] as usize - 1]
    }
}

/// A file that is being read.
pub(super) struct Part<'a> {
    pub(super) agent: u32,
    pub(super) name: &'a str,
    pub(super) reader: HistoryReader,
    pub(super) workers: Workers,
    /// Time of the last event that was read.
    pub(super) at: Nanos,
    /// Operations that were finished.
    pub(super) finished: u64,
    pub(super) ended: bool,
}

impl<'a> Part<'a> {
    pub(super) fn new(agent: u32, name: &'a str, reader: HistoryReader) -> Self {
        let workers = Workers::default();
        Self { agent, name, reader, workers, at: 0, finished: 0, ended: false }
    }
}

/// Holds what the agents say to have finished against what was read.
pub(super) fn confirm(troubles: &mut Vec<String>, agents: &[AgentFacts], parts: &[Part<'_>]) {
    for agent in agents {
        let read = parts.iter().filter(|part| part.agent == agent.agent);
        let read: u64 = read.map(|part| part.finished).sum();
        match agent.finished {
            Some(said) if said != read => troubles.push(format!(
                "agent {} reported {said} finished operations, but its histories contain {read}",
                agent.agent
            )),
            _ => {}
        }
    }
}

/// Holds obituaries against what was read: whoever was killed comes to no end of its own, and tells nothing more.
pub(super) fn mourn(
    injections: &[Injection],
    troubles: &mut Vec<String>,
    agents: &[AgentFacts],
    parts: &[Part<'_>],
) {
    for agent in agents.iter().filter(|agent| agent.obituary.is_some()) {
        let own = || parts.iter().filter(|part| part.agent == agent.agent);
        let ended = own().count() > 0 && own().all(|part| part.reader.truncated().is_none());
        let went_on =
            |part: &Part<'_>| silence::outlived(injections, &part.workers.numbers(), part.at);
        if ended || own().any(went_on) {
            troubles.push(format!(
                "agent {} was reported as killed, but its history has later events",
                agent.agent
            ));
        }
    }
}
