//! Finds the columns that a scenario names, and reads their cells.
//!
//! A *cell* is a position among the columns that are read. `lookup` resolves a name, and each other
//! file adds the cells of one subject.

mod filter;
pub(super) mod key;
pub(super) mod lengths;
pub(super) mod lookup;
pub(super) mod times;

use history::arrivals::query::Query;
use itertools::Itertools as _;

use crate::amounts::Notation;
use crate::columns::filter::Filter;
use crate::columns::key::KeyCells;
use crate::columns::lengths::{LengthCell, Timing};
use crate::columns::lookup::{JOINER, add, first_among, position, positions};
use crate::columns::times::TimeCells;
use crate::error::Result;
use crate::format::Log;

/// The folded names of a column with the id of a request.
const REQUEST_IDS: [&str; 4] = ["reqid", "requestid", "xrequestid", "traceid"];

/// The columns of a log that are read.
pub(super) struct Columns {
    pub(super) wanted: Vec<usize>,
    pub(super) time: TimeCells,
    pub(super) timing: Timing,
    pub(super) filter: Filter,
    pub(super) key: KeyCells,
    pub(super) work: Option<LengthCell>,
    /// The cell with the id of a request, unless the key or `where` names it.
    pub(super) request_id: Option<usize>,
    /// The cells whose sum is the count of an interval.
    pub(super) counts: Vec<(usize, Notation)>,
    /// The names of their columns.
    pub(super) count_name: String,
}

impl Columns {
    pub(super) fn find(log: &Log, query: &Query) -> Result<Self> {
        let time = TimeCells::find(log, query)?;
        let mut wanted = time.columns.clone();
        let key = KeyCells::find(log, query, &mut wanted)?;
        let filter = Filter::find(log, query, &mut wanted)?;
        let request_id = first_among(log, &REQUEST_IDS).filter(|column| !wanted.contains(column));
        let request_id = request_id.map(|column| add(column, &mut wanted));
        let work = query.work.as_deref().map(|name| position(log, "work", name)).transpose()?;
        let work = work.map(|column| LengthCell::new(log, query, "work", column, &mut wanted));
        let timing = Timing::find(log, query, &time.columns, &mut wanted)?;

        let counted = query.count.as_deref().map(|names| positions(log, "count", names));
        let counted = counted.transpose()?.unwrap_or_default();
        let count_name = counted.iter().map(|column| &log.columns[*column]).join(JOINER);
        let count = |column| {
            let notation = Notation::of(query.decimal, log.delimiter(), log.values(column));
            (add(column, &mut wanted), notation)
        };
        let counts = counted.into_iter().map(count).collect();
        Ok(Self { wanted, time, timing, filter, key, work, request_id, counts, count_name })
    }
}
