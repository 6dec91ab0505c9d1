//! Draws a trend as SVG: for each cell, its values, change points and mean levels.

use text::escape::plain;
use text::lang::{Lang, tr};
use text::svg::{Attributes, Px, Svg};

use super::story::range;
use super::{Drift, Series, Trend};

const WIDTH: f64 = 1000.0;
const MARGIN: f64 = 28.0;
/// The left edge of the plot. The labels of the minimum and maximum are to the left of it.
const LEFT: f64 = 120.0;
const RIGHT: f64 = WIDTH - MARGIN;
/// Height of a cell's plot. `ROW` also includes its captions.
const CHART: f64 = 90.0;
const ROW: f64 = 150.0;
/// Height of the title.
const TITLE: f64 = 64.0;

const STYLE: &str = "<style>
text { font: 12px system-ui, -apple-system, 'Segoe UI', 'DejaVu Sans', sans-serif; fill: #1f2937; }
.page { fill: #ffffff; }
.title { font-size: 18px; font-weight: 700; }
.strong { font-weight: 700; }
.faint { fill: #6b7280; font-size: 11px; }
.end { text-anchor: end; }
.chart { fill: #f3f4f6; }
.value { fill: #2563eb; }
.level { stroke: #2563eb; stroke-width: 2; stroke-opacity: 0.5; }
.break { stroke: #9ca3af; stroke-width: 1; stroke-dasharray: 3 3; }
.worse { stroke: #dc2626; stroke-width: 2; }
.better { stroke: #059669; stroke-width: 2; }
@media (prefers-color-scheme: dark) {
  text { fill: #e5e7eb; }
  .page { fill: #0d1117; }
  .chart { fill: #161b22; }
  .faint { fill: #9ca3af; }
}
</style>
";

/// Draws `trend`; the same trend always gives the same bytes.
pub fn svg(trend: &Trend, lang: Lang) -> String {
    let height = TITLE + trend.cells.len() as f64 * ROW + MARGIN;
    let w = Px(WIDTH);
    let h = Px(height);
    let view = format!("0 0 {w} {h}");
    let attributes: Attributes<'_> = &[
        ("xmlns", &"http://www.w3.org/2000/svg"),
        ("viewBox", &view),
        ("width", &w),
        ("height", &h),
        ("role", &"img"),
    ];

    let title = trend.title(lang);
    let mut svg = Svg::default();
    svg.group("svg", attributes, |svg| {
        svg.words("title", &[], &title);
        svg.verbatim(STYLE);
        svg.empty("rect", &[("class", &"page"), ("width", &w), ("height", &h)]);
        svg.text("title", (MARGIN, 38.0), &title);

        let mut top = TITLE;
        for series in &trend.cells {
            row(svg, trend, series, top, lang);
            top += ROW;
        }

        let span = [trend.runs.first(), trend.runs.last()];
        let span: Vec<String> = span.into_iter().flatten().map(|run| plain(run)).collect();
        let span = span.join(lang.pick(" to ", " 至 "));
        let words = tr!(
            lang,
            "{span}; dashed line: not comparable with the previous run",
            "{span}；虚线：与上一次运行不可比"
        );
        svg.text("faint", (MARGIN, height - 14.0), &words);
    });
    svg.finish()
}

fn row(svg: &mut Svg, trend: &Trend, series: &Series, top: f64, lang: Lang) {
    svg.text("strong", (MARGIN, top + 12.0), &plain(&series.cell));
    let top = top + 22.0;
    svg.rect("chart", (LEFT, top), (RIGHT - LEFT, CHART), 4);

    let known: Vec<f64> = series.values.iter().flatten().copied().collect();
    let Some((least, greatest)) = range(&known) else {
        let words =
            lang.pick("no data: no run measured it", "无数据：没有任何一次运行测量过该指标");
        svg.text("faint", (LEFT + 8.0, top + 20.0), words);
        return;
    };

    svg.text("faint end", (LEFT - 8.0, top + 12.0), &trend.show(greatest));
    svg.text("faint end", (LEFT - 8.0, top + CHART - 4.0), &trend.show(least));

    let frame = Frame { top, least, greatest, runs: trend.runs.len() };
    for change in &trend.breaks {
        let x = frame.between(change.run);
        svg.line("break", (x, top), (x, top + CHART));
    }
    levels(svg, series, &frame);
    for (run, value) in series.values.iter().enumerate() {
        if let Some(value) = value {
            svg.circle("value", (frame.x(run), frame.y(*value)), 3);
        }
    }
    changes(svg, trend, series, &frame, lang);
}

/// Draws the mean levels between change points.
fn levels(svg: &mut Svg, series: &Series, frame: &Frame) {
    for (place, shift) in series.changes.iter().enumerate() {
        let before = place.checked_sub(1).map_or(0, |place| series.changes[place].run);
        let after = series.changes.get(place + 1).map_or(frame.runs, |next| next.run);
        let line = |from: usize, to: usize, level: f64, svg: &mut Svg| {
            let y = frame.y(level);
            svg.line("level", (frame.between(from), y), (frame.between(to), y));
        };
        line(before, shift.run, shift.before, svg);
        line(shift.run, after, shift.after, svg);
    }
}

fn changes(svg: &mut Svg, trend: &Trend, series: &Series, frame: &Frame, lang: Lang) {
    for shift in &series.changes {
        let x = frame.between(shift.run);
        let class = if shift.worse { "worse" } else { "better" };
        svg.line(class, (x, frame.top), (x, frame.top + CHART));
    }

    for Drift { last_run, shift } in &series.drifts {
        let class = if shift.worse { "worse" } else { "better" };
        let start = (frame.x(shift.run), frame.y(shift.before));
        svg.line(class, start, (frame.x(*last_run), frame.y(shift.after)));
    }

    let words = trend.changes(series, lang).join(lang.pick("; ", "；"));
    svg.text("faint", (LEFT, frame.top + CHART + 16.0), &words);
}

/// Maps runs and values to the coordinates of one plot.
struct Frame {
    top: f64,
    least: f64,
    greatest: f64,
    runs: usize,
}

impl Frame {
    fn step(&self) -> f64 {
        (RIGHT - LEFT) / self.runs as f64
    }

    fn x(&self, run: usize) -> f64 {
        LEFT + (run as f64 + 0.5) * self.step()
    }

    /// The x coordinate midway between `run` and its predecessor.
    fn between(&self, run: usize) -> f64 {
        LEFT + run as f64 * self.step()
    }

    fn y(&self, value: f64) -> f64 {
        let share = if self.greatest > self.least {
            (value - self.least) / (self.greatest - self.least)
        } else {
            0.5
        };
        // A fitted line can end beyond the values.
        self.top + CHART - 8.0 - share.clamp(0.0, 1.0) * (CHART - 16.0)
    }
}
