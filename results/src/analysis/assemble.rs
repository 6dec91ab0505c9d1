//! Reconstructs the operations of a trial from its histories: the event files that the load
//! processes (agents) recorded.

mod part;
mod reading;

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::mpsc::{SyncSender, sync_channel};

use self::part::{HistoryFile, Workers, verify_finished_counts, verify_kills};
use self::reading::{Block, Corrected};
use crate::analysis::across;
use crate::analysis::arrays::Arrays;
use crate::analysis::checker::{History, Wait};
use crate::analysis::clocks::Clocks;
use crate::analysis::encounters::Encounters;
use crate::analysis::open_operation::OpenOperation;
use crate::analysis::token_grant::TokenGrant;
use crate::history::HistoryError;
use crate::history::aftermath::Aftermath;
use crate::history::event::{Event, EventKind, OpId, Outcome, StepOutcome, flags};
use crate::history::operation::Operation;
use crate::history::trial::TrialFacts;
pub use crate::history::trial_files::events;
use crate::history::trial_files::{Clock, open};
use crate::hosts::{ClockMap, RemoteHost};
use crate::paging::parallel;
use crate::text::message::text;

/// Reads every history listed in `facts` once and reconstructs the operations.
///
/// `each` is called for every operation when it finishes, when its worker starts another, or when
/// its history ends. Only an operation's first acquisition of each lock is used.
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
    assemble_by_host(directory, facts, aftermath, &mut |operation, _| each(operation))
        .map(History::in_memory)
}

/// An operation and the index of its load host.
type Closed = (Operation, Option<usize>);

/// How many batches a thread may be ahead of the next.
const BATCHES_AHEAD: usize = 4;

