//! Loads the operations involved in a violation from the histories: those that its evidence names,
//! and those that conflicted with them.
//!
//! Each operation becomes one lane of the trace.

use std::collections::HashMap;
use std::path::Path;

use history::HistoryError;
use history::event::{Event, EventKind, OpId};
use history::hold::Hold;
use history::trial::{Check, TrialFacts};
use history::trial_files::readers;
use history::verdict::{Proof, Violation, ViolationKind};
use text::order::Order;

use crate::trace::lane::{Lane, ReadToWrite, collision, writers};

/// The most operations shown.
const LANES_MAX: usize = 26;

/// A callback that receives the agent, instance and events of one operation.
type Each<'a> = dyn FnMut((u32, u32), &[Event]) + 'a;

/// Loads the operations involved in `violation`, in acquisition order. Fails if the histories in
/// `directory` cannot be read.
///
/// If there were too many holders, all of them are included. If the named operations alone do not
/// explain a data anomaly, such as a lost update, this adds the operation that wrote between the
/// read and the write of a named one, and so made that read stale. The named operation that wrote
/// last is tried first.
pub fn lanes(
    directory: &Path,
    facts: &TrialFacts,
    violation: &Violation,
) -> Result<Vec<Lane>, HistoryError> {
    Ok(involved(directory, facts, violation)?.lanes)
}

/// The resource's limit of concurrent clients, if `violation` exceeded that limit. `None` for any
/// other violation, including an exceeded rate limit, which has the same kind.
pub(super) fn resource_limit(facts: &TrialFacts, violation: &Violation) -> Option<u32> {
    facts.checks.iter().find_map(|check| match check {
        Check::Overcrowding { limit } if violation.kind == ViolationKind::OverAdmission => {
            Some(*limit)
        }
        _ => None,
    })
}

/// The operations involved in a violation.
pub(super) struct Involved {
    pub(super) lanes: Vec<Lane>,
    /// The number of operations left out because of [`LANES_MAX`].
    pub(super) omitted: usize,
}

/// Like [`lanes`], and also counts the operations that it leaves out.
pub(super) fn involved(
    directory: &Path,
    facts: &TrialFacts,
    violation: &Violation,
) -> Result<Involved, HistoryError> {
    let named: Vec<OpId> = violation.evidence.iter().map(|event| event.op).collect();
    let mut lanes = Vec::new();
    each_operation(directory, facts, &mut |who, events| {
        if named.contains(&events[0].op) {
            lanes.extend(Lane::of(who, true, events.to_vec()));
        }
    })?;

    // If there were too many holders, add those that the evidence does not name.
    let overcrowded = resource_limit(facts, violation).is_some();
    if overcrowded || violation.kind.is_overlap() {
        let by_sequence = overcrowded || violation.proof == Some(Proof::Sequence);
        let key = violation.evidence.first().map(|event| event.key);
        let holds = lanes.iter().flat_map(|lane| &lane.holds).filter(|it| Some(it.key) == key);
        let last = holds.max_by_key(|it| if by_sequence { it.entered.into() } else { it.start });
        if let Some(last) = last.copied() {
            lanes.extend(holders(directory, facts, &named, &last, by_sequence)?);
        }
    }

    if violation.kind.is_damage() && !overcrowded {
        lanes.extend(missing_writer(directory, facts, &lanes)?);
    }

    // Named operations are the last to be left out.
    let omitted = lanes.len().saturating_sub(LANES_MAX);
    lanes.order_by_key(|lane| (!lane.named, lane.begin(), lane.op));
    lanes.truncate(LANES_MAX);
    lanes.order_by_key(|lane| (lane.begin(), lane.op));
    Ok(Involved { lanes, omitted })
}

/// An operation that made the read of one of `lanes` stale; `None` if there is none, or if `lanes`
/// already contain one.
fn missing_writer(
    directory: &Path,
    facts: &TrialFacts,
    lanes: &[Lane],
) -> Result<Option<Lane>, HistoryError> {
    let suspects = writers(lanes);
    if suspects.iter().any(|index| collision(lanes, *index).is_some()) {
        return Ok(None);
    }

    for index in suspects {
        let intervals: Vec<ReadToWrite> = lanes[index].read_to_write_intervals().collect();
        if let Some(lane) = intervening_writer(directory, facts, &intervals)? {
            return Ok(Some(lane));
        }
    }
    Ok(None)
}

/// The operations besides the `named` ones that held the key when `last` acquired it. With
/// `by_sequence`, those that were in the critical section when `last` entered it, according to the
/// resource store's sequence numbers.
fn holders(
    directory: &Path,
    facts: &TrialFacts,
    named: &[OpId],
    last: &Hold,
    by_sequence: bool,
) -> Result<Vec<Lane>, HistoryError> {
    let mut found = Vec::new();
    each_operation(directory, facts, &mut |who, events| {
        // Rule out most operations by their events, before building a lane for them.
        let of_key = || events.iter().filter(|event| event.key == last.key);
        let may_have_held = if by_sequence {
            let access = |it: &&Event| {
                matches!(it.kind, EventKind::Read | EventKind::Write | EventKind::Exit)
            };
            of_key().filter(access).any(|event| event.seq > last.entered.into())
        } else {
            events[0].at <= last.start && of_key().next().is_some()
        };
        if !may_have_held || named.contains(&events[0].op) {
            return;
        }

        let held = |hold: &Hold| {
            if hold.key != last.key {
                false
            } else if by_sequence {
                (1..last.entered).contains(&hold.entered)
            } else {
                (hold.start..hold.end()).contains(&last.start)
            }
        };
        found.extend(Lane::of(who, false, events.to_vec()).filter(|it| it.holds.iter().any(held)));
    })?;
    Ok(found)
}

/// The operation that was the first to write within one of `intervals`.
fn intervening_writer(
    directory: &Path,
    facts: &TrialFacts,
    intervals: &[ReadToWrite],
) -> Result<Option<Lane>, HistoryError> {
    let mut found: Option<(u64, Lane)> = None;
    each_operation(directory, facts, &mut |who, events| {
        let steps = intervals.iter().filter_map(|interval| interval.first_write_of(events));
        let Some(step) = steps.min() else { return };
        if found.as_ref().is_none_or(|(known, _)| step < *known) {
            found = Lane::of(who, false, events.to_vec()).map(|lane| (step, lane));
        }
    })?;
    Ok(found.map(|(_, lane)| lane))
}

/// Calls `each` with the agent, instance and events of every operation.
fn each_operation(
    directory: &Path,
    facts: &TrialFacts,
    each: &mut Each<'_>,
) -> Result<(), HistoryError> {
    for (header, reader) in readers(directory, facts)? {
        let who = (header.agent, header.instance);

        // A worker runs one operation at a time, so its next operation completes the previous one.
        let mut open: HashMap<u32, Vec<Event>> = HashMap::new();
        for event in reader.filter(|event| !event.kind.is_news()) {
            let events = open.entry(event.op.worker()).or_default();
            match events.first().map(|first| first.op) {
                // A late event of an operation that has already ended.
                Some(known) if event.op < known => continue,
                Some(known) if event.op > known => {
                    each(who, events);
                    events.clear();
                }
                _ => {}
            }
            events.push(event);
        }

        open.values().filter(|events| !events.is_empty()).for_each(|events| each(who, events));
    }
    Ok(())
}
