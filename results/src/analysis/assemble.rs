//! Reconstructs the operations of a trial from its histories: the event files that the load
//! processes (agents) recorded.

mod part;

use std::collections::{BTreeSet, HashMap};
use std::path::Path;

use self::part::{HistoryFile, Workers, verify_finished_counts, verify_kills};
use crate::analysis::across;
use crate::analysis::checker::{History, Queued, Wait};
use crate::analysis::clocks::Clocks;
use crate::analysis::encounters::Encounters;
use crate::analysis::open_operation::OpenOperation;
use crate::analysis::sort::Sorter;
use crate::analysis::stopped;
use crate::analysis::token_grant::TokenGrant;
use crate::history::HistoryError;
use crate::history::aftermath::Aftermath;
use crate::history::event::{Event, EventKind, Nanos, OpId, Outcome, StepOutcome, flags};
use crate::history::host::HostFacts;
use crate::history::injection::Injection;
use crate::history::operation::Operation;
use crate::history::trial::TrialFacts;
pub use crate::history::trial_files::events;
use crate::history::trial_files::{Clock, open};
use crate::hosts::{ClockMap, RemoteHost};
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
}

/// A callback that receives an operation and the index of its load host.
type Each<'a> = &'a mut dyn FnMut(&Operation, Option<usize>);

pub(crate) fn assemble_by_host(
    directory: &Path,
    facts: &TrialFacts,
    aftermath: Aftermath,
    each: Each<'_>,
) -> Result<History, HistoryError> {
    let mut assembly = Assembly::new(facts, aftermath, each);
    if let Some(partial) = &facts.partial {
        assembly.problems.push(partial.clone());
    }
    let mut files = assembly.open(directory, facts)?;
    // Always read the next block from the file that is furthest behind. Holds then arrive nearly in
    // time order, which makes sorting them cheap.
    while let Some(file) = files.iter_mut().filter(|file| !file.ended).min_by_key(|file| file.at) {
        assembly.batch(file);
    }
    for file in &mut files {
        assembly.end(file);
    }
    let cut = !assembly.problems.is_empty() || !assembly.unfinished.is_empty();
    verify_finished_counts(&mut assembly.problems, &facts.agents, &files);
    verify_kills(&assembly.injections, &mut assembly.problems, &facts.agents, &files);
    let reported = files.iter().map(|file| file.reader.header().epsilon_ns);
    let step = reported.fold(facts.host.clock_step_back_ns, Nanos::max);
    assembly.host.clock_step_back_ns = step;
    assembly.clocks.bound(&facts.host.remote, assembly.span);
    let mut history = History { cut, ..assembly.history(facts.workers) };
    across::confirm_contention(&mut history);
    Ok(history)
}

struct Assembly<'a> {
    each: Each<'a>,
    aftermath: Aftermath,
    /// For each key of a flash sale, the index of its first pool (the stock and orders of one sale
    /// round). That pool collects the key's acknowledged stock decrements of all rounds.
    first_pool: HashMap<u32, usize>,
    holds: Sorter,
    waits: Vec<Wait>,
    tokens: Vec<TokenGrant>,
    queued: Vec<Queued>,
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
    /// The fault injections, corrected where the histories contradict them.
    injections: Vec<Injection>,
    /// Whether any injection paused clients.
    pauses: bool,
    encounters: Encounters,
    /// The host observations, corrected where the histories contradict them.
    host: HostFacts,
    /// For each load host, the conversion of its times to the controller's clock.
    maps: Vec<ClockMap>,
    /// The load host of the file that is being read.
    current: Option<usize>,
    /// The times of the first and the last event over all load hosts.
    span: (Nanos, Nanos),
    clocks: Clocks,
}

impl<'a> Assembly<'a> {
    fn new(facts: &TrialFacts, mut aftermath: Aftermath, each: Each<'a>) -> Self {
        let mut first_pool = HashMap::new();
        for (index, pool) in aftermath.pools.iter_mut().flatten().enumerate() {
            pool.acknowledged.clear();
            first_pool.entry(pool.key).or_insert(index);
        }
        Self {
            each,
            aftermath,
            first_pool,
            holds: Sorter::default(),
            waits: Vec::new(),
            tokens: Vec::new(),
            queued: Vec::new(),
            cut_short: Vec::new(),
            called_off: Vec::new(),
            problems: Vec::new(),
            unfinished: Vec::new(),
            dead_agents: BTreeSet::new(),
            injections: facts.injections.clone(),
            pauses: stopped::any_pause(&facts.injections),
            encounters: Encounters::default(),
            host: facts.host.clone(),
            maps: facts.host.remote.iter().map(RemoteHost::clock).collect(),
            current: None,
            span: (Nanos::MAX, 0),
            clocks: Clocks::default(),
        }
    }

