//! Who did what around a violation: the operations that it names, and those that they ran into, out of the histories.

use std::collections::HashMap;
use std::path::Path;

use crate::history::HistoryError;
use crate::history::event::{Event, EventKind, OpId};
use crate::history::hold::Hold;
use crate::history::trial::{Check, TrialFacts};
use crate::history::trial_files::readers;
use crate::history::verdict::{Proof, Violation, ViolationKind};
use crate::trace::lane::{Lane, Stretch, collision, writers};

/// Operations that are shown at most.
const LANES_MAX: usize = 26;

/// Takes the events of an operation, with its agent and instance.
type Each<'a> = dyn FnMut((u32, u32), &[Event]) + 'a;

/// The operations behind `violation`, in the order of their grants, out of the histories in `directory`.
///
/// Where there were too many holders, all of them are among these. Where harm was done to the register and nobody who is named explains it, the operation is among them whose write came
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
    Ok(involved(directory, facts, violation)?.0)
}

/// The limit of concurrent clients, if `violation` is about that and not about a rate.
pub(super) fn resource_limit(facts: &TrialFacts, violation: &Violation) -> Option<u32> {
    facts.checks.iter().find_map(|check| match check {
        Check::Overcrowding { limit } if violation.kind == ViolationKind::OverAdmission => {
            Some(*limit)
        }
        _ => None,
    })
}

/// The [`lanes`], and how many more there would be.
pub(super) fn involved(
    directory: &Path,
    facts: &TrialFacts,
    violation: &Violation,
) -> Result<(Vec<Lane>, usize), HistoryError> {
    let named: Vec<OpId> = violation.evidence.iter().map(|event| event.op).collect();
    let mut lanes = Vec::new();
    each_operation(directory, facts, &mut |who, events| {
        if named.contains(&events[0].op) {
            lanes.extend(Lane::of(who, true, events.to_vec()));
        }
    })?;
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
    let damage = violation.kind.is_damage() && !overcrowded;
    let harmful = if damage { writers(&lanes) } else { Vec::new() };
    if harmful.iter().all(|place| collision(&lanes, *place).is_none()) {
        for place in harmful {
            let stretches: Vec<Stretch> = lanes[place].stretches().collect();
            if let Some(lane) = intruder(directory, facts, &stretches)? {
                lanes.push(lane);
                break;
            }
        }
    }
    let omitted = lanes.len().saturating_sub(LANES_MAX);
    lanes.sort_by_key(|lane| (!lane.named, lane.begin(), lane.op));
    lanes.truncate(LANES_MAX);
    lanes.sort_by_key(|lane| (lane.begin(), lane.op));
    Ok((lanes, omitted))
}

/// The operations besides the `named` ones that held the key when `last` acquired it, or that were inside when it entered.
fn holders(
    directory: &Path,
    facts: &TrialFacts,
    named: &[OpId],
    last: &Hold,
    by_sequence: bool,
) -> Result<Vec<Lane>, HistoryError> {
    let mut found = Vec::new();
    each_operation(directory, facts, &mut |who, events| {
        let of_key = || events.iter().filter(|event| event.key == last.key);
        let went_on = if by_sequence {
            let access = |it: &&Event| {
                matches!(it.kind, EventKind::Read | EventKind::Write | EventKind::Exit)
            };
            of_key().filter(access).any(|event| event.seq > last.entered.into())
        } else {
            events[0].at <= last.start && of_key().next().is_some()
        };
        if !went_on || named.contains(&events[0].op) {
            return;
        }
        let held = |hold: &Hold| match hold.key == last.key {
            true if by_sequence => (1..last.entered).contains(&hold.entered),
            same => same && (hold.start..hold.end()).contains(&last.start),
        };
        found.extend(Lane::of(who, false, events.to_vec()).filter(|it| it.holds.iter().any(held)));
    })?;
    Ok(found)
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
