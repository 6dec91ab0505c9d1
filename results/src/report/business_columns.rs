//! The columns of a workload's own business: what was done under the lock, and how often it went wrong.

use crate::history::verdict::ViolationKind;
use crate::metrics::latency::LatencyKind;
use crate::report::column::{Column, breaches, count, shown};
use crate::run::CellResult;
use crate::run::wording;
use crate::stats::percentiles::Percentile;

/// The columns of one business.
type Columns = &'static [Column];

/// A business: whether a cell has to do with it, and its columns.
type Business = (fn(&CellResult) -> bool, Columns);

/// Every business.
pub(crate) const BUSINESSES: [Business; 10] = [
    (|cell| cell.sale.is_some(), SALE),
    (|cell| cell.admission.is_some(), ADMISSION),
    (|cell| cell.cache.is_some(), CACHE),
    (|cell| cell.business.numbers.is_some(), NUMBERS),
    (|cell| cell.business.runs.is_some(), RUNS),
    (|cell| cell.business.transitions.is_some(), TRANSITIONS),
    (|cell| cell.business.transfers.is_some(), TRANSFERS),
    (|cell| cell.business.reading.is_some(), READING),
    (|cell| cell.business.permits.is_some(), PERMITS),
    (|cell| cell.business.reentry.is_some(), REENTRY),
];

const SALE: Columns = &[
    Column::new("sold", "orders that the register holds, over all trials", |cell| {
        count(cell.sale.map(|sale| sale.sold))
    }),
    Column::new("over\u{ad}\nsold", "pieces that were sold and were not there", |cell| {
        breaches(cell, cell.sale, ViolationKind::Oversell)
    }),
    Column::new(
        "orders\nlost",
        "orders whose buyers were told that they had been written, and that another one undid",
        |cell| breaches(cell, cell.sale, ViolationKind::LostUpdate),
    ),
];

const ADMISSION: Columns = &[
    Column::new("let\nin", "requests that the limiter let in, over all trials", |cell| {
        count(cell.admission.map(|admission| admission.admitted))
    }),
    Column::new(
        "over\nlimit",
        "requests that it let in although its rule did not allow it",
        |cell| breaches(cell, cell.admission, ViolationKind::OverAdmission),
    ),
    Column::new(
        "refused\nwrongly",
        "requests that were turned away although the rule had room: a loss, not a violation",
        |cell| count(cell.admission.and_then(|admission| admission.wrongly_refused)),
    ),
];

const CACHE: Columns = &[
    Column::new("hit\nratio", "share of the reads that found the value fresh", |cell| {
        shown(cell.cache.and_then(|cache| cache.hit_ratio).map(wording::percentage))
    }),
    Column::new("re\u{ad}\nbuilds", "values that somebody began to make anew", |cell| {
        count(cell.cache.map(|cache| cache.rebuilds))
    }),
    Column::new("of them\ndouble", "rebuilds that somebody else had done or was doing", |cell| {
        breaches(cell, cell.cache, ViolationKind::DuplicateRebuild)
    }),
    Column::new("reader\nwait\np99", READER_WAIT, |cell| {
        let wait = cell.cache.and_then(|cache| cache.reader_wait_us);
        vec![wording::ranked(cell, LatencyKind::ReaderWait, wait.as_ref(), Percentile::P99)]
    }),
];

/// Of a cache, and of documents.
const READER_WAIT: &str = "how long readers waited for the lock; of a cache, those who then found the value rebuilt by another";

const NUMBERS: Columns = &[
    Column::new("numbers\ndrawn", "serial numbers that were drawn, repetitions included", |cell| {
        count(cell.business.numbers.map(|numbers| numbers.drawn))
    }),
    Column::new(
        "out of\norder",
        "numbers that were drawn without knowing the last one, or used in another order",
        |cell| count(cell.business.numbers.map(|numbers| numbers.out_of_order)),
    ),
    Column::new("gaps", "numbers that were drawn and never used", |cell| {
        count(cell.business.numbers.map(|numbers| numbers.gaps))
    }),
];

const RUNS: Columns = &[
    Column::new("ticks\nrun", "times at which a job was due and was run", |cell| {
        count(cell.business.runs.map(|runs| runs.ticks))
    }),
    Column::new("run\ntwice", "runs beyond the first of their tick", |cell| {
        count(cell.business.runs.map(|runs| runs.doubled))
    }),
    Column::new("not\nrun", "ticks that nobody ran to the end", |cell| {
        count(cell.business.runs.map(|runs| runs.missed))
    }),
];

