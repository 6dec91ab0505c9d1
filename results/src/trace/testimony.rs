//! Who did what around a violation: the operations that it names, and those that they ran into, out of the histories.

use std::collections::HashMap;
use std::path::Path;

use crate::history::HistoryError;
use crate::history::event::{Event, OpId};
use crate::history::trial::TrialFacts;
use crate::history::trial_files::readers;
use crate::history::verdict::Violation;
use crate::trace::lane::{Lane, Stretch, collision, writers};

/// Operations that are shown at most.
const LANES_MAX: usize = 6;

/// Takes the events of an operation, with its agent and instance.
type Each<'a> = dyn FnMut((u32, u32), &[Event]) + 'a;

/// The operations behind `violation`, in the order of their grants, out of the histories in `directory`.
///
/// Where harm was done to the register and nobody who is named explains it, the operation is among them whose write came
/// between what one that is named had read and what it wrote, if possible the last: what it wrote was made from what was no longer so.
///
/// # Errors
///
/// [`HistoryError`] as for reading the events of the trial.
pub fn lanes(
    directory: &Path,
    facts: &TrialFacts,
    violation: &Violation,
) -> Result<Vec<Lane>, HistoryError> {
    let named: Vec<OpId> = violation.evidence.iter().map(|event| event.op).collect();
    let mut lanes = Vec::new();
    each_operation(directory, facts, &mut |who, events| {
        if named.contains(&events[0].op) {
            lanes.extend(Lane::of(who, true, events.to_vec()));
        }
    })?;
    let harmful = if violation.kind.is_damage() { writers(&lanes) } else { Vec::new() };
    if harmful.iter().all(|place| collision(&lanes, *place).is_none()) {
        for place in harmful {
            let stretches: Vec<Stretch> = lanes[place].stretches().collect();
            if let Some(lane) = intruder(directory, facts, &stretches)? {
                lanes.push(lane);
                break;
            }
        }
    }
    lanes.sort_by_key(|lane| (lane.begin(), lane.op));
    lanes.truncate(LANES_MAX);
    Ok(lanes)
}

/// The operation that was the first to write within one of `stretches`.
fn intruder(
    directory: &Path,
    facts: &TrialFacts,
    stretches: &[Stretch],
) -> Result<Option<Lane>, HistoryError> {
    let mut found: Option<(u64, Lane)> = None;
    each_operation(directory, facts, &mut |who, events| {
        let steps = stretches.iter().filter_map(|stretch| stretch.first_write_of(events));
        let Some(step) = steps.min() else { return };
        if found.as_ref().is_none_or(|(known, _)| step < *known) {
            found = Lane::of(who, false, events.to_vec()).map(|lane| (step, lane));
        }
    })?;
    Ok(found.map(|(_, lane)| lane))
}

/// Hands the events of each operation to `each`, with its agent and instance.
fn each_operation(
    directory: &Path,
    facts: &TrialFacts,
    each: &mut Each<'_>,
) -> Result<(), HistoryError> {
    for (header, reader) in readers(directory, facts)? {
        let who = (header.agent, header.instance);
        let mut open: HashMap<u32, Vec<Event>> = HashMap::new();
        for event in reader.filter(|event| !event.kind.is_news()) {
            let events = open.entry(event.op.worker()).or_default();
            match events.first().map(|first| first.op) {
                // A late word about an operation that is over.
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
