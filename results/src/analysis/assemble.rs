//! Reconstructs the operations of a trial from its histories: the event files that the load
//! processes (agents) recorded.

mod history_file;
mod reading;

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::mpsc::{SyncSender, sync_channel};

use history::HistoryError;
use history::aftermath::Aftermath;
use history::event::{Event, EventKind, OpId, Outcome, StepOutcome, flags};
use history::hold::Hold;
use history::hosts::{ClockMap, RemoteHost};
use history::marks::late_reply::LateReply;
use history::marks::user_mark::UserMark;
use history::operation::Operation;
use history::paging::parallel;
use history::trial::TrialFacts;
pub use history::trial_files::events;
use history::trial_files::{ReferenceClocks, open};
use text::message::{Message, message};

use self::history_file::{HistoryFile, Workers, verify_finished_counts, verify_kills};
use self::reading::{Block, Corrected};
use crate::analysis::arrays::Arrays;
use crate::analysis::checker::{History, Wait};
use crate::analysis::clocks::Clocks;
use crate::analysis::encounters::Encounters;
use crate::analysis::open_operation::OpenOperation;
use crate::analysis::open_operation::spent::Spent;
use crate::analysis::token_grant::TokenGrant;
use crate::analysis::{across, stopped};

/// Reads every history listed in `facts` once and reconstructs the operations.
///
/// `each` is called for every operation when it finishes, when its worker starts another, or when
/// its history ends. Only an operation's first acquisition of each outer lock is used.
///
/// The result is complete only if every file has its end mark, every agent's count of finished
/// operations matches, and `facts` does not mark the trial as partial. An intact file without an
/// end mark is accepted if its agent is confirmed dead, because everything that the agent recorded
/// was read. Kills and pauses are verified against the histories: a killed or paused agent must
/// record nothing.
///
/// # Errors
///
/// Fails if a file is missing (unless its agent was lost or killed), is not a history, or was
/// recorded in another trial or on another clock.
pub fn assemble(
    directory: &Path,
    facts: &TrialFacts,
    aftermath: Aftermath,
    each: &mut dyn FnMut(&Operation),
) -> Result<History, HistoryError> {
    assemble_by_host(directory, facts, aftermath, &mut |closed| each(&closed.operation))
}

/// An operation that has ended.
pub(crate) struct Closed {
    pub(crate) operation: Operation,
    pub(crate) spent: Spent,
    /// Its user, if it is a retry or one is to follow it.
    pub(crate) user: Option<UserMark>,
    /// The index of the family of its first lock, if that is from a capture.
    pub(crate) family: Option<u16>,
    /// The index of its load host; `None` in a local trial.
    pub(crate) host: Option<usize>,
}

/// How many batches a thread may be ahead of the next.
const BATCHES_AHEAD: usize = 4;

/// Like [`assemble`], but with more about each operation. One thread reads the files, one
/// reconstructs the operations, and this one calls `each`.
pub(crate) fn assemble_by_host(
    directory: &Path,
    facts: &TrialFacts,
    aftermath: Aftermath,
    each: &mut dyn FnMut(&Closed),
) -> Result<History, HistoryError> {
    let (sender, batches) = sync_channel::<Vec<Closed>>(BATCHES_AHEAD);
    let assembly = Assembly::new(facts, aftermath);
    let deliver = || {
        for closed in batches.into_iter().flatten() {
            each(&closed);
        }
    };

    let (history, ()) = parallel::join(move || assembly.run(directory, &sender), deliver);
    history
}

