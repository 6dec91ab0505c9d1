//! The columns of the matrix, in their order: names, verdict, the business, and what everybody asks of a lock.

use crate::history::event::Outcome;
use crate::metrics::latency::LatencyKind;
use crate::metrics::saturation;
use crate::report::business_columns::BUSINESSES;
use crate::report::column::{Column, Lines, count, shown};
use crate::run::meanings;
use crate::run::metric::Latency;
use crate::run::wording::{self, DASH};
use crate::run::{CellResult, LatencyByOutcome};
use crate::stats::percentiles::{Percentile, Percentiles};
use crate::workload::stale_writes::StaleWrites;

/// The first column with a figure; everything left of it is a name.
pub(crate) const VERDICT: &str = "verdict";

/// The columns with figures for `cells`, which have their workload and load in common.
pub(crate) fn columns(cells: &[&CellResult]) -> Vec<Column> {
    let any = |has: fn(&CellResult) -> bool| cells.iter().any(|cell| has(cell));
    let mut columns = SAFETY.to_vec();
    let business = BUSINESSES.iter().find(|(has, _)| any(*has));
    columns.extend(business.iter().flat_map(|(_, columns)| *columns));
    if any(|cell| cell.stale_writes.is_some_and(|stale| stale.rejected.is_some())) {
        columns.extend_from_slice(STALE);
    }
    columns.push(GRANTS);
    // Without a service level in the scenario there is none.
    if any(|cell| cell.goodput.is_some()) {
        columns.push(GOODPUT);
    }
    columns.push(if is_closed(cells[0]) { SERVICE } else { RESPONSE });
    columns.extend_from_slice(LOCK);
    if any(|cell| cell.injections.is_some()) {
        columns.push(RECOVERY);
    }
    columns
}

/// Every column that a matrix can have, by its name, with what it means; for `lockbench explain`.
pub fn column_words() -> Vec<(String, &'static str)> {
    let business = BUSINESSES.iter().flat_map(|(_, columns)| *columns);
    let others = [GRANTS, GOODPUT, SERVICE, RESPONSE];
    let all = SAFETY.iter().chain(business).chain(STALE).chain(&others).chain(LOCK);
    let mut words: Vec<(String, &str)> = Vec::new();
    for column in all.chain(&[RECOVERY]) {
        if !words.iter().any(|(name, _)| *name == column.name()) {
            words.push((column.name(), column.meaning));
        }
    }
    words
}

const SAFETY: &[Column] = &[
    Column::new(
        VERDICT,
        "valid (no breach was seen), VIOLATED (one at least is proved) or unknown (this run cannot tell)",
        verdict,
    ),
    Column::new(
        "violations\n/exposures",
        "breaches of the kinds that count, beside the chances for one (a chance can hold several); (<1%): with 95 % confidence fewer than that, if none was seen",
        wording::violations,
    ),
];

const GRANTS: Column = Column::new("grants/s", meanings::THROUGHPUT, |cell| {
    cell.throughput.as_ref().map_or_else(|| shown(None), wording::spread)
});

const GOODPUT: Column = Column::new("good\u{ad}\nput", meanings::GOODPUT, |cell| {
    shown(cell.goodput.map(wording::percentage))
});

const SERVICE: Column = Column::new(
    "service\np50\np99",
    "from the begin of an operation until its lock was given back, where it was granted; nobody queues, because each caller waits for its own answer",
    response,
);

const RESPONSE: Column =
    Column::new("response\np50\np99", meanings::latency(Latency::Response), response);

/// What everybody asks of a lock.
const LOCK: &[Column] = &[
    Column::new("hand-\nover\np50", meanings::latency(Latency::HandOver), hand_over),
    Column::new(
        "key\nceiling",
        "how much of all that one key can carry the busiest one reached, and how much that is: 1 / (hold + hand-over) grants per second; means of the trials",
        ceiling,
    ),
    Column::new(
        "fair\u{ad}\nness",
        "how evenly the grants fell to the callers: Jain's index, 1 is equal shares",
        |cell| {
            let jain = cell.fairness.and_then(|fairness| fairness.jain);
            shown(jain.map(|jain| format!("{jain:.2}")))
        },
    ),
    Column::new("cmds/\ngrant", meanings::COMMANDS, |cell| {
        shown(cell.cost.and_then(|cost| cost.commands_per_grant).map(wording::number))
    }),
];

