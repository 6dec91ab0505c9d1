//! A lane of a trace: the events of one operation involved in a violation.

use history::event::{Event, EventKind, Nanos, OpId, StepOutcome};
use history::hold::Hold;
use results::analysis::open_operation::OpenOperation;

/// One operation involved in a violation, with all its recorded events.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lane {
    /// The id of the operation.
    pub op: OpId,
    /// The load process (agent) that ran it, numbered from 0.
    pub agent: u32,
    /// Its application instance, numbered from 0 across all agents.
    pub instance: u32,
    /// Whether the violation's evidence names it. Otherwise it is shown because it conflicted with
    /// a named operation.
    pub named: bool,
    /// Its events, in time order.
    pub events: Vec<Event>,
    /// Its holds, one per lock.
    pub holds: Vec<Hold>,
}

impl Lane {
    /// Builds a lane from all the `events` of one operation; `None` if there are none.
    pub fn of((agent, instance): (u32, u32), named: bool, events: Vec<Event>) -> Option<Self> {
        let first = events.first()?;
        let mut open = OpenOperation::new(first);
        for event in &events {
            open.record(event);
        }
        open.close();

        let holds = open.parts().filter_map(OpenOperation::hold).collect();
        Some(Self { op: first.op, agent, instance, named, events, holds })
    }

    /// The time of its first acquisition, or of its first event if it acquired nothing.
    pub fn begin(&self) -> Nanos {
        let grant = self.holds.iter().map(|hold| hold.start).min();
        grant.or_else(|| self.events.first().map(|event| event.at)).unwrap_or(0)
    }

    /// The time of its last event.
    pub fn end(&self) -> Nanos {
        self.events.last().map_or(0, |event| event.at)
    }

    /// Its last write that the resource acknowledged.
    pub fn wrote(&self) -> Option<&Event> {
        self.events.iter().rev().find(|event| is_confirmed_write(event))
    }

    /// The number of its writes that the resource acknowledged.
    pub(crate) fn writes(&self) -> usize {
        self.events.iter().filter(|event| is_confirmed_write(event)).count()
    }

    /// When it called acquire for `key`.
    pub fn asked(&self, key: u32) -> Option<Nanos> {
        let asked = |event: &&Event| event.kind == EventKind::AcquireCall && event.key == key;
        self.events.iter().find(asked).map(|event| event.at)
    }

    /// For each acknowledged write, the interval since the operation's first access under the same
    /// lock.
    pub(crate) fn read_to_write_intervals(&self) -> impl Iterator<Item = ReadToWrite> {
        let writes = self.events.iter().filter(|event| is_confirmed_write(event));
        writes.filter_map(|written| {
            let is_access = |event: &&Event| {
                let reads = matches!(event.kind, EventKind::Enter | EventKind::Read);
                reads && event.key == written.key && event.seq != 0
            };
            let from = self.events.iter().find(is_access)?.seq;
            Some(ReadToWrite {
                op: self.op,
                key: written.key,
                from,
                to: written.seq,
                at: written.at,
            })
        })
    }
}

fn is_confirmed_write(event: &Event) -> bool {
    event.kind == EventKind::Write && event.outcome == StepOutcome::Ok
}

/// The interval from an operation's first access to the resource to one of its writes, in the
/// sequence numbers that the resource store gives to each access.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ReadToWrite {
    op: OpId,
    key: u32,
    /// The sequence number of the first access.
    pub(crate) from: u64,
    /// The sequence number of the write.
    pub(crate) to: u64,
    /// When the write was acknowledged.
    pub(crate) at: Nanos,
}

/// A write that made the read of another operation stale.
pub(crate) struct Collision {
    /// The interval from the stale read to the write that was based on it.
    pub(crate) interval: ReadToWrite,
    /// The sequence number of the write within that interval.
    pub(crate) step: u64,
    /// The index of the lane that made this write.
    pub(crate) lane: usize,
}

/// Finds the first write of another lane between a read and a write of the lane at `index`.
pub(crate) fn collision(lanes: &[Lane], index: usize) -> Option<Collision> {
    lanes[index].read_to_write_intervals().find_map(|interval| {
        let writes = lanes
            .iter()
            .enumerate()
            .filter_map(|(other, lane)| Some((interval.first_write_of(&lane.events)?, other)));
        let (step, lane) = writes.min()?;
        Some(Collision { interval, step, lane })
    })
}

impl ReadToWrite {
    /// The sequence number of the first write among `events` that another operation made within
    /// this interval.
    pub(crate) fn first_write_of(&self, events: &[Event]) -> Option<u64> {
        let writes = events.iter().filter(|event| {
            is_confirmed_write(event) && event.op != self.op && event.key == self.key
        });
        writes.map(|event| event.seq).filter(|seq| (self.from..self.to).contains(seq)).min()
    }
}

/// The indices of the lanes that wrote and that the evidence names, latest write first.
pub(crate) fn writers(lanes: &[Lane]) -> Vec<usize> {
    let named = (0..lanes.len()).filter(|index| lanes[*index].named);
    let mut writers: Vec<_> =
        named.filter_map(|index| Some((lanes[index].wrote()?.at, index))).collect();
    writers.sort_unstable();
    writers.into_iter().rev().map(|(_, index)| index).collect()
}

/// The index of the lane that caused a data anomaly, such as a lost update. Among the lanes that
/// the evidence names, it is the last to write based on a stale read, or else the last to write.
pub(crate) fn offending_writer(lanes: &[Lane]) -> Option<usize> {
    let writers = writers(lanes);
    let collided = writers.iter().find(|index| collision(lanes, **index).is_some());
    collided.or(writers.first()).copied()
}

/// The label of the lane with this index: A for 0, B for 1, and so on.
pub fn letter(lane: usize) -> String {
    let letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    letters.chars().nth(lane).map_or_else(|| format!("#{lane}"), String::from)
}
