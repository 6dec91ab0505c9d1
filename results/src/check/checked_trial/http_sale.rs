//! The parts of checking a trial that differ for an application, whose history has no holds.

use std::path::Path;

use crate::analysis::checker::History;
use crate::analysis::window::Window;
use crate::check::trial_result::TrialMetrics;
use crate::history::HistoryError;
use crate::history::event::Outcome;
use crate::history::trial::TrialFacts;
use crate::http_sale::balance::{Anomaly, Balance};
use crate::http_sale::books::Books;
use crate::http_sale::{Discrepancies, HttpSale, purchase};
use crate::workload::sale::Sale;

/// Adds the sale with these `books` to `history`.
pub(super) fn attach(
    history: &mut History,
    books: Books,
    directory: &Path,
    facts: &TrialFacts,
) -> Result<(), HistoryError> {
    let sale = HttpSale::new(books, purchase::read(directory, facts)?);
    history.encounters.http_sale = Some(sale.into());
    Ok(())
}

/// Counts `sold` replies in place of acquisitions, and removes the metrics that need those.
pub(super) fn measure(sale: &HttpSale, facts: &TrialFacts, figures: &mut TrialMetrics) {
    let window = Window { start: facts.window_start, end: facts.window_end };
    let sold = sale.purchases.iter().filter(|it| it.outcome == Outcome::Granted);
    figures.grants = sold.filter(|it| window.holds(it.ended)).count() as u64;
    figures.throughput = figures.grants as f64 / window.seconds();
    (figures.locks, figures.locks_seen) = (None, None);
    (figures.jain, figures.availability) = (None, None);
    (figures.commands, figures.bytes, figures.server_cpu_us) = (None, None, None);
    (figures.syncs, figures.sync_us, figures.watches) = (None, None, None);
    (figures.agent_cpu_us, figures.server_requests) = (None, None);
    if sale.books.rows.is_none() {
        return;
    }
    figures.sale = Some(Sale {
        sold: sale.total(|it| it.orders),
        rounds: sale.balances.len() as u64,
        orders_per_second: Some(figures.throughput),
        undersold: sale.total(Balance::undersold),
        duplicates: sale.total(|it| it.count(Anomaly::DuplicateOrder)),
        ..Sale::default()
    });
    figures.activity.get_or_insert_default().discrepancies = Some(Discrepancies {
        unordered: sale.total(Balance::unordered),
        rejected_orders: sale.total(|it| it.rejected_orders),
    });
}
