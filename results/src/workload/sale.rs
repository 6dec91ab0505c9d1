//! Sales results, derived from the state of a workload's resource.

use std::collections::HashMap;

use history::books::Pool;
use history::event::{Outcome, flags};
use history::operation::Operation;
use roaring::RoaringTreemap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::analysis::op_set::OpSet;
use crate::analysis::window::Window;
use crate::stats::median::median;

const NANOS_PER_MICRO: f64 = 1e3;

/// Sales results, over all trials.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Sale {
    /// Distinct orders stored in the resource.
    pub sold: u64,
    /// Sale rounds that were opened, summed over all lock keys. A round sells the stock of one
    /// item, or of one segment (a part of the stock with its own lock key), and the next round
    /// opens with full stock when it sells out.
    pub rounds: u64,
    /// Orders placed per second of the window; buyers that detected a lost lock placed none.
    pub orders_per_second: Option<f64>,
    /// Median time from first read to sell-out, over the stocks that sold out.
    pub sell_out_us: Option<f64>,
    /// Units left unsold in a stock or segment that rejected buyers.
    pub undersold: u64,
    /// Orders stored more than once.
    pub duplicates: u64,
    /// Operations in the window that were retries after a denied acquire.
    #[serde(default)]
    pub retries: Option<u64>,
    /// Operations of the window that submitted an order for the second time.
    #[serde(default)]
    pub doubles: Option<u64>,
    /// Operations in the window that were rejected before requesting the lock.
    #[serde(default)]
    pub refused_before_lock: Option<u64>,
}

impl Sale {
    /// Sums the sales of all `parts` and takes the medians of their rates. `None` if there are no
    /// parts.
    pub(crate) fn sum<'a>(parts: impl Iterator<Item = &'a Self>) -> Option<Self> {
        let sales: Vec<&Self> = parts.collect();
        let total = |field: fn(&Self) -> u64| {
            sales.iter().fold(0_u64, |sum, sale| sum.saturating_add(field(sale)))
        };
        // A total is known only if every sale has the value.
        let total_if_known = |field: fn(&Self) -> Option<u64>| {
            sales.iter().try_fold(0_u64, |sum, sale| Some(sum.saturating_add(field(sale)?)))
        };
        let median_of = |field: fn(&Self) -> Option<f64>| {
            median(sales.iter().filter_map(|sale| field(sale)).collect())
        };

        (!sales.is_empty()).then(|| Self {
            sold: total(|sale| sale.sold),
            rounds: total(|sale| sale.rounds),
            orders_per_second: median_of(|sale| sale.orders_per_second),
            sell_out_us: median_of(|sale| sale.sell_out_us),
            undersold: total(|sale| sale.undersold),
            duplicates: total(|sale| sale.duplicates),
            retries: total_if_known(|sale| sale.retries),
            doubles: total_if_known(|sale| sale.doubles),
            refused_before_lock: total_if_known(|sale| sale.refused_before_lock),
        })
    }
}

/// The sales of a trial. `None` if the workload sells nothing or the resource could not be read.
pub(crate) fn sale(history: &History, window: Window<'_>) -> Option<Sale> {
    let pools = history.aftermath.pools.as_ref().filter(|pools| !pools.is_empty())?;
    let mut sale = Sale { rounds: pools.len() as u64, ..Sale::default() };
    for pool in pools {
        let distinct = pool.takings.iter().copied().collect::<OpSet>().len();
        sale.sold += distinct;

        // A duplicate is a repeated operation or a repeated order number.
        let orders = pool.orders.iter().collect::<RoaringTreemap>().len();
        let repeated = pool.orders.len() as u64 - orders;
        sale.duplicates += (pool.takings.len() as u64 - distinct).max(repeated);

        if pool.exhausted {
            sale.undersold += u64::try_from(pool.initial).unwrap_or(0).saturating_sub(distinct);
        }
    }
    sale.sell_out_us = median_sell_out(pools, history, window);
    Some(sale)
}

/// How the buyers behaved within the window.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct BuyerCounts {
    /// Retries after a denied acquire.
    pub(crate) retries: u64,
    /// Orders submitted for the second time.
    pub(crate) doubles: u64,
    /// Operations rejected before requesting the lock.
    pub(crate) refused_before_lock: u64,
}

impl BuyerCounts {
    /// Counts one operation.
    pub(crate) fn count(&mut self, operation: &Operation) {
        if operation.flags & flags::RETRY != 0 {
            self.retries += 1;
        }
        if operation.flags & flags::DOUBLE != 0 {
            self.doubles += 1;
        }
        if operation.outcome == Outcome::Refused && operation.acquire_call == 0 {
            self.refused_before_lock += 1;
        }
    }
}

/// The median time in which a pool sold out, in microseconds. It does not include the pauses
/// between slices.
fn median_sell_out(pools: &[Pool], history: &History, window: Window<'_>) -> Option<f64> {
    let last_orders: OpSet = pools.iter().filter_map(|pool| pool.takings.last().copied()).collect();

    // The end of a pool's last order places its sale among the pauses, which only slices have.
    let holds = if window.is_sliced() { history.holds() } else { &[] };
    let ends: HashMap<_, _> = holds
        .iter()
        .filter(|hold| last_orders.contains(hold.op))
        .map(|hold| (hold.op, hold.end()))
        .collect();

    let times = pools.iter().filter_map(|pool| {
        let time = pool.sold_out_after?;
        let end = pool.takings.last().and_then(|op| ends.get(op));
        Some(time - end.map_or(0, |end| window.paused(end.saturating_sub(time), *end)))
    });
    median(times.map(|time| time as f64 / NANOS_PER_MICRO).collect())
}
