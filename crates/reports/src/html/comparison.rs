//! The HTML page that compares two sets of results.

use std::io;

use askama::Template;
use results::comparison::assessed::{Assessed, AssessedCell};
use results::comparison::{Outcome, table};
use text::lang::Lang;

use crate::html::page;

/// The largest relative change that the bar of a confidence interval can show, in either direction:
/// 0.5 means −50% to +50%.
const RANGE: f64 = 0.5;

#[derive(Template)]
#[template(path = "comparison.html", whitespace = "minimize")]
struct Page<'c> {
    comparison: Assessed<'c>,
    lang: Lang,
    head: Vec<String>,
    conclusion: String,
    columns: [&'static str; 6],
    legend: [&'static str; 3],
}

struct Row {
    texts: Vec<String>,
    status: &'static str,
    ratio: Option<f64>,
    /// The positions of the interval's start, the ratio and the interval's end, in percent of the
    /// bar.
    bar: Option<[f64; 3]>,
}

/// Writes `comparison` as one offline page.
pub fn write_comparison(
    comparison: Assessed<'_>,
    lang: Lang,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    let head = table::head(&comparison, lang);
    let conclusion = table::conclusion(comparison, lang);
    page::write(
        &Page {
            comparison,
            lang,
            head,
            conclusion,
            columns: table::columns(lang),
            legend: table::legend(&comparison, lang),
        },
        out,
    )
}

impl Page<'_> {
    fn status(&self) -> &'static str {
        let open = !table::unresolved(self.comparison).is_empty();
        status(self.comparison.outcome().max(if open { Outcome::NoData } else { Outcome::Same }))
    }

    fn rows(&self, cell: &AssessedCell<'_>) -> Vec<Row> {
        let position = |ratio: f64| (50.0 + 50.0 * (ratio - 1.0) / RANGE).clamp(0.0, 100.0);
        let metrics = table::in_order(cell).map(|change| {
            let is_open = cell.is_inconclusive(change)
                || change.outcome == Outcome::Worse && cell.tolerates(change.figure);
            (if is_open { Outcome::NoData } else { change.outcome }, change.ratio, change.interval)
        });

        let changes = [(cell.violations.outcome, None, None)].into_iter().chain(metrics);
        let rows = table::rows(*cell, self.lang).into_iter().zip(changes);
        rows.map(|(texts, (outcome, ratio, interval))| Row {
            texts,
            status: status(outcome),
            ratio,
            bar: ratio.zip(interval).map(|(ratio, (low, high))| [low, ratio, high].map(position)),
        })
        .collect()
    }
}

const fn status(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::Worse => "violated",
        Outcome::NoData => "unknown",
        Outcome::Better | Outcome::Same => "valid",
        Outcome::NotMeasured => "none",
    }
}
