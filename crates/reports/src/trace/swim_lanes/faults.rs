//! Draws faults: one row with a bar for each, and shading over the lanes that it affected.

use text::lang::tr;
use text::svg::Svg;

use super::frame::{Frame, LEFT, MARGIN, RIGHT, WIDTH, width_of};
use crate::trace::Trace;
use crate::trace::fault_window::FaultWindow;
use crate::trace::ruler::Ruler;

/// Height of a row.
const ROW: f64 = 22.0;
/// Height of its bar.
const BAR: f64 = 16.0;
/// The minimum width of a bar, so that instantaneous faults are visible.
const WIDTH_MIN: f64 = 4.0;

/// The total height of the fault rows of `trace`.
pub(super) fn height(trace: &Trace<'_>) -> f64 {
    match trace.faults.len() {
        0 => 0.0,
        rows => rows as f64 * ROW + 8.0,
    }
}

/// Draws the background of the rows, starting at `top`.
pub(super) fn background(svg: &mut Svg, trace: &Trace<'_>, top: f64) {
    let height = height(trace);
    if height > 0.0 {
        svg.rect("lane", (MARGIN - 8.0, top), (WIDTH - 2.0 * MARGIN + 16.0, height), 6);
        svg.text("strong", (MARGIN, top + 19.0), trace.lang().pick("faults", "故障"));
    }
}

/// Draws the rows, starting at `top`.
pub(super) fn rows(svg: &mut Svg, trace: &Trace<'_>, frame: &Frame, mut top: f64) {
    for window in &trace.faults {
        top += ROW;
        row(svg, window, frame, &trace.ruler, top - 4.0);
    }
}

fn row(svg: &mut Svg, window: &FaultWindow, frame: &Frame, ruler: &Ruler, level: f64) {
    let (from, width) = extent(window, frame);
    svg.rect("fault", (from, level - BAR + 4.0), (width, BAR), 2);

    // The label gives the times only if the start of the fault is outside the diagram.
    let lang = ruler.lang();
    let begun = ruler.instant(window.from);
    let when = match window.to {
        _ if frame.span().0 <= window.from => String::new(),
        Some(to) if !window.is_instant() => {
            let ended = ruler.instant(to);
            tr!(lang, ", from {begun} to {ended}", "，从 {begun} 到 {ended}")
        }
        _ => tr!(lang, ", at {begun}", "，发生于 {begun}"),
    };
    let fault = &window.fault;
    let target = lang.show(&window.target);
    let words = tr!(lang, "{fault}: {target}{when}", "{fault}：{target}{when}");

    // Put the label after the bar, or else before it, or else on it.
    let room = width_of(&words) * 1.1;
    let after = from + width + 8.0;
    if after + room <= RIGHT {
        svg.text("fault-word", (after, level), &words);
    } else if from - 8.0 - room >= LEFT {
        svg.text("fault-word end", (from - 8.0, level), &words);
    } else {
        svg.text("fault-word", (from + 6.0, level), &words);
    }
}

/// Shades the lanes that each fault affected. `lanes` has the top and height of each lane.
pub(super) fn shades(svg: &mut Svg, trace: &Trace<'_>, frame: &Frame, lanes: &[(f64, f64)]) {
    for window in trace.faults.iter().filter(|it| it.to.is_none_or(|to| to >= frame.span().0)) {
        let (from, width) = extent(window, frame);
        for (place, (top, height)) in lanes.iter().enumerate() {
            if window.lanes.as_ref().is_none_or(|hit| hit.contains(&place)) {
                svg.rect("fault-shade", (from, *top), (width, *height), 0);
            }
        }
    }
}

/// The left edge and width of a fault's bar.
fn extent(window: &FaultWindow, frame: &Frame) -> (f64, f64) {
    let from = frame.x(window.from);
    let to = window.to.map_or(RIGHT, |to| frame.x(to));
    (from.min(RIGHT - WIDTH_MIN), (to - from).max(WIDTH_MIN))
}
