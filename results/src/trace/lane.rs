//! What one operation did, as far as a violation is concerned: a lane of its picture.

use crate::analysis::open_operation::OpenOperation;
use crate::history::event::{Event, EventKind, Nanos, OpId, StepOutcome};
use crate::history::hold::Hold;

/// One operation behind a violation, with everything that was recorded of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lane {
    /// Whose.
    pub op: OpId,
    /// The agent that carried it, from 0.
    pub agent: u32,
    /// The instance in it, counted over the whole trial from 0.
    pub instance: u32,
    /// Whether the verdict names it; otherwise it is what one that is named ran into.
    pub named: bool,
    /// Its events, in order of time.
    pub events: Vec<Event>,
    /// What it held, lock by lock.
    pub holds: Vec<Hold>,
}

impl Lane {
    /// The lane of the operation whose `events` these are, none of which is missing.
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

    /// Its first grant; the first thing that it did if it was granted nothing.
    pub fn begin(&self) -> Nanos {
        let grant = self.holds.iter().map(|hold| hold.start).min();
        grant.or_else(|| self.events.first().map(|event| event.at)).unwrap_or(0)
    }

    /// The last thing that it did.
    pub fn end(&self) -> Nanos {
        self.events.last().map_or(0, |event| event.at)
    }

    /// Its last write that the register confirmed.
    pub fn wrote(&self) -> Option<&Event> {
        self.events.iter().rev().find(|event| is_confirmed_write(event))
    }

    /// How many of its writes the register confirmed.
    pub(crate) fn writes(&self) -> usize {
        self.events.iter().filter(|event| is_confirmed_write(event)).count()
    }

    /// When it asked for the lock `key`.
    pub fn asked(&self, key: u32) -> Option<Nanos> {
        let asked = |event: &&Event| event.kind == EventKind::AcquireCall && event.key == key;
        self.events.iter().find(asked).map(|event| event.at)
    }

    /// What it did at the register, for each confirmed write from its first look under the same lock.
    pub(crate) fn stretches(&self) -> impl Iterator<Item = Stretch> {
        let writes = self.events.iter().filter(|event| is_confirmed_write(event));
        writes.filter_map(|written| {
            let looked = |event: &&Event| {
                let looks = matches!(event.kind, EventKind::Enter | EventKind::Read);
                looks && event.key == written.key && event.seq != 0
            };
            let from = self.events.iter().find(looked)?.seq;
            let (op, key, to, at) = (self.op, written.key, written.seq, written.at);
            Some(Stretch { op, key, from, to, at })
        })
    }
}

fn is_confirmed_write(event: &Event) -> bool {
    event.kind == EventKind::Write && event.outcome == StepOutcome::Ok
}

/// What an operation did between its first look at the register and a write, in steps of the register.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stretch {
    op: OpId,
    key: u32,
    /// The step of the look.
    pub(crate) from: u64,
    /// The step of the write.
    pub(crate) to: u64,
    /// When the write was confirmed.
    pub(crate) at: Nanos,
}

/// The write of the lane in this place before which another of `lanes` wrote, after it had looked: its stretch, the
/// step of the other, and the place of the other.
pub(crate) fn collision(lanes: &[Lane], place: usize) -> Option<(Stretch, u64, usize)> {
    let others = |stretch: Stretch| {
        let writes = lanes
            .iter()
            .enumerate()
            .filter_map(move |(other, lane)| Some((stretch.first_write_of(&lane.events)?, other)));
        writes.min().map(|(step, other)| (stretch, step, other))
    };
    lanes[place].stretches().find_map(others)
}

impl Stretch {
    /// The step of the first write of another operation, whose `events` these are, that came in between.
    pub(crate) fn first_write_of(&self, events: &[Event]) -> Option<u64> {
        let writes = events.iter().filter(|event| {
            is_confirmed_write(event) && event.op != self.op && event.key == self.key
        });
        writes.map(|event| event.seq).filter(|seq| (self.from..self.to).contains(seq)).min()
    }
}

/// Which of `lanes` that the verdict names wrote, from the last to the first.
pub(crate) fn writers(lanes: &[Lane]) -> Vec<usize> {
    let named = (0..lanes.len()).filter(|place| lanes[*place].named);
    let mut writers: Vec<_> =
        named.filter_map(|place| Some((lanes[place].wrote()?.at, place))).collect();
    writers.sort_unstable();
    writers.into_iter().rev().map(|(_, place)| place).collect()
}

/// Which of `lanes` that the verdict names did the harm: the last to write after another had since it looked, or else the
/// last to write.
pub(crate) fn harmful(lanes: &[Lane]) -> Option<usize> {
    let writers = writers(lanes);
    let collided = writers.iter().find(|place| collision(lanes, **place).is_some());
    collided.or(writers.first()).copied()
}

/// What the operation of the lane in this place, from 0, is called: A, B, C.
pub fn letter(lane: usize) -> String {
    let letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    letters.chars().nth(lane).map_or_else(|| format!("#{lane}"), String::from)
}
