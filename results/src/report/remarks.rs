//! What the columns of the matrix leave out: what others felt of a cell, and what its callers are excused for.

use std::cmp::Reverse;

use crate::check::neighbour;
use crate::history::injection::Injections;
use crate::history::verdict::ViolationKind;
use crate::history::wake_ups::WakeUps;
use crate::metrics::availability::{Availability, Phase};
use crate::run::CellResult;
use crate::run::wording;
use crate::stats::percentiles::Percentile;
use crate::stats::rate::Rate;
use crate::text::quantity::quantity;

/// Lines below the table about `cell`.
pub(crate) fn remarks(cell: &CellResult) -> Vec<String> {
    let neighbour = cell.neighbour_us.iter().map(neighbour::remark);
    neighbour
        .chain(disks_and_watches(cell))
        .chain(wake_ups(cell))
        .chain(faults(cell))
        .chain(broken_trials(cell))
        .chain(availability(cell))
        .chain(loss_notice(cell))
        .chain(fence_in_vain(cell))
        .chain(errors(cell))
        .chain(cell.request_errors.lines())
        .collect()
}

/// What servers that agree or write through do for a grant besides the commands that they are sent.
fn disks_and_watches(cell: &CellResult) -> Option<String> {
    let cost = cell.cost?;
    let syncs = cost.syncs_per_grant.map(|syncs| {
        let took = cost.sync_us_per_grant.map(wording::duration);
        let took = took.map(|took| format!(" ({took})")).unwrap_or_default();
        format!("{} syncs of a disk{took}", wording::number(syncs))
    });
    let watches = cost.watches_per_grant;
    let watches = watches.map(|watches| format!("{} watches told", wording::number(watches)));
    let parts: Vec<String> = syncs.into_iter().chain(watches).collect();
    (!parts.is_empty()).then(|| format!("all servers together, per grant: {}", parts.join(", ")))
}

/// How often no message came, where some lock relies on them.
fn wake_ups(cell: &CellResult) -> Option<String> {
    let WakeUps { message, lease_end } = cell.wake_ups.filter(|woken| woken.lease_end > 0)?;
    Some(format!(
        "woken before their grant: {message} by a message, {lease_end} only by the end of a lease"
    ))
}

/// How the faults went, where any was due.
fn faults(cell: &CellResult) -> Option<String> {
    let Injections { planned, proved, hit, locks, sessions, stuck, .. } = cell.injections?;
    let several = (locks > hit).then(|| {
        let each = wording::number(locks as f64 / sessions as f64);
        format!("; each instance that was struck held {each} locks, on average")
    });
    let several = several.unwrap_or_default();
    let stuck = match stuck {
        0 => String::new(),
        stuck => format!("; keys that never recovered: {stuck}"),
    };
    Some(format!(
        "faults: {planned} due, {proved} proved, {hit} struck a holder who could then meet another{several}{stuck}"
    ))
}

/// In how many trials faults broke the lock, and how often they would break it at least and at most.
fn broken_trials(cell: &CellResult) -> Option<String> {
    let Rate { seen, of, low, high } = cell.broken_trials.filter(|rate| rate.of > 1)?;
    let [low, high] = [low, high].map(wording::percentage);
    cell.injections?;
    Some(format!(
        "broken in {seen} of {of} trials; with 95 % confidence in {low} to {high} of such trials"
    ))
}

/// A part of the trials in which fewer grants than this were to be expected says nothing about their rate.
const GRANTS_EXPECTED: f64 = 5.0;

/// How much was granted before, during and after them, each with its length over all trials.
fn availability(cell: &CellResult) -> Option<String> {
    let Availability { before, during, after } = cell.availability?;
    let usual = [before, during, after].into_iter().filter_map(Phase::rate).fold(0.0, f64::max);
    let shown = [("before", before), ("during", during), ("after", after)].into_iter();
    let shown = shown.filter_map(|(name, phase)| {
        let rate = phase.rate()?;
        let length = wording::duration(phase.ns as f64 / 1e3);
        let telling = usual * phase.ns as f64 / 1e9 >= GRANTS_EXPECTED;
        Some(if telling {
            format!("{} {name} ({length})", wording::number(rate))
        } else {
            format!("{name} too short to tell ({length})")
        })
    });
    Some(format!("grants/s around the faults: {}", shown.collect::<Vec<_>>().join(", ")))
}

/// How long a holder worked on before it was told that its lock is gone.
fn loss_notice(cell: &CellResult) -> Option<String> {
    let told = cell.loss_notice_us.as_ref()?;
    let longest = wording::point(Some(told), Percentile::Max);
    let holders = quantity(told.count, "holder");
    Some(format!("told of their loss: {holders}, the last {longest} after the fault"))
}