const TRANSITIONS: Columns = &[
    Column::new("orders", "orders that went from one state to another", |cell| {
        count(cell.business.transitions.map(|transitions| transitions.orders))
    }),
    Column::new("steps", "changes of state that were made", |cell| {
        count(cell.business.transitions.map(|transitions| transitions.made))
    }),
    Column::new("stale\nsteps", "steps from a state that was no longer current", |cell| {
        count(cell.business.transitions.map(|transitions| transitions.stale))
    }),
];

const TRANSFERS: Columns = &[
    Column::new("trans\u{ad}\nfers", "transfers of which at least one half was made", |cell| {
        count(cell.business.transfers.map(|transfers| transfers.made))
    }),
    Column::new(
        "over\u{ad}\nwritten",
        "balances that were written and did not follow from the one before",
        |cell| count(cell.business.transfers.map(|transfers| transfers.overwritten)),
    ),
    Column::new(
        "money\nmissing",
        "what all accounts held at the beginning, less what they hold in the end",
        |cell| shown(cell.business.transfers.map(|transfers| transfers.missing.to_string())),
    ),
];

const READING: Columns = &[
    Column::new("reads\n/s", "locks granted to readers per second, mean of the trials", |cell| {
        shown(cell.business.reading.map(|reading| wording::number(reading.reads_per_second)))
    }),
    Column::new("writes\n/s", "locks granted to writers per second, mean of the trials", |cell| {
        shown(cell.business.reading.map(|reading| wording::number(reading.writes_per_second)))
    }),
    Column::new("reader\nwait\np99", READER_WAIT, |cell| {
        let wait = cell.business.reading.and_then(|reading| reading.reader_wait_us);
        vec![wording::ranked(cell, LatencyKind::ReaderWait, wait.as_ref(), Percentile::P99)]
    }),
    Column::new("writer\nwait\np99", "how long writers waited for the lock", |cell| {
        let wait = cell.business.reading.and_then(|reading| reading.writer_wait_us);
        vec![wording::ranked(cell, LatencyKind::WriterWait, wait.as_ref(), Percentile::P99)]
    }),
    Column::new("torn\nreads", "readers under whose eyes the document changed", |cell| {
        count(cell.business.reading.map(|reading| reading.torn))
    }),
];

const PERMITS: Columns = &[
    Column::new(
        "most\nat once",
        "the most callers that were at one resource at one time, and how many may be",
        |cell| {
            let permits = cell.business.permits;
            shown(permits.map(|permits| format!("{} of {}", permits.most, permits.limit)))
        },
    ),
    Column::new("permits\nlost", "permits that were missing after all had ended", |cell| {
        count(cell.business.permits.and_then(|permits| permits.lost))
    }),
    Column::new(
        "too many\nin the\nend",
        "permits that were there then, and that nobody had put in",
        |cell| count(cell.business.permits.and_then(|permits| permits.surplus)),
    ),
];

const REENTRY: Columns = &[
    Column::new(
        "let in\nagain",
        "callers that got the lock which they held once more, with their lease still good",
        |cell| count(cell.business.reentry.map(|reentry| reentry.entered)),
    ),
    Column::new(
        "waited\nfor\nitself",
        "callers that waited until their own lease was over, or gave up before",
        |cell| count(cell.business.reentry.map(|reentry| reentry.waited_out + reentry.denied)),
    ),
    Column::new("second\ngrant\np50", "from asking for it again to the answer", |cell| {
        let wait = cell.business.reentry.and_then(|reentry| reentry.wait_us);
        vec![wording::point(wait.as_ref(), Percentile::P50)]
    }),
];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::verdict::Verdict;
    use crate::run::sample::{finding, head};
    use crate::workload::sale::Sale;

    #[test]
    fn a_register_that_was_never_read_shows_no_figure() {
        let mut cell = CellResult::empty(head("redis-lua", "closed", "none"), Vec::new());
        for kind in [ViolationKind::Oversell, ViolationKind::LostUpdate] {
            cell.violations.insert(kind, Some(finding(0, 0, Verdict::Unknown)));
        }
        let shown = |cell: &CellResult| -> Vec<String> {
            SALE.iter().flat_map(|column| (column.show)(cell)).collect()
        };
        assert_eq!(shown(&cell), [wording::NO_DATA; 3]);
        cell.sale = Some(Sale::default());
        assert_eq!(shown(&cell), ["0"; 3], "it was read, and nothing had been sold");
    }
}
