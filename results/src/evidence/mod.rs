//! The value of a metric, together with what the run lacks to vouch for it.
//!
//! `need` states for each metric what must have happened for it to fail. Each need that a cell does
//! not meet is a `Gap`: the range of values that the run cannot exclude. A rule is decided only if
//! it gives one answer throughout every gap. For example, a cache in which nothing expired served
//! 100% in time, but anything from 0 to 100% is possible, so `slo-attainment >= 99%` has no data.
//! Had it served 90%, the rule would fail whatever an expiry adds.
//!
//! Thresholds, comparisons and trends all get their values from [`Question::read`]. `events` tells
//! whether something happened, `resolution` how finely it was observed, `unserved` what a latency
//! omits, and `absence` why there is no value. `slo` decides from the same evidence whether an SLO was met.

mod absence;
pub mod events;
pub(crate) mod need;
mod question;
pub(crate) mod resolution;
pub mod slo;
pub(crate) mod unserved;

use std::ops::RangeInclusive;

use text::message::text;

use self::need::{Gap, Need};
pub use self::question::Question;
use crate::run::latency::Latency;

/// Every value that a metric can have.
const ANY: RangeInclusive<f64> = 0.0..=f64::INFINITY;

/// The answer to a [`Question`]. It gives its value only to a caller that has passed its gaps.
pub struct Reading {
    value: Option<f64>,
    gaps: Vec<Gap>,
}

impl Question<'_> {
    pub fn read(self) -> Reading {
        let value = self.value().filter(|value| value.is_finite() && *value >= 0.0);

        let mut gaps = Vec::new();
        if value.is_none() {
            gaps.push(Gap { need: Need::Sample, possible: ANY, why: absence::reason(self) });
        }
        let needs = self.metric.needs().iter();
        gaps.extend(needs.filter_map(|need| need.gap(self, value.unwrap_or(0.0))));
        Reading { value, gaps }
    }
}

impl Need {
    /// What it leaves open about the measured `value`; `None` if the cell meets it.
    fn gap(self, question: Question<'_>, value: f64) -> Option<Gap> {
        let Question { metric, cell, .. } = question;
        let gap = |possible, why| Gap { need: self, possible, why };
        let worse = question.or_worse(value);

        let why = match self {
            Self::Sample => None,
            Self::Opportunity => return Some(gap(worse, metric.doubt(cell)?)),
            Self::Completion => {
                let why = metric.doubt(cell)?;
                let bound = text!("gate-lower-bound", count = question.show(value));
                return Some(gap(worse, format!("{bound}; {why}")));
            }
            Self::Pace => {
                return Some(gap(ANY, question.in_doubt(value, &Latency::saturation(cell)?)));
            }
            Self::Resolution => return resolution::gap(question, value),
            Self::Confirmation if question.search?.is_refuted => {
                return Some(gap(ANY, text!("gate-capacity-refuted", rate = question.show(value))));
            }
            Self::Confirmation => events::unchecked_probes(cell),
            Self::RealPeriod => {
                let why = question.limit.and_then(|_| events::staged_events(cell))?;
                return Some(gap(0.0..=value, question.in_doubt(value, &why)));
            }
            Self::SecondTick => events::single_tick(cell),
            Self::Series => events::short_series(cell),
            Self::WriteByEachHolder => events::harmless_overlap(cell, value),
            Self::Work if let Some(why) = events::misread_capture(cell) => {
                return Some(gap(ANY, question.in_doubt(value, &why)));
            }
            Self::Work => events::missing_work(cell),
            Self::SteadyState => question.limit.and_then(|_| events::growing_backlog(cell)),
            Self::FewUnserved => {
                return question.limit.and_then(|_| unserved::gap(question, value));
            }
            Self::ReportedTimeouts => events::hidden_timeouts(cell),
        };
        Some(gap(worse, question.in_doubt(value, &why?)))
    }
}

impl Reading {
    /// The value, if `is_decided` holds for the range of every gap. Otherwise the gaps that matter,
    /// of which there is at least one.
    pub(crate) fn value_if(
        &self,
        is_decided: impl Fn(&RangeInclusive<f64>) -> bool,
    ) -> Result<f64, Vec<&Gap>> {
        let matters = |gap: &&Gap| gap.need == Need::Sample || !is_decided(&gap.possible);
        let open: Vec<&Gap> = self.gaps.iter().filter(matters).collect();
        match self.value {
            Some(value) if open.is_empty() => Ok(value),
            _ => Err(open),
        }
    }

    /// The value, if there is no gap at all.
    pub fn exact(&self) -> Option<f64> {
        self.value_if(|_| false).ok()
    }

    pub(crate) fn lacks(&self, need: Need) -> bool {
        self.gaps.iter().any(|gap| gap.need == need)
    }

    /// Why the value that was measured cannot be compared with another; `None` if it can, or if there
    /// is no value.
    pub(crate) fn distrust(self) -> Option<String> {
        self.value?;
        self.gaps.into_iter().next().map(|gap| gap.why)
    }
}