/// Where tokens fell, a fence turns away rightful holders too, until the tokens are as high as before.
fn fence_in_vain(cell: &CellResult) -> Option<String> {
    let refused = cell.stale_writes?.rejected.filter(|refused| *refused > 0)?;
    let fell = cell.finding(ViolationKind::TokenNotMonotonic)?.count > 0;
    fell.then(|| {
        format!("tokens began again: the {refused} who were turned away were not all late, their tokens were too low")
    })
}

/// What went wrong at servers and in agents during the trials of `cell`, the most frequent class first.
fn errors(cell: &CellResult) -> Option<String> {
    let mut classes: Vec<(&String, &u64)> = cell.errors.iter().collect();
    classes.sort_by_key(|(_, count)| Reverse(**count));
    let classes: Vec<String> =
        classes.into_iter().map(|(class, count)| format!("{count} x {class}")).collect();
    (!classes.is_empty()).then(|| format!("errors of all trials: {}", classes.join(", ")))
}

/// What stands in the books of `cell` and is no breach, because its caller was cut short: no lock can prevent it.
pub(crate) fn excused(cell: &CellResult) -> Vec<String> {
    let business = &cell.business;
    let counts = [
        (business.numbers.map(|numbers| numbers.torn), "numbers never used"),
        (business.runs.map(|runs| runs.retried), "ticks run again"),
        (business.transfers.map(|transfers| transfers.torn), "transfers made by half"),
        (cell.cache.map(|cache| cache.excused_duplicates), "values rebuilt again"),
    ];
    let seen = counts.into_iter().filter_map(|(count, what)| {
        count.filter(|count| *count > 0).map(|count| format!("{count} {what}"))
    });
    seen.map(|what| format!("{what} because a caller was cut short, which no lock can prevent"))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::verdict::Verdict;
    use crate::run::Cost;
    use crate::run::sample::{finding, head};
    use crate::workload::stale_writes::StaleWrites;

    #[test]
    fn who_is_turned_away_after_tokens_fell_is_not_called_late() {
        let mut cell = CellResult::empty(head("redis-lua-fenced", "closed", "fence"), Vec::new());
        cell.stale_writes = Some(StaleWrites { accepted: 0, rejected: Some(446) });
        for (count, verdict, told) in [(0, Verdict::Valid, false), (3, Verdict::Violated, true)] {
            let found = Some(finding(count, 100, verdict));
            cell.violations.insert(ViolationKind::TokenNotMonotonic, found);
            assert_eq!(remarks(&cell).iter().any(|line| line.contains("446")), told);
        }
    }

    #[test]
    fn a_phase_has_its_length_and_a_short_one_no_rate() {
        let phase = |grants, ms: u64| Phase { grants, ns: ms * 1_000_000 };
        let mut cell = CellResult::empty(head("redis-lua", "closed", "none"), Vec::new());
        let (before, during, after) = (phase(47, 2_000), phase(0, 3_890), phase(0, 108));
        cell.availability = Some(Availability { before, during, after });
        let expected = "grants/s around the faults: 23.5 before (2.00s), 0.00 during (3.89s), after too short to tell (108ms)";
        assert_eq!(remarks(&cell), [expected]);
    }

    #[test]
    fn locks_that_were_held_do_not_contradict_that_nobody_was_tried() {
        let mut cell = CellResult::empty(head("redis-lua", "closed", "none"), Vec::new());
        cell.injections = Some(Injections {
            planned: 1,
            proved: 1,
            locks: 3,
            sessions: 1,
            ..Injections::default()
        });
        let expected = "faults: 1 due, 1 proved, 0 struck a holder who could then meet another; each instance that was struck held 3.00 locks, on average";
        assert_eq!(remarks(&cell), [expected]);
    }

    #[test]
    fn what_only_some_servers_and_locks_tell_is_a_remark() {
        let mut cell = CellResult::empty(head("zookeeper-mutex", "closed", "none"), Vec::new());
        cell.cost = Some(Cost { commands_per_grant: Some(3.0), ..Cost::default() });
        cell.wake_ups = Some(WakeUps { message: 7, lease_end: 0 });
        assert!(remarks(&cell).is_empty(), "{:?}", remarks(&cell));
        cell.cost = Some(Cost {
            syncs_per_grant: Some(6.0),
            sync_us_per_grant: Some(1500.0),
            watches_per_grant: Some(1.02),
            ..Cost::default()
        });
        cell.wake_ups = Some(WakeUps { message: 7, lease_end: 2 });
        let expected = [
            "all servers together, per grant: 6.00 syncs of a disk (1.50ms), 1.02 watches told",
            "woken before their grant: 7 by a message, 2 only by the end of a lease",
        ];
        assert_eq!(remarks(&cell), expected);
    }
}
