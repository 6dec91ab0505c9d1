//! One lane of the diagram: its caption, bars and markers.

use text::lang::tr;
use text::svg::Svg;

use super::bars::Bars;
use super::frame::{Frame, HOLD, MARGIN, ROW, WIDTH};
use super::signs::Signs;
use crate::trace::Trace;
use crate::trace::lane::{Lane, letter};

/// The padding above the labels of a lane and below its leases.
const PADDING: f64 = 12.0;
/// The line height of a lane's caption.
const LINE: f64 = 16.0;

/// The layout of one lane.
pub(super) struct Strip<'t> {
    place: usize,
    lane: &'t Lane,
    signs: Signs<'t>,
    /// The lines of its caption, each with its CSS class.
    name: Vec<(&'static str, String)>,
}

impl<'t> Strip<'t> {
    /// Lays out the lane of `trace` with index `place`. Labels avoid the vertical line at `avoid`.
    pub(super) fn of(
        trace: &'t Trace<'_>,
        place: usize,
        frame: &Frame,
        avoid: Option<f64>,
    ) -> Self {
        let lane = &trace.lanes[place];
        let moments = trace.moments.iter().filter(|moment| moment.lane == place);
        Self {
            place,
            lane,
            signs: Signs::of(frame, moments, avoid, trace.lang()),
            name: name(trace, lane),
        }
    }

    /// The offset of its first bar from its top.
    fn first_bar(&self) -> f64 {
        PADDING + ROW * f64::from(self.signs.rows().max(1))
    }

    pub(super) fn height(&self) -> f64 {
        let bars = self.lane.holds.len().max(1) as f64;
        let named = PADDING + self.name.len() as f64 * LINE;
        (self.first_bar() + bars * HOLD).max(named) + PADDING
    }

    /// Draws its background.
    pub(super) fn background(&self, svg: &mut Svg, top: f64) {
        let size = (WIDTH - 2.0 * MARGIN + 16.0, self.height());
        svg.rect("lane", (MARGIN - 8.0, top), size, 6);
    }

    /// Draws the lane, starting at `top`.
    pub(super) fn draw(&self, svg: &mut Svg, trace: &Trace<'_>, frame: &Frame, top: f64) {
        self.draw_name(svg, top + PADDING);

        let first = top + self.first_bar();
        let ruler = &trace.ruler;
        let mut bars = Bars { svg: &mut *svg, frame, ruler, lane: self.lane };
        let mut tops = Vec::new();
        for (row, hold) in self.lane.holds.iter().enumerate() {
            let top = first + HOLD * row as f64;
            bars.hold(hold, top);
            tops.push((hold.key, top));
        }
        if tops.is_empty() {
            // An operation that acquired nothing has only its wait.
            let key = self.lane.events.first().map_or(0, |event| event.key);
            bars.wait(key, self.lane.end(), first);
            tops.push((key, first));
        }

        self.signs.draw(svg, ruler, &tops);
    }

    fn draw_name(&self, svg: &mut Svg, top: f64) {
        let badge = if self.lane.named { "badge" } else { "badge between" };
        let x = MARGIN + 13.0;
        let y = top + 13.0;
        svg.circle(badge, (x, y), 13);
        svg.text("letter middle", (x, y + 4.5), &letter(self.place));

        let mut y = top + 12.0;
        for (class, words) in &self.name {
            svg.text(class, (MARGIN + 36.0, y), words);
            y += LINE;
        }
    }
}

/// The caption of a lane: its worker, operation, agent and keys.
fn name(trace: &Trace<'_>, lane: &Lane) -> Vec<(&'static str, String)> {
    let operation = lane.op.sequence();
    let agent = lane.agent;
    let instance = lane.instance;
    let mut lines = vec![
        ("strong", format!("worker {}", lane.op.worker())),
        ("plain", tr!(trace.lang(), "operation {operation}", "操作 {operation}")),
        (
            "faint",
            tr!(
                trace.lang(),
                "agent {agent}, instance {instance}",
                "agent {agent}，实例 {instance}"
            ),
        ),
    ];

    let keys: Vec<String> = lane.holds.iter().map(|hold| hold.key.to_string()).collect();
    if !keys.is_empty() {
        let keys = keys.join(trace.lang().pick(", ", "、"));
        lines.push(("faint", tr!(trace.lang(), "key {keys}", "键 {keys}")));
    }
    lines.extend(trace.role(lane).map(|role| ("faint", role.to_owned())));
    lines
}
