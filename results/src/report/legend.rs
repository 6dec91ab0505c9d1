//! How to read the matrix: one line for each column that it shows, and for the words that stand in place of figures.

use crate::report::matrix::Section;
use crate::run::RunResult;

/// What stands in place of a figure.
const INSTEAD: &str = "few: too few samples for that percentile; ≥: a lower bound, because operations were unfinished when the trial ended; cut: did not finish within the trial; no data: not measured; –: makes no sense here";

/// What a chance is where something was broken on purpose.
const FAULTED: &str =
    "with a fault, the chances are faults that struck a holder who could then meet another";

/// The lines that explain `sections` of `run`, each column once.
pub(crate) fn legend(run: &RunResult, sections: &[Section]) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for (name, meaning) in sections.iter().flat_map(|section| &section.meanings) {
        let line = format!("{name}: {meaning}");
        if !lines.contains(&line) {
            lines.push(line);
        }
    }
    let faults = run.cells.iter().any(|cell| cell.injections.is_some());
    lines.extend(faults.then(|| FAULTED.to_owned()));
    lines.push(INSTEAD.to_owned());
    lines
}
