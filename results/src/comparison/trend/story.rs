//! A trend as text, for a terminal.

use super::{Series, Trend};
use crate::stats::change_points::P_MAX;
use crate::text::escape::plain;
use crate::text::quantity::quantity;

/// Sparkline characters, from the minimum to the maximum of a series.
const HEIGHTS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

/// Renders the trend as text: a sparkline and the change points of each cell, then the changes of
/// set-up.
pub fn text(trend: &Trend) -> String {
    let mut lines = vec![trend.title()];
    for series in &trend.cells {
        lines.extend([String::new(), plain(&series.cell)]);
        lines.extend(cell(trend, series));
    }
    if !trend.breaks.is_empty() {
        lines.extend([String::new(), "runs not comparable with the previous run:".to_owned()]);
    }
    for change in &trend.breaks {
        lines.push(format!("  {}", plain(&trend.runs[change.run])));
        lines.extend(change.differences.iter().map(|one| format!("    {}", plain(one))));
    }
    lines.push(String::new());
    lines.push(format!(
        "a change is a level shift with p < {P_MAX} in a t-test (E-divisive means); \
         if the run is not comparable with the previous one, the different setup may be the cause"
    ));
    lines.join("\n") + "\n"
}

fn cell(trend: &Trend, series: &Series) -> Vec<String> {
    let known: Vec<f64> = series.values.iter().flatten().copied().collect();
    let Some((least, greatest)) = range(&known) else {
        return vec!["  no data: no run measured it".to_owned()];
    };
    let heights: String =
        series.values.iter().map(|value| height(*value, least, greatest)).collect();
    let (low, high) = (trend.show(least), trend.show(greatest));
    let mut lines =
        vec![format!("  {heights}  {low} to {high}, {}", quantity(known.len(), "value"))];
    if series.changes.is_empty() {
        lines.push("  no change detected".to_owned());
    }
    for shift in &series.changes {
        let run = plain(&trend.runs[shift.run]);
        lines.push(format!("  from {run} on {}", shift.describe(trend)));
    }
    lines
}

/// The minimum and maximum of `values`; `None` if empty.
pub(super) fn range(values: &[f64]) -> Option<(f64, f64)> {
    let least = values.iter().copied().reduce(f64::min)?;
    Some((least, values.iter().copied().fold(least, f64::max)))
}

fn height(value: Option<f64>, least: f64, greatest: f64) -> char {
    let Some(value) = value else { return ' ' };
    if greatest <= least {
        return HEIGHTS[0];
    }
    let reached = |place: usize| least + (greatest - least) * place as f64 / HEIGHTS.len() as f64;
    let highest = (0..HEIGHTS.len()).rev().find(|place| value >= reached(*place));
    HEIGHTS[highest.unwrap_or_default()]
}