    fn open<'f>(
        &mut self,
        directory: &Path,
        facts: &'f TrialFacts,
    ) -> Result<Vec<HistoryFile<'f>>, HistoryError> {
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
            if let Some(lost) = facts
                .host
                .of_agent(agent.agent)
                .and_then(|host| facts.host.remote[host].lost.clone())
            {
                self.problems.push(lost);
                continue;
            }
            for name in &agent.histories {
                match open(directory, name, (facts, agent), &mut clock)? {
                    Some(reader) => parts.push(HistoryFile::new(agent.agent, name, reader)),
                    None => self.problems.push(text!("history-file-missing", count_file = name)),
                }
            }
        }
        Ok(parts)
    }

    /// Processes the next block of `part`.
    fn batch(&mut self, part: &mut HistoryFile<'_>) {
        let Some(events) = part.reader.batch() else {
            part.ended = true;
            return;
        };
        self.current = self.host.of_agent(part.agent);
        let converted: Option<Vec<Event>> = self
            .current
            .map(|host| events.iter().map(|it| it.converted(&self.maps[host])).collect());
        match &converted {
            Some(events) => {
                self.span = events
                    .iter()
                    .fold(self.span, |(from, to), it| (from.min(it.at), to.max(it.at)));
            }
            None => stopped::trim_stalls(events, &mut self.host.standstills),
        }
        let timed = converted.as_deref().unwrap_or(events);
        if self.pauses {
            stopped::verify_pauses(timed, &mut self.injections);
        }
        let together = |one: &Event, next: &Event| one.op == next.op && !next.kind.is_news();
        for steps in events.chunk_by(together) {
            part.finished += u64::from(self.process_events(&mut part.workers, steps));
        }
        part.at = timed.last().map_or(part.at, |event| event.at);
    }

    /// Closes the operations still open at the end of a file, and records why the file is
    /// incomplete, if it is.
    fn end(&mut self, part: &mut HistoryFile<'_>) {
        self.current = self.host.of_agent(part.agent);
        for open in &mut part.workers.open {
            self.close(open);
        }
        match part.reader.truncated() {
            Some(what) if part.reader.unfinished() => {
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
            let (map, offset) = (&self.maps[host], self.host.remote[host].offset_ns);
            let shifted = whole.converted(|at| ClockMap::shift(at, offset));
            (self.each)(
                &Operation { told_of_loss: map.convert(whole.told_of_loss), ..shifted },
                Some(host),
            );
            open.convert(map);
            let steps =
                open.parts().filter_map(|it| Some(((it.own().key, it.op()), it.last_sequence()?)));
            self.clocks.last_sequences.extend(steps);
        } else {
            (self.each)(whole, None);
        }
        let outcome = open.own().outcome;
        for part in open.parts() {
            self.record_lock(part, outcome);
        }
    }

    /// Records the hold or wait on one lock of an operation that ended with `outcome`.
    fn record_lock(&mut self, part: &OpenOperation, outcome: Outcome) {
        let own = part.own();
        match part.hold() {
            Some(hold) => {
                self.holds.push(hold);
                self.tokens.extend(TokenGrant::of(own));
                self.queued.extend(part.queued());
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
                self.waits.push(Wait {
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

    fn history(mut self, workers: u32) -> History {
        self.cut_short.sort_unstable();
        self.called_off.sort_unstable();
        self.queued.sort_unstable_by_key(|queued| (queued.key, queued.request_sent));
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
            tokens: self.tokens,
            queued: self.queued,
            injections: self.injections,
            encounters: self.encounters,
            host: self.host,
            clocks: self.clocks,
            aftermath: self.aftermath,
            truncated,
            ..History::of(self.holds, self.waits, workers)
        }
    }
}
