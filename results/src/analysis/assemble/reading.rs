//! Reads the files of a trial side by side, and corrects what their events contradict.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::analysis::assemble::part::Source;
use crate::analysis::stopped;
use crate::history::event::{Event, Nanos};
use crate::history::host::HostFacts;
use crate::history::injection::Injection;
use crate::history::trial::TrialFacts;
use crate::hosts::ClockMap;

/// The number of events that are passed to the next thread at a time.
const EVENTS_AT_ONCE: usize = 8192;

/// Consecutive events of a file.
pub(super) struct Block {
    pub(super) file: usize,
    pub(super) host: Option<usize>,
    pub(super) events: Vec<Event>,
}

/// The facts of a trial after a comparison with its events.
pub(super) struct Corrected {
    pub(super) injections: Vec<Injection>,
    pub(super) host: HostFacts,
    /// The times of the first and the last event over all load hosts.
    pub(super) span: (Nanos, Nanos),
}

/// Passes all blocks of `sources` to `emit`. `maps` converts the times of each load host.
pub(super) fn read(
    mut sources: Vec<&mut Source>,
    (facts, maps): (&TrialFacts, &[ClockMap]),
    mut emit: impl FnMut(Vec<Block>),
) -> Corrected {
    let mut injections = facts.injections.clone();
    let mut host = facts.host.clone();
    let pauses = stopped::any_pause(&injections);
    let mut span = (Nanos::MAX, 0);
    let mut blocks = Vec::new();
    let mut count = 0;
    // Always read the next block from the file that is furthest behind. Holds then arrive nearly in
    // time order, which makes sorting them cheap.
    let mut behind: BinaryHeap<_> = (0..sources.len()).map(|file| Reverse((0, file))).collect();
    while let Some(Reverse((_, file))) = behind.pop() {
        let source = &mut *sources[file];
        let Some(events) = source.reader.batch() else { continue };
        let converted: Option<Vec<Event>> =
            source.host.map(|host| events.iter().map(|it| it.converted(&maps[host])).collect());
        match &converted {
            Some(events) => {
                span = events.iter().fold(span, |(from, to), it| (from.min(it.at), to.max(it.at)));
            }
            None => stopped::trim_stalls(events, &mut host.standstills),
        }
        let timed = converted.as_deref().unwrap_or(events);
        if pauses {
            stopped::verify_pauses(timed, &mut injections);
        }
        source.at = timed.last().map_or(source.at, |event| event.at);
        behind.push(Reverse((source.at, file)));
        blocks.push(Block { file, host: source.host, events: events.to_vec() });
        count += events.len();
        if count >= EVENTS_AT_ONCE {
            emit(std::mem::take(&mut blocks));
            count = 0;
        }
    }
    emit(blocks);
    Corrected { injections, host, span }
}