const RECOVERY: Column =
    Column::new("re\u{ad}\ncovery\nmax", meanings::latency(Latency::Recovery), recovery);

/// What a fence is for, beside cells without one.
const STALE: &[Column] = &[
    Column::new(
        "stale\nwrites\ntaken",
        "writes that the register took although a later holder had been there",
        |cell| count(cell.stale_writes.map(|stale| stale.accepted)),
    ),
    Column::new(
        "stale\nturned\naway",
        "reads and writes that the fence refused, because a later holder had been there",
        |cell| match cell.stale_writes {
            Some(StaleWrites { rejected: None, .. }) => vec![DASH.to_owned()],
            stale => count(stale.and_then(|stale| stale.rejected)),
        },
    ),
];

/// Whether the load of `cell` waits for its own answers.
pub(crate) fn is_closed(cell: &CellResult) -> bool {
    cell.head.load.starts_with("closed")
}

/// The verdict, and below it every word of warning.
fn verdict(cell: &CellResult) -> Lines {
    let verdict = wording::verdict(cell.verdict).to_owned();
    [verdict].into_iter().chain(flags(cell).into_iter().map(str::to_owned)).collect()
}

/// Words that stand beside a cell because its figures mean less than they seem to.
fn flags(cell: &CellResult) -> Vec<&'static str> {
    let mut flags = Vec::new();
    let saturated = cell.saturated.unwrap_or_default();
    if saturated.generator == Some(true) {
        flags.push("saturated");
    }
    if saturated.witness == Some(true) {
        flags.push("witness busy");
    }
    if saturation::host(cell.host_cpu_percent) {
        flags.push("CPU busy");
    }
    if cell.notes.iter().any(|note| note.contains("partial")) {
        flags.push("partial");
    }
    let by_outcome = [&cell.response_us, &cell.wait_us, &cell.hold_us, &cell.release_us];
    let clipped = by_outcome.into_iter().flatten().any(|latency| {
        let of = |outcome: Outcome| latency.get(outcome).is_some_and(|p| p.clipped > 0);
        Outcome::ALL.into_iter().any(of)
    });
    if clipped {
        flags.push("clipped");
    }
    flags
}

fn granted(latency: Option<&LatencyByOutcome>) -> Option<&Percentiles> {
    latency.and_then(|latency| latency.get(Outcome::Granted).as_ref())
}

fn response(cell: &CellResult) -> Lines {
    let granted = granted(cell.response_us.as_ref());
    let point = |percentile| wording::ranked(cell, LatencyKind::Response, granted, percentile);
    [Percentile::P50, Percentile::P99].map(point).to_vec()
}

/// Until a waiter gets the lock. Where most holds overlapped, nothing was handed over.
fn hand_over(cell: &CellResult) -> Lines {
    let counts = cell.hand_overs.unwrap_or_default();
    if counts.overlapped > counts.to_waiter + counts.barged {
        return vec![DASH.to_owned()];
    }
    vec![wording::point(cell.hand_over_us.as_ref(), Percentile::P50)]
}

/// How long a key that was held when a fault struck took to be granted again, at worst.
fn recovery(cell: &CellResult) -> Lines {
    match cell.injections {
        None => vec![DASH.to_owned()],
        Some(injections) if injections.stuck > 0 => vec![wording::CUT.to_owned()],
        Some(_) => vec![wording::point(cell.recovery_us.as_ref(), Percentile::Max)],
    }
}

/// The share of its serial ceiling that the busiest key reached, and the ceiling. A lock that is not serial has none.
fn ceiling(cell: &CellResult) -> Lines {
    cell.ceiling.map_or_else(
        || vec![DASH.to_owned()],
        |ceiling| {
            let share = format!("{:.0}%", 100.0 * ceiling.efficiency);
            vec![share, format!("{}/s", wording::number(ceiling.per_second))]
        },
    )
}
