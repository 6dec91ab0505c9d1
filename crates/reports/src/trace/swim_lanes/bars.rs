//! The bars of a lane: wait, possible hold, definite hold, and lease.
//!
//! A lane shows one operation. It definitely holds the lock from the reply to its acquire until it
//! sends the release, and possibly from the acquire request until the reply to the release.

use history::event::Nanos;
use history::hold::Hold;
use text::message::text;
use text::svg::Svg;

use super::frame::{BAR, Frame, LEFT, RIGHT, width_of};
use crate::trace::lane::Lane;
use crate::trace::ruler::Ruler;

/// Draws the bars of one lane.
pub(super) struct Bars<'a> {
    pub(super) svg: &'a mut Svg,
    pub(super) frame: &'a Frame,
    pub(super) ruler: &'a Ruler,
    pub(super) lane: &'a Lane,
}

impl Bars<'_> {
    /// Draws a hold at y = `top`, with the wait before it and the lease below it.
    pub(super) fn hold(&mut self, hold: &Hold, top: f64) {
        self.wait(hold.key, hold.start, top);
        let begun = hold.request_sent().max(self.lane.asked(hold.key).unwrap_or(0));
        // If the release got no reply, the hold may have lasted until its lease expired.
        let over = hold.release_return().unwrap_or(hold.valid_until().max(hold.last_seen()));
        self.bar("perhaps", (begun, over), top);
        self.bar("certain", (hold.start, hold.end()), top);
        // A lease whose expiry is not recorded cannot be drawn.
        if hold.valid_until() != Nanos::MAX {
            self.lease(hold, top + BAR + 6.0);
        }
    }

    /// Draws a wait for `key` that ended at `until`.
    pub(super) fn wait(&mut self, key: u32, until: Nanos, top: f64) {
        let Some(asked) = self.lane.asked(key).filter(|asked| *asked < until) else { return };
        let from = self.frame.x(asked);
        let to = self.frame.x(until);
        let level = top + BAR / 2.0;
        if to - from >= 1.0 {
            self.svg.line("wait", (from, level), (to, level));
        }

        let words = text!(self.ruler.lang(), "trace-waiting-since", at = self.ruler.instant(asked));
        if !self.frame.shows(asked) && width_of(&words) < to - from {
            // Without a recorded lease expiry, as with an external client library, the bar of the
            // possible hold covers the whole wait, so draw the label below it.
            let covered = self.lane.holds.iter().any(|it| it.valid_until() == Nanos::MAX);
            self.svg.text("label faint", (LEFT, level + if covered { 24.0 } else { 16.0 }), &words);
        }
    }

    fn bar(&mut self, class: &str, (from, to): (Nanos, Nanos), top: f64) {
        let from = self.frame.x(from);
        let to = self.frame.x(to);
        self.svg.rect(class, (from, top), ((to - from).max(2.0), BAR), 3);
    }

    /// Draws the lease of `hold`, up to its expiry or its release.
    fn lease(&mut self, hold: &Hold, level: f64) {
        let released_at = hold.release_return().filter(|at| *at < hold.valid_until());
        let over = released_at.unwrap_or(hold.valid_until());
        let from = self.frame.x(hold.request_sent());
        let to = self.frame.x(over);
        self.svg.line("lease", (from, level), (to.max(from + 1.0), level));
        if released_at.is_some() {
            return;
        }

        let end_is_visible = self.frame.shows(over);
        if end_is_visible {
            self.svg.line("lease-end", (to, level - 6.0), (to, level + 6.0));
        }

        // Label the expiry to its right if there is room, and otherwise below the line.
        let words = text!(self.ruler.lang(), "trace-lease-until", at = self.ruler.instant(over));
        if end_is_visible && to + 6.0 + width_of(&words) <= RIGHT {
            self.svg.text("lease-word", (to + 6.0, level + 4.0), &words);
        } else {
            let end = to.max(LEFT + width_of(&words));
            self.svg.text("lease-word end", (end, level + 13.0), &words);
        }
    }
}
