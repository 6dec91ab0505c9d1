//! Draws a trace as a swim-lane diagram: one lane per operation, with its holds, leases and
//! resource accesses, and a marker at the violation.
//!
//! The output is a self-contained SVG without scripts or external references. The same trace always
//! gives the same bytes.
//!
//! `Frame` maps times to x coordinates. Each lane is laid out as a `Strip` before anything is
//! drawn, because its height depends on the rows that its labels need. A strip draws its holds with
//! `bars` and its events with `signs`. `faults` adds a row for each fault above the lanes.

use frame::{Frame, MARGIN, RIGHT, WIDTH, width_of, wrapped};
use strip::Strip;
use text::escape::plain;
use text::grid::hanging;
use text::lang::{Lang, tr};
use text::message::text;
use text::svg::{Attributes, Px, Svg};

use crate::trace::Trace;

mod bars;
mod faults;
mod frame;
mod labels;
mod legend;
mod signs;
mod strip;
pub(crate) mod style;

/// Characters in a full-width line of text.
const LINE: usize = 150;
/// Characters in a full-width line of small text.
const SMALL_LINE: usize = 165;
/// Height of a line of text.
const TEXT: f64 = 20.0;
/// The gap between two lanes.
const BETWEEN: f64 = 10.0;

/// Draws `trace`.
pub fn svg(trace: &Trace<'_>) -> String {
    let light = style::LIGHT;
    let dark = style::DARK;
    draw(
        trace,
        &trace.title(),
        &format!("<style>{light}@media (prefers-color-scheme: dark) {{{dark}}}\n</style>\n"),
    )
}

/// Draws `trace` without a style sheet, for a page that already has the rules.
pub(crate) fn unstyled(trace: &Trace<'_>, title: &str) -> String {
    draw(trace, title, "")
}

fn draw(trace: &Trace<'_>, title: &str, style: &str) -> String {
    let mut drawing = Svg::default();
    let mut y = head(&mut drawing, trace, title, MARGIN + 14.0);
    if !trace.lanes.is_empty() {
        y = body(&mut drawing, trace, y + 26.0);
    }
    let height = foot(&mut drawing, trace, y + 42.0);
    page(trace, title, height, &drawing.finish(), style)
}

fn page(trace: &Trace<'_>, title: &str, height: f64, drawn: &str, style: &str) -> String {
    let mut svg = Svg::default();
    let width = Px(WIDTH);
    let height = Px(height);
    let view = format!("0 0 {width} {height}");
    let space = "http://www.w3.org/2000/svg";
    let lang = trace.lang();
    let attributes: Attributes<'_> = &[
        ("xmlns", &space),
        ("viewBox", &view),
        ("width", &width),
        ("height", &height),
        ("role", &"img"),
    ];
    // The language selects the Chinese forms of characters that Japanese shares.
    let chinese: Attributes<'_> = if lang == Lang::Zh { &[("xml:lang", &"zh-CN")] } else { &[] };

    svg.group("svg", &[attributes, chinese].concat(), |svg| {
        svg.words("title", &[], title);
        svg.words("desc", &[], &lang.show(&trace.subject.violation.what));
        svg.verbatim(style);
        svg.empty("rect", &[("class", &"page"), ("width", &width), ("height", &height)]);
        svg.verbatim(drawn);
    });
    svg.finish()
}

/// Draws the title and description, and returns the y coordinate below them.
fn head(svg: &mut Svg, trace: &Trace<'_>, title: &str, y: f64) -> f64 {
    svg.text("title", (MARGIN, y), title);
    let y = lines(svg, "faint", y + 4.0, SMALL_LINE, &trace.place());
    let what = trace.lang().show(&trace.subject.violation.what);
    let y = prose(svg, "what", y + 8.0, &what, trace.lang());
    y + 18.0
}

