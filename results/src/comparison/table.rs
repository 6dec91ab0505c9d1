//! A comparison as a table, for a terminal or for Markdown.

use std::io;

use crate::comparison::{CellChange, Change, Comparison, FIGURES, Outcome, Side};
use crate::run::metric::Metric;
use crate::run::wording::{DASH, NO_DATA};
use crate::text::escape::{markdown, plain};
use crate::text::grid::grid;
use crate::text::quantity::quantity;

/// Heads of the columns.
const COLUMNS: [&str; 6] = ["figure", "base", "candidate", "change", "95 %", "shown"];

/// How to read it.
const LEGEND: [&str; 3] = [
    "base, candidate: medians of the trials; change and 95 %: their ratio and its bootstrap interval",
    "shown: worse or better if a Mann-Whitney test over the trials, corrected for the number of cells (Holm), finds a change at 5 %; same: none is shown, and the interval says how large one might be",
    "violations: one more of the kinds that count is worse, whatever the speed",
];

/// Writes `comparison` as text for a terminal.
///
/// # Errors
///
/// Those of `out`.
pub fn text(comparison: &Comparison, out: &mut dyn io::Write) -> io::Result<()> {
    for line in head(comparison) {
        writeln!(out, "{}", plain(&line))?;
    }
    for cell in &comparison.cells {
        let rows: Vec<Vec<Vec<String>>> = rows(cell)
            .into_iter()
            .map(|row| row.into_iter().map(|place| vec![place]).collect())
            .collect();
        writeln!(out, "\n{}\n\n{}", plain(&title(cell)), grid(&COLUMNS, rows.iter(), 1))?;
        for note in notes(cell) {
            writeln!(out, "{}", plain(&note))?;
        }
    }
    writeln!(out)?;
    for line in LEGEND {
        writeln!(out, "{line}")?;
    }
    writeln!(out, "\n{}", conclusion(comparison))
}

/// Writes `comparison` as Markdown.
///
/// # Errors
///
/// Those of `out`.
pub fn markdown_text(comparison: &Comparison, out: &mut dyn io::Write) -> io::Result<()> {
    let mut lines = head(comparison).into_iter();
    if let Some(first) = lines.next() {
        writeln!(out, "# {}", markdown(&first))?;
    }
    for line in lines {
        writeln!(out, "\n- {}", markdown(&line))?;
    }
    writeln!(out, "\n**{}**", markdown(&conclusion(comparison)))?;
    for cell in &comparison.cells {
        writeln!(out, "\n## {}\n\n| {} |", markdown(&title(cell)), COLUMNS.join(" | "))?;
        writeln!(out, "|{}", "---|".repeat(COLUMNS.len()))?;
        for row in rows(cell) {
            let places: Vec<String> = row.iter().map(|place| markdown(place)).collect();
            writeln!(out, "| {} |", places.join(" | "))?;
        }
        writeln!(out)?;
        for note in notes(cell) {
            writeln!(out, "- {}", markdown(&note))?;
        }
    }
    writeln!(out, "\n## How to read it\n")?;
    for line in LEGEND {
        writeln!(out, "- {}", markdown(line))?;
    }
    Ok(())
}

/// What is compared, and what must be known first.
fn head(comparison: &Comparison) -> Vec<String> {
    let side = |side: &Side| match &side.variant {
        Some(variant) => format!("{variant} of {}", side.run),
        None => side.run.clone(),
    };
    let mut lines =
        vec![format!("{} against {}", side(&comparison.candidate), side(&comparison.base))];
    lines.extend(comparison.warnings.iter().map(|warning| format!("DO NOT TRUST: {warning}")));
    lines
        .extend(comparison.differences.iter().map(|difference| format!("not alike: {difference}")));
    lines.extend(comparison.controls.map(machine));
    lines.extend(comparison.unpaired.iter().cloned());
    lines
}

/// What the controls say of the machine.
fn machine((least, greatest): (f64, f64)) -> String {
    let (least, greatest) = (percent(least), percent(greatest));
    format!(
        "the controls, which are the same in both runs, changed by {least} .. {greatest} in grants/s: that much at least is the machine, not the lock"
    )
}

fn title(cell: &CellChange) -> String {
    if cell.base == cell.candidate {
        return cell.base.clone();
    }
    format!("{} -> {}", cell.base, cell.candidate)
}