/// The state of the thread that turns events into operations, holds and waits.
struct Assembly<'a> {
    facts: &'a TrialFacts,
    /// The operations that have not been passed on yet.
    closed: Vec<Closed>,
    aftermath: Aftermath,
    /// For each key of a flash sale, the index of its first pool (the stock and orders of one sale
    /// round). That pool collects the key's acknowledged stock decrements of all rounds.
    first_pool: HashMap<u32, usize>,
    arrays: Arrays,
    /// Operations that acquired a lock and were cancelled or have an unknown outcome.
    cut_short: Vec<OpId>,
    /// Operations that were cancelled while they waited.
    called_off: Vec<OpId>,
    /// Reasons why the history is incomplete.
    problems: Vec<Message>,
    /// Agents with a file that has no end mark, and the problem to report unless they are confirmed
    /// dead.
    unfinished: Vec<(u32, Message)>,
    /// Agents confirmed dead.
    dead_agents: BTreeSet<u64>,
    encounters: Encounters,
    /// For each load host, the conversion of its times to the controller's clock.
    maps: Vec<ClockMap>,
    /// The load host of the file that is being read.
    current_host: Option<usize>,
    clocks: Clocks,
}

impl<'a> Assembly<'a> {
    fn new(facts: &'a TrialFacts, mut aftermath: Aftermath) -> Self {
        let mut first_pool = HashMap::new();
        for (index, pool) in aftermath.pools.iter_mut().flatten().enumerate() {
            pool.acknowledged.clear();
            first_pool.entry(pool.key).or_insert(index);
        }
        Self {
            facts,
            closed: Vec::new(),
            aftermath,
            first_pool,
            arrays: Arrays::default(),
            cut_short: Vec::new(),
            called_off: Vec::new(),
            problems: facts.partial.iter().cloned().map(Message::from).collect(),
            unfinished: Vec::new(),
            dead_agents: BTreeSet::new(),
            encounters: Encounters::default(),
            maps: facts.host.remote.iter().map(RemoteHost::clock).collect(),
            current_host: None,
            clocks: Clocks::default(),
        }
    }

    /// Reads all files, sends their operations to `out` in batches, and returns the history.
    fn run(
        mut self,
        directory: &Path,
        out: &SyncSender<Vec<Closed>>,
    ) -> Result<History, HistoryError> {
        let facts = self.facts;
        let mut files = self.open_files(directory)?;
        let mut corrected = self.read_files(&mut files, out);

        // Decide this before the cross-checks, whose problems do not mean that data is missing.
        let cut = !self.problems.is_empty() || !self.unfinished.is_empty();
        verify_finished_counts(&mut self.problems, &facts.agents, &files);
        verify_kills(&corrected.injections, &mut self.problems, &facts.agents, &files);

        let reported = files.iter().map(|file| file.source.reader.header().epsilon_ns);
        corrected.host.clock_step_back_ns = reported.fold(facts.host.clock_step_back_ns, Ord::max);
        self.clocks.bound(&facts.host.remote, corrected.span);

        let mut history = History { cut, ..self.into_history(corrected) };
        across::confirm_contention(&mut history);
        Ok(history)
    }

    /// Processes the events of `files` while another thread reads them, and sends every operation
    /// to `out`.
    fn read_files(
        &mut self,
        files: &mut [HistoryFile<'_>],
        out: &SyncSender<Vec<Closed>>,
    ) -> Corrected {
        let facts = self.facts;
        let maps = self.maps.clone();
        let (sources, mut workers): (Vec<_>, Vec<_>) =
            files.iter_mut().map(|file| (&mut file.source, &mut file.workers)).unzip();

        // Sending fails only after a panic of the receiver, which `join` reports.
        let (sender, batches) = sync_channel(BATCHES_AHEAD);
        let read = move || reading::read(sources, facts, &maps, |blocks| drop(sender.send(blocks)));
        let (corrected, ()) = parallel::join(read, || {
            for blocks in batches {
                for block in blocks {
                    self.process_block(workers[block.file], &block);
                }
                drop(out.send(std::mem::take(&mut self.closed)));
            }
        });

        for file in files {
            self.finish_file(file);
        }
        drop(out.send(std::mem::take(&mut self.closed)));
        corrected
    }

    /// Opens the histories of all agents, and notes those that are missing.
    fn open_files(&mut self, directory: &Path) -> Result<Vec<HistoryFile<'a>>, HistoryError> {
        let facts = self.facts;
        let mut reference_clocks = ReferenceClocks::default();
        let mut files = Vec::new();
        for agent in &facts.agents {
            if agent.obituary.is_some() {
                self.dead_agents.insert(agent.agent.into());
            }
            if let Some(lost) = &agent.lost
                && agent.histories.is_empty()
            {
                let what = message!("history-agent-lost", count = agent.agent, why = lost);
                self.problems.push(what);
            }

            let host = facts.host.of_agent(agent.agent);
            if let Some(lost) = host.and_then(|host| facts.host.remote[host].lost.clone()) {
                self.problems.push(lost.into());
                continue;
            }

            for name in &agent.histories {
                match open(directory, name, facts, agent, &mut reference_clocks)? {
                    Some(reader) => files.push(HistoryFile::new(agent.agent, name, reader, host)),
                    None => self.problems.push(message!("history-file-missing", count_file = name)),
                }
            }
        }
        Ok(files)
    }

