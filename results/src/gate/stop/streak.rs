//! Decides when a rule of `stop-on` has held for long enough.

use std::time::Duration;

use history::instruments::responses::{Recent, Responses};

use crate::gate::stop::rule::StopRule;

/// A rule needs this many failed or slow requests, so that one among two does not stop a load.
const BAD_REQUESTS_MIN: u64 = 5;

/// Follows one rule through a load.
#[derive(Debug)]
pub struct Streak {
    rule: StopRule,
    /// Since when the rule has held; `None` if it does not.
    onset: Option<Onset>,
}

#[derive(Debug)]
struct Onset {
    at: Duration,
    /// The totals before the first second in which the rule held.
    totals: Responses,
}

impl Streak {
    /// Starts with a `rule` that does not hold.
    pub const fn new(rule: StopRule) -> Self {
        Self { rule, onset: None }
    }

    /// Its rule.
    pub const fn rule(&self) -> &StopRule {
        &self.rule
    }

    /// Takes the newest reading of `recent` into account. Returns the value of the last second if
    /// the load must stop.
    ///
    /// A second without a value changes nothing, because clients that time out together are silent
    /// until they do so again.
    pub fn advance(&mut self, recent: &Recent) -> Option<f64> {
        let second = recent.last_second();
        let value = self.rule.measure(&second)?;
        if !self.rule.holds(value) {
            self.onset = None;
            return None;
        }

        let now = recent.now();
        let onset =
            self.onset.get_or_insert_with(|| Onset { at: now, totals: recent.start().clone() });
        if now.saturating_sub(onset.at) < self.rule.period() {
            return None;
        }

        // If everything hangs, no further requests will come, however few the clients are.
        let is_hanging = second.ended() == 0;
        let bad = self.rule.count_bad(&recent.since(&onset.totals));
        (is_hanging || bad >= BAD_REQUESTS_MIN).then_some(value)
    }
}
