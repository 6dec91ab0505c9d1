//! The matrix that people decide by, before any format: sections, columns, rows and footnotes, in words.

use crate::report::column::{Column, Lines};
use crate::report::columns::{columns, is_closed};
use crate::report::footnote::footnote;
use crate::report::remarks::remarks;
use crate::run::wording::DASH;
use crate::run::{CellResult, RunResult};

/// The cells of one workload under one load.
pub(crate) struct Section {
    /// What they have in common.
    pub(crate) title: String,
    /// Heads of the columns; they may have several lines.
    pub(crate) columns: Vec<&'static str>,
    /// The columns with figures: their names, and what they mean.
    pub(crate) meanings: Vec<(String, &'static str)>,
    /// One row per cell.
    pub(crate) rows: Vec<Vec<Lines>>,
    /// What others felt of the cells, one line for each that was asked.
    pub(crate) remarks: Vec<String>,
    /// What the rows do not say, line by line.
    pub(crate) footnotes: Vec<Lines>,
}

/// A field of the matrix and how to read it.
type Axis = (&'static str, fn(&CellResult) -> &str);

const VARIANT: &str = "variant";

const AXES: [Axis; 5] = [
    ("caller", |cell| &cell.head.caller),
    ("guard", |cell| &cell.head.guard),
    ("fault", |cell| cell.head.fault_label()),
    (VARIANT, |cell| cell.head.variant.as_deref().unwrap_or(DASH)),
    ("sweep", |cell| cell.head.swept.as_deref().unwrap_or(DASH)),
];

/// The sections of `run`, in the order of its cells.
pub(crate) fn sections(run: &RunResult) -> Vec<Section> {
    let mut groups: Vec<Vec<&CellResult>> = Vec::new();
    for cell in &run.cells {
        let same = |group: &&mut Vec<&CellResult>| {
            let (one, other) = (&group[0].head, &cell.head);
            one.workload_label() == other.workload_label() && one.load_label() == other.load_label()
        };
        match groups.iter_mut().find(same) {
            Some(group) => group.push(cell),
            None => groups.push(vec![cell]),
        }
    }
    groups.iter().map(|group| section(run.place(), group)).collect()
}

fn section(run: &str, cells: &[&CellResult]) -> Section {
    let head = &cells[0].head;
    let (mut fixed, mut axes) = (Vec::new(), Vec::new());
    for (name, value) in AXES {
        if cells.iter().all(|cell| value(cell) == value(cells[0])) {
            // An axis that the scenario does not have is not worth a word.
            if value(cells[0]) != DASH {
                fixed.push(format!("{name} {}", value(cells[0])));
            }
        } else if name != VARIANT || !said_by_strategy(cells, value) {
            axes.push((name, value));
        }
    }
    let mut title =
        format!("{} under load {}: {}", head.workload_label(), head.load_label(), fixed.join(", "));
    if is_closed(cells[0]) {
        title.push_str(
            "; each caller waits for its own answer, so times are service times without a queue",
        );
    }
    let figures = columns(cells);
    let mut footnotes = Vec::new();
    let rows = cells.iter().map(|cell| row(run, cell, &axes, &figures, &mut footnotes)).collect();
    let names = axes.iter().map(|(name, _)| *name);
    let columns =
        ["strategy"].into_iter().chain(names).chain(figures.iter().map(|column| column.head));
    let remarks = cells.iter().flat_map(|cell| remarked(cell, &axes)).collect();
    let meanings = figures.iter().map(|column| (column.name(), column.meaning)).collect();
    Section { title, columns: columns.collect(), meanings, rows, remarks, footnotes }
}

/// Whether the value follows from the strategy, so that a column of it would say nothing new.
fn said_by_strategy(cells: &[&CellResult], value: fn(&CellResult) -> &str) -> bool {
    cells.iter().all(|one| {
        let same = |other: &&&CellResult| other.head.strategy_label() == one.head.strategy_label();
        cells.iter().filter(same).all(|other| value(other) == value(one))
    })
}

/// The remarks on `cell`, each with its name among the cells of its section.
fn remarked(cell: &CellResult, axes: &[Axis]) -> Vec<String> {
    let values = axes.iter().map(|(_, value)| value(cell));
    let names: Vec<&str> = [cell.head.strategy_label()].into_iter().chain(values).collect();
    let name = names.join(" ");
    remarks(cell).into_iter().map(|remark| format!("{name}: {remark}")).collect()
}

fn row(
    run: &str,
    cell: &CellResult,
    axes: &[Axis],
    figures: &[Column],
    footnotes: &mut Vec<Lines>,
) -> Vec<Lines> {
    let mut row = vec![vec![cell.head.strategy_label().to_owned()]];
    row.extend(axes.iter().map(|(_, value)| vec![value(cell).to_owned()]));
    let mut cells: Vec<Lines> = if cell.head.applicable {
        figures.iter().map(|column| (column.show)(cell)).collect()
    } else {
        vec![vec![DASH.to_owned()]; figures.len()]
    };
    let notes = if cell.head.applicable {
        footnote(run, cell)
    } else {
        vec![format!(
            "not applicable: {}",
            cell.head.reason.as_deref().unwrap_or("no reason given")
        )]
    };
    if !notes.is_empty() {
        cells[0][0] = format!("{} [{}]", cells[0][0], mark(notes, footnotes));
    }
    row.append(&mut cells);
    row
}

/// The number of the footnote `note`, which rows may share.
fn mark(note: Lines, footnotes: &mut Vec<Lines>) -> usize {
    let place = footnotes.iter().position(|known| *known == note).unwrap_or_else(|| {
        footnotes.push(note);
        footnotes.len() - 1
    });
    place + 1
}