fn rows(cell: &CellChange) -> Vec<Vec<String>> {
    let count = |count: Option<u64>| count.map_or_else(|| NO_DATA.to_owned(), |c| c.to_string());
    let safety = &cell.violations;
    let mut rows = vec![vec![
        "violations".to_owned(),
        count(safety.base),
        count(safety.candidate),
        String::new(),
        String::new(),
        word(safety.outcome).to_owned(),
    ]];
    // In the order of the figures, as the comparison was made.
    rows.extend(
        FIGURES.iter().zip(&cell.figures).map(|(figure, change)| row(figure.metric, change)),
    );
    rows
}

fn row(metric: Metric, change: &Change) -> Vec<String> {
    let value = |value: Option<f64>| match (value, change.outcome) {
        (Some(value), _) => metric.show(value),
        (None, Outcome::NotMeasured) => DASH.to_owned(),
        (None, _) => NO_DATA.to_owned(),
    };
    vec![
        change.figure.to_owned(),
        value(change.base),
        value(change.candidate),
        change.ratio.map(percent).unwrap_or_default(),
        change
            .interval
            .map(|(low, high)| format!("{} .. {}", percent(low), percent(high)))
            .unwrap_or_default(),
        shown(change),
    ]
}

fn shown(change: &Change) -> String {
    if let Some(looks) = change.looks {
        return format!("{}?", word(looks).to_lowercase());
    }
    match (change.outcome, change.p_adjusted) {
        (Outcome::NotMeasured, _) => DASH.to_owned(),
        (outcome @ (Outcome::Worse | Outcome::Better | Outcome::Same), Some(p)) => {
            format!("{} ({})", word(outcome), chance(p))
        }
        (outcome, _) => word(outcome).to_owned(),
    }
}

fn percent(ratio: f64) -> String {
    format!("{:+.1}%", (ratio - 1.0) * 100.0)
}

/// The chance that a difference is noise; never 0.
fn chance(p: f64) -> String {
    if p < 0.001 { "p <0.001".to_owned() } else { format!("p {p:.3}") }
}

/// Why something cannot be said, and which violations there are more of; each once.
fn notes(cell: &CellChange) -> Vec<String> {
    let mut notes: Vec<String> =
        cell.violations.why.iter().map(|why| format!("violations: {why}")).collect();
    let mut reasons: Vec<&str> =
        cell.figures.iter().filter_map(|change| change.why.as_deref()).collect();
    reasons.dedup();
    for reason in reasons {
        let of = cell.figures.iter().filter(|change| change.why.as_deref() == Some(reason));
        let names: Vec<&str> = of.map(|change| change.figure).collect();
        let note = format!("{}: {reason}", names.join(", "));
        if !notes.contains(&note) {
            notes.push(note);
        }
    }
    notes
}

const fn word(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::NotMeasured => "not measured",
        Outcome::Same => "same",
        Outcome::Better => "better",
        Outcome::NoData => NO_DATA,
        Outcome::Worse => "WORSE",
    }
}

/// The answer in one line.
fn conclusion(comparison: &Comparison) -> String {
    let of = |outcome: Outcome| {
        let has = |cell: &&CellChange| {
            cell.violations.outcome == outcome
                || cell.figures.iter().any(|change| change.outcome == outcome)
        };
        comparison.cells.iter().filter(has).count()
    };
    let looks_worse =
        |cell: &&CellChange| cell.figures.iter().any(|change| change.looks == Some(Outcome::Worse));
    let doubtful = comparison.cells.iter().filter(looks_worse).count();
    let (worse, unclear, cells) =
        (of(Outcome::Worse), of(Outcome::NoData), quantity(comparison.cells.len(), "cell"));
    match comparison.outcome() {
        Outcome::Worse => format!("worse in {worse} of {cells}"),
        Outcome::NoData if !comparison.has_figures() => {
            "no answer: no figure was measured".to_owned()
        }
        Outcome::NoData if unclear == 0 => "no answer, for the reasons at the top".to_owned(),
        Outcome::NoData if doubtful > 0 => {
            format!("no answer: what looks worse in {doubtful} of {cells} may be the machine")
        }
        Outcome::NoData => {
            format!("no answer: {unclear} of {cells} cannot be compared in full")
        }
        _ => format!("not shown to be worse in any of {cells}"),
    }
}
