//! Reads the files of a trial side by side, and corrects what their events contradict.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use history::event::{Event, Nanos};
use history::host::HostFacts;
use history::hosts::ClockMap;
use history::injection::Injection;
use history::trial::TrialFacts;

use crate::analysis::assemble::history_file::Source;
use crate::analysis::stopped;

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
    facts: &TrialFacts,
    maps: &[ClockMap],
    mut emit: impl FnMut(Vec<Block>),
) -> Corrected {
    let mut injections = facts.injections.clone();
    let mut host = facts.host.clone();
    let has_pauses = stopped::any_pause(&injections);
    let mut span = (Nanos::MAX, 0);
    let mut blocks = Vec::new();
    let mut pending_events = 0;

    // Always read the next block from the file that is furthest behind. Holds then arrive nearly in
    // time order, which makes sorting them cheap.
    let mut behind: BinaryHeap<_> = (0..sources.len()).map(|file| Reverse((0, file))).collect();
    while let Some(Reverse((_, file))) = behind.pop() {
        let source = &mut *sources[file];
        let Some(events) = source.reader.batch() else { continue };

        // The facts have the controller's times, so convert the events before comparing them.
        let converted: Option<Vec<Event>> = source
            .host
            .map(|host| events.iter().map(|event| event.converted(&maps[host])).collect());
        match &converted {
            Some(events) => {
                span = events
                    .iter()
                    .fold(span, |(from, to), event| (from.min(event.at), to.max(event.at)));
            }
            None => stopped::trim_stalls(events, &mut host.standstills),
        }
        let timed = converted.as_deref().unwrap_or(events);
        if has_pauses {
            stopped::verify_pauses(timed, &mut injections);
        }

        source.at = timed.last().map_or(source.at, |event| event.at);
        behind.push(Reverse((source.at, file)));

        // The block keeps the times of its own host. Its operations are converted when they close.
        blocks.push(Block { file, host: source.host, events: events.to_vec() });
        pending_events += events.len();
        if pending_events >= EVENTS_AT_ONCE {
            emit(std::mem::take(&mut blocks));
            pending_events = 0;
        }
    }

    emit(blocks);
    Corrected { injections, host, span }
}