/// Draws the explanation and the commands that show the trace and replay its trial. Returns the
/// height of the diagram.
fn foot(svg: &mut Svg, trace: &Trace<'_>, y: f64) -> f64 {
    let lang = trace.lang();
    svg.text("why strong", (MARGIN, y), &text!(lang, "trace-why"));
    let sentences = trace.why.split_inclusive(lang.pick(". ", "。"));
    let y = sentences.fold(y + 2.0, |y, words| prose(svg, "why", y, words.trim_end(), lang));
    let mut y = lines(svg, "command", y + 6.0, SMALL_LINE, &trace.command());
    if let Some(replay) = trace.subject.replay {
        y = lines(svg, "command", y, SMALL_LINE, replay);
    }
    y + MARGIN - 6.0
}

/// Like [`lines`], for sentences in `lang`. Chinese also breaks between characters.
fn prose(svg: &mut Svg, class: &str, y: f64, words: &str, lang: Lang) -> f64 {
    if lang == Lang::En {
        return lines(svg, class, y, LINE, words);
    }
    hanging("", &plain(words), LINE).lines().fold(y, |y, line| lines(svg, class, y, LINE, line))
}

/// Draws `words` below `y`, wrapped at `columns` characters. Returns the baseline of the last line.
fn lines(svg: &mut Svg, class: &str, mut y: f64, columns: usize, words: &str) -> f64 {
    for line in wrapped(&plain(words), columns) {
        y += TEXT;
        svg.text(class, (MARGIN, y), &line);
    }
    y
}

/// Draws the lanes, axis and legend from `top` down, and returns their bottom.
fn body(svg: &mut Svg, trace: &Trace<'_>, top: f64) -> f64 {
    let frame = Frame::around(trace.span);
    let line = trace.breach.map(|breach| frame.x(breach.from));
    let strips: Vec<Strip<'_>> =
        (0..trace.lanes.len()).map(|place| Strip::of(trace, place, &frame, line)).collect();

    let mut bottom = top + faults::height(trace);
    if trace.faults.is_empty() {
        bottom -= BETWEEN;
    }
    // The top and the height of each lane.
    let mut places = Vec::new();
    for strip in &strips {
        places.push((bottom + BETWEEN, strip.height()));
        bottom += BETWEEN + strip.height();
    }

    // Later elements cover earlier ones, so draw from the back to the front.
    faults::background(svg, trace, top);
    for (strip, (top, _)) in strips.iter().zip(&places) {
        strip.background(svg, *top);
    }
    faults::shades(svg, trace, &frame, &places);
    axis(svg, trace, &frame, (top, bottom));
    faults::rows(svg, trace, &frame, top);
    for (strip, (top, _)) in strips.iter().zip(&places) {
        strip.draw(svg, trace, &frame, *top);
    }

    mark_violation(svg, trace, &frame, (top, bottom));
    legend::draw(svg, bottom + 54.0, trace.lang());
    bottom + 54.0
}

fn axis(svg: &mut Svg, trace: &Trace<'_>, frame: &Frame, (top, bottom): (f64, f64)) {
    let (from, to) = frame.span();
    for (at, words) in trace.ruler.marks(from, to) {
        let x = frame.x(at);
        svg.line("grid", (x, top), (x, bottom + 6.0));
        svg.text("mark middle", (x, bottom + 20.0), &words);
    }
    svg.text("faint", (MARGIN, bottom + 20.0), &text!(trace.lang(), "trace-axis"));
}

/// Marks the start and duration of the violation.
fn mark_violation(svg: &mut Svg, trace: &Trace<'_>, frame: &Frame, (top, bottom): (f64, f64)) {
    let Some(breach) = &trace.breach else { return };
    let from = frame.x(breach.from);
    let to = frame.x(breach.to);
    let top = top - 8.0;
    if to - from > 1.0 {
        svg.rect("breach", (from, top), (to - from, bottom - top), 0);
    }
    svg.line("breach-line", (from, top), (from, bottom));

    let lang = trace.lang();
    let at = trace.ruler.instant(breach.from);
    let what = lang.show(breach.words);
    let mut words = tr!(lang, "{at}: {what}", "{at}：{what}");
    if breach.to > breach.from {
        words += lang.pick(", for ", "，持续 ");
        words += &trace.ruler.length(breach.to - breach.from);
    }

    let beyond = from + width_of(&words) * 1.3 > RIGHT;
    let class = if beyond { "breach-word end" } else { "breach-word" };
    svg.text(class, (from, top - 6.0), &words);
}