    fn process_block(&mut self, workers: &mut Workers, block: &Block) {
        self.current_host = block.host;
        let together = |one: &Event, next: &Event| one.op == next.op && !next.kind.is_news();
        for steps in block.events.chunk_by(together) {
            if self.process_events(workers, steps) {
                workers.finished += 1;
            }
        }
    }

    /// Closes the operations still open at the end of a file, and records why the file is
    /// incomplete, if it is.
    fn finish_file(&mut self, file: &mut HistoryFile<'_>) {
        self.current_host = file.source.host;
        for open in &mut file.workers.open {
            self.close(open);
        }

        match file.source.reader.truncated() {
            Some(what) if file.source.reader.unfinished() => {
                self.unfinished.push((file.agent, message!("labelled", name = file.name, what)));
            }
            Some(what) => self.problems.push(message!("labelled", name = file.name, what)),
            None => {}
        }
    }

    /// Processes consecutive events of one operation, which may be preceded by a fault or death
    /// event. Returns whether the operation finished.
    fn process_events(&mut self, workers: &mut Workers, steps: &[Event]) -> bool {
        let Some((first, rest)) = steps.split_first() else { return false };
        if first.kind.is_news() {
            if first.kind == EventKind::Obituary {
                self.dead_agents.insert(first.arg);
            }
            return self.process_events(workers, rest);
        }

        let open = workers.of(first);
        if first.op != open.op() {
            if first.op < open.op() {
                // A late event of an operation that has ended, such as the reply to a renewal.
                return false;
            }
            self.close(open);
            *open = OpenOperation::new(first);
        }
        if open.is_closed() {
            return false;
        }

        for event in steps {
            open.record(event);
            if let Some(reply) = LateReply::of(event) {
                let at =
                    self.current_host.map_or(reply.at, |host| self.maps[host].convert(reply.at));
                self.encounters.late_replies.push(LateReply { at, ..reply });
            }
            if event.kind == EventKind::Finish {
                self.close(open);
                return true;
            }
        }
        false
    }

    /// Queues an operation for delivery and records its holds and waits, unless it is already
    /// closed.
    fn close(&mut self, open: &mut OpenOperation) {
        if open.is_closed() {
            return;
        }
        open.close();

        let spent = open.spent();
        let user = open.user;
        let family = open.family();
        let several = open.several();
        let whole = several.as_ref().unwrap_or(open.own());
        if let Some(host) = self.current_host {
            // For metrics, shift all times by one constant offset instead of correcting for drift.
            // This keeps latencies and the measurement window exactly as the host saw them.
            let map = &self.maps[host];
            let offset = self.facts.host.remote[host].offset_ns;
            let shifted = whole.converted(|at| ClockMap::shift(at, offset));
            let told_of_loss = map.convert(whole.told_of_loss);
            let operation = Operation { told_of_loss, ..shifted };
            self.closed.push(Closed { operation, spent, user, family, host: Some(host) });

            // The checkers compare times of different hosts, so theirs are corrected for drift.
            open.convert(map);
        } else {
            self.closed.push(Closed { operation: *whole, spent, user, family, host: None });
        }

        let outcome = open.own().outcome;
        for part in open.parts() {
            self.record_lock(part, outcome);
        }
    }