/// Like [`assemble`], but large arrays stay in scratch files. One thread reads the files, one
/// reconstructs the operations, and this one calls `each`.
pub(crate) fn assemble_by_host(
    directory: &Path,
    facts: &TrialFacts,
    aftermath: Aftermath,
    each: &mut dyn FnMut(&Operation, Option<usize>),
) -> Result<History, HistoryError> {
    let (sender, closed) = sync_channel(BATCHES_AHEAD);
    let assembly = Assembly::new(facts, aftermath);
    let deliver = || closed.into_iter().flatten().for_each(|(it, host): Closed| each(&it, host));
    parallel::join(move || assembly.run(directory, &sender), deliver).0
}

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
    problems: Vec<String>,
    /// Agents with a file that has no end mark, and the problem to report unless they are confirmed
    /// dead.
    unfinished: Vec<(u32, String)>,
    /// Agents confirmed dead.
    dead_agents: BTreeSet<u64>,
    encounters: Encounters,
    /// For each load host, the conversion of its times to the controller's clock.
    maps: Vec<ClockMap>,
    /// The load host of the file that is being read.
    current: Option<usize>,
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
            problems: facts.partial.iter().cloned().collect(),
            unfinished: Vec::new(),
            dead_agents: BTreeSet::new(),
            encounters: Encounters::default(),
            maps: facts.host.remote.iter().map(RemoteHost::clock).collect(),
            current: None,
            clocks: Clocks::default(),
        }
    }

    fn run(
        mut self,
        directory: &Path,
        out: &SyncSender<Vec<Closed>>,
    ) -> Result<History, HistoryError> {
        let facts = self.facts;
        let maps = self.maps.clone();
        let mut files = self.open(directory)?;
        let (sources, mut workers): (Vec<_>, Vec<_>) =
            files.iter_mut().map(|it| (&mut it.source, &mut it.workers)).unzip();
        // Sending fails only after a panic of the receiver, which `join` reports.
        let (sender, batches) = sync_channel(BATCHES_AHEAD);
        let read =
            move || reading::read(sources, (facts, &maps), |blocks| drop(sender.send(blocks)));
        let (mut corrected, ()) = parallel::join(read, || {
            for blocks in batches {
                for block in blocks {
                    self.block(workers[block.file], &block);
                }
                drop(out.send(self.closed.drain(..).collect()));
            }
        });
        for file in &mut files {
            self.end(file);
        }
        drop(out.send(std::mem::take(&mut self.closed)));
        let cut = !self.problems.is_empty() || !self.unfinished.is_empty();
        verify_finished_counts(&mut self.problems, &facts.agents, &files);
        verify_kills(&corrected.injections, &mut self.problems, &facts.agents, &files);
        let reported = files.iter().map(|file| file.source.reader.header().epsilon_ns);
        corrected.host.clock_step_back_ns = reported.fold(facts.host.clock_step_back_ns, Ord::max);
        self.clocks.bound(&facts.host.remote, corrected.span);
        let mut history = History { cut, ..self.history(corrected) };
        across::confirm_contention(&mut history);
        Ok(history)
    }

    fn open(&mut self, directory: &Path) -> Result<Vec<HistoryFile<'a>>, HistoryError> {
        let facts = self.facts;
        let mut clock = Clock::default();
        let mut parts = Vec::new();
        for agent in &facts.agents {
            if agent.obituary.is_some() {
                self.dead_agents.insert(agent.agent.into());
            }
            if let Some(lost) = agent.lost.as_ref().filter(|_| agent.histories.is_empty()) {
                let what = text!("history-agent-lost", count = agent.agent, why = lost);
                self.problems.push(what);
            }
            let host = facts.host.of_agent(agent.agent);
            if let Some(lost) = host.and_then(|host| facts.host.remote[host].lost.clone()) {
                self.problems.push(lost);
                continue;
            }
            for name in &agent.histories {
                match open(directory, name, (facts, agent), &mut clock)? {
                    Some(reader) => parts.push(HistoryFile::new(agent.agent, name, reader, host)),
                    None => self.problems.push(text!("history-file-missing", count_file = name)),
                }
            }
        }
        Ok(parts)
    }

    fn block(&mut self, workers: &mut Workers, block: &Block) {
        self.current = block.host;
        let together = |one: &Event, next: &Event| one.op == next.op && !next.kind.is_news();
        for steps in block.events.chunk_by(together) {
            workers.finished += u64::from(self.process_events(workers, steps));
        }
    }

    /// Closes the operations still open at the end of a file, and records why the file is
    /// incomplete, if it is.
    fn end(&mut self, part: &mut HistoryFile<'_>) {
        self.current = part.source.host;
        for open in &mut part.workers.open {
            self.close(open);
        }
        match part.source.reader.truncated() {
            Some(what) if part.source.reader.unfinished() => {
                self.unfinished.push((part.agent, format!("{}: {what}", part.name)));
            }
            Some(what) => self.problems.push(format!("{}: {what}", part.name)),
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
            if event.kind == EventKind::Finish {
                self.close(open);
                return true;
            }
        }
        false
    }

    fn close(&mut self, open: &mut OpenOperation) {
        if open.is_closed() {
            return;
        }
        open.close();
        let several = open.several();
        let whole = several.as_ref().unwrap_or(open.own());
        if let Some(host) = self.current {
            // For metrics, shift all times by one constant offset instead of correcting for drift.
            // This keeps latencies and the measurement window exactly as the host saw them.
            let map = &self.maps[host];
            let offset = self.facts.host.remote[host].offset_ns;
            let shifted = whole.converted(|at| ClockMap::shift(at, offset));
            let told_of_loss = map.convert(whole.told_of_loss);
            self.closed.push((Operation { told_of_loss, ..shifted }, Some(host)));
            open.convert(map);
        } else {
            self.closed.push((*whole, None));
        }
        let outcome = open.own().outcome;
        for part in open.parts() {
            self.record_lock(part, outcome);
        }
    }

    /// Records the hold or wait on one lock of an operation that ended with `outcome`.
    fn record_lock(&mut self, part: &OpenOperation, outcome: Outcome) {
        let own = part.own();
        let last_sequence = self.current.and_then(|_| part.last_sequence());
        self.clocks.sequenced |= last_sequence.is_some();
        match part.hold() {
            Some(mut hold) => {
                hold.last_sequence = last_sequence.unwrap_or(0);
                self.arrays.holds.push(hold);
                self.arrays.tokens.extend(TokenGrant::of(own));
                self.arrays.queued.extend(part.queued());
                let cut_short = matches!(outcome, Outcome::Cancelled | Outcome::Unknown);
                if cut_short {
                    self.cut_short.push(own.op);
                }
                let late = own.flags & flags::WROTE_AFTER_RELEASE != 0;
                if cut_short || late || part.may_remain_inside() {
                    self.encounters.may_remain_from(own.acquire_return);
                }
                if part.met_others() {
                    self.encounters.note(own.key, own.op);
                }
            }
            _ if own.acquire_call != 0 => {
                let perhaps = own.acquired == StepOutcome::Info;
                if perhaps && outcome == Outcome::Cancelled {
                    self.called_off.push(own.op);
                }
                let failed = matches!(outcome, Outcome::Error | Outcome::Unknown);
                self.arrays.waits.push(Wait {
                    op: own.op,
                    key: own.key,
                    from: own.acquire_call,
                    to: part.waited_until().max(own.acquire_call),
                    flags: own.flags | if failed { flags::ACQUIRE_FAILED } else { 0 },
                    perhaps,
                    unanswered: own.acquire_return == 0,
                });
            }
            _ => {}
        }
        if let Some(sale) = part.unsequenced_sale() {
            self.encounters.note_sale(own.key, sale, own.op);
        }
        if part.acknowledged() {
            self.acknowledge(own.key, own.op);
        }
    }

    fn acknowledge(&mut self, key: u32, op: OpId) {
        let pools = self.aftermath.pools.as_mut();
        if let (Some(&index), Some(pools)) = (self.first_pool.get(&key), pools) {
            pools[index].acknowledged.push(op);
        }
    }

    fn history(mut self, Corrected { injections, host, .. }: Corrected) -> History {
        self.cut_short.sort_unstable();
        self.called_off.sort_unstable();
        self.encounters.arrays = Some(self.arrays.prepared());
        let dead = self.dead_agents;
        let unexplained =
            self.unfinished.into_iter().filter(|(agent, _)| !dead.contains(&u64::from(*agent)));
        self.problems.extend(unexplained.map(|(_, what)| what));
        let more = self.problems.len().saturating_sub(1);
        let truncated = self.problems.into_iter().next().map(|first| match more {
            0 => first,
            more => text!("history-more-problems", what = first, count = more),
        });
        History {
            cut_short: self.cut_short,
            called_off: self.called_off,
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