    /// Records the hold or wait on one lock of an operation that ended with `outcome`.
    fn record_lock(&mut self, part: &OpenOperation, outcome: Outcome) {
        let operation = part.own();

        // Holds need their last sequence number only to be ordered across hosts.
        let last_sequence = if self.current_host.is_some() { part.last_sequence() } else { None };
        self.clocks.sequenced |= last_sequence.is_some();

        if let Some(mut hold) = part.hold() {
            hold.last_sequence = last_sequence.unwrap_or(0);
            self.record_hold(part, hold, outcome);
        } else if operation.acquire_call != 0 {
            self.record_wait(part, outcome);
        }

        if let Some(sale) = part.unsequenced_sale() {
            self.encounters.note_sale(operation.key, sale, operation.op);
        }
        if part.acknowledged() {
            self.acknowledge(operation.key, operation.op);
        }
    }

    /// Records an acquisition, and what the resource store saw of its critical section.
    fn record_hold(&mut self, part: &OpenOperation, hold: Hold, outcome: Outcome) {
        let operation = part.own();
        self.arrays.holds.push(hold);
        self.arrays.tokens.extend(TokenGrant::of(operation));
        self.arrays.queued.extend(part.queued());

        let cut_short = matches!(outcome, Outcome::Cancelled | Outcome::Unknown);
        if cut_short {
            self.cut_short.push(operation.op);
        }

        let wrote_late = operation.flags & flags::WROTE_AFTER_RELEASE != 0;
        if cut_short || wrote_late || part.may_remain_inside() {
            self.encounters.may_remain_from(operation.acquire_return);
        }
        if part.met_others() {
            self.encounters.note(operation.key, operation.op);
        }
    }

    /// Records an acquire that was called and is not known to have succeeded.
    fn record_wait(&mut self, part: &OpenOperation, outcome: Outcome) {
        let operation = part.own();
        let perhaps = operation.acquired == StepOutcome::Info;
        if perhaps && outcome == Outcome::Cancelled {
            self.called_off.push(operation.op);
        }

        let failed = matches!(outcome, Outcome::Error | Outcome::Unknown);
        self.arrays.waits.push(Wait {
            op: operation.op,
            key: operation.key,
            from: operation.acquire_call,
            to: part.waited_until().max(operation.acquire_call),
            flags: operation.flags | if failed { flags::ACQUIRE_FAILED } else { 0 },
            perhaps,
            unanswered: operation.acquire_return == 0,
        });
    }

    /// Lists an acknowledged write in the first pool of `key`, if the workload is a sale.
    fn acknowledge(&mut self, key: u32, op: OpId) {
        let pools = self.aftermath.pools.as_mut();
        if let (Some(&index), Some(pools)) = (self.first_pool.get(&key), pools) {
            pools[index].acknowledged.push(op);
        }
    }

    fn into_history(mut self, Corrected { injections, host, .. }: Corrected) -> History {
        self.cut_short.sort_unstable();
        self.called_off.sort_unstable();
        let arrays = self.arrays.prepared();
        self.encounters.late_replies =
            self.encounters.late_replies.sorted_by_key(|reply| (reply.key, reply.at));

        // A missing end mark is expected of an agent that is confirmed dead.
        let dead = self.dead_agents;
        let unexplained =
            self.unfinished.into_iter().filter(|(agent, _)| !dead.contains(&u64::from(*agent)));
        self.problems.extend(unexplained.map(|(_, what)| what));

        let more = self.problems.len().saturating_sub(1);
        let truncated = self.problems.into_iter().next().map(|first| match more {
            0 => first,
            more => message!("history-more-problems", what = first, count = more),
        });

        History {
            arrays,
            cut_short: self.cut_short,
            called_off: self.called_off,
            stalls: stopped::all_stalls(&self.facts.agents, &host, &injections),
            injections,
            encounters: self.encounters,
            host,
            clocks: self.clocks,
            aftermath: self.aftermath,
            truncated,
            workers: self.facts.workers,
            ..History::default()
        }
    }
}
