//! A metric with its unit, or the reason why there is none.

use results::metrics::impact::Span;
use results::metrics::latency::LatencyKind;
use results::metrics::over_time::user_wait::UserWait;
use results::run::{CellResult, wording};
use results::stats::percentiles::{Percentile, Percentiles};
use text::lang::{Lang, tr};

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Value {
    Count(i128),
    Number(f64),
    /// A fraction between 0 and 1.
    Share(f64),
    Micros(f64),
    /// A lower bound of a duration.
    AtLeastMicros(f64),
    TooFewSamples,
    /// The operation did not finish within the trial.
    Censored,
    /// A recovery that did not happen.
    Never,
    /// A recovery time that leaves out `stuck` of the `held` keys, which were not acquired again.
    Incomplete {
        micros: f64,
        stuck: u64,
        held: u64,
    },
    NoData,
}

impl Value {
    pub(crate) fn count(count: Option<impl Into<i128>>) -> Self {
        count.map_or(Self::NoData, |it| Self::Count(it.into()))
    }

    pub(crate) fn number(number: Option<f64>) -> Self {
        number.map_or(Self::NoData, Self::Number)
    }

    pub(crate) fn share(share: Option<f64>) -> Self {
        share.map_or(Self::NoData, Self::Share)
    }

    pub(crate) fn micros(micros: Option<f64>) -> Self {
        micros.map_or(Self::NoData, Self::Micros)
    }

    pub(crate) const fn span(span: Option<Span>) -> Self {
        match span {
            Some(Span { us, at_least: true }) => Self::AtLeastMicros(us as f64),
            Some(Span { us, .. }) => Self::Micros(us as f64),
            None => Self::NoData,
        }
    }

    pub(crate) fn percentile(latency: Option<Percentiles>, at: Percentile) -> Self {
        let Some(latency) = latency.filter(|latency| latency.count > 0) else {
            return Self::NoData;
        };
        match latency.at(at) {
            None => Self::TooFewSamples,
            Some(micros) if latency.clipped > 0 && micros >= wording::LONGEST_US => {
                Self::AtLeastMicros(micros)
            }
            Some(micros) => Self::Micros(micros),
        }
    }

    /// Like `percentile`, but marks the value as a lower bound if unfinished operations could raise
    /// it.
    pub(crate) fn ranked(
        cell: &CellResult,
        kind: LatencyKind,
        latency: Option<Percentiles>,
        at: Percentile,
    ) -> Self {
        match Self::percentile(latency, at) {
            Self::Micros(micros) if cell.is_lower_bound(kind.name(), at) => {
                Self::AtLeastMicros(micros)
            }
            // Only a missing response time is reported as `Censored` (unfinished within the trial).
            // Other latencies may be missing because the workload does not have them.
            Self::NoData if kind == LatencyKind::Response && cell.cuts(at) => Self::Censored,
            value => value,
        }
    }

    /// A percentile of the `wait` of all users.
    pub(crate) fn user_wait(wait: &UserWait, at: Percentile) -> Self {
        match Self::percentile(Some(wait.time_us), at) {
            Self::Micros(micros) if wait.is_lower_bound(at) => Self::AtLeastMicros(micros),
            value => value,
        }
    }

    /// The number to sort and plot by.
    pub(crate) const fn magnitude(self) -> Option<f64> {
        match self {
            Self::Count(count) => Some(count as f64),
            Self::Number(it) | Self::Share(it) | Self::Micros(it) | Self::AtLeastMicros(it) => {
                Some(it)
            }
            _ => None,
        }
    }

    pub(crate) fn show(self, lang: Lang) -> String {
        match self {
            Self::Count(count) => count.to_string(),
            Self::Number(number) => wording::number(number),
            Self::Share(share) => wording::percentage(share),
            Self::Micros(micros) => wording::duration(micros),
            Self::AtLeastMicros(micros) => format!("≥{}", wording::duration(micros)),
            Self::TooFewSamples => lang.pick(wording::FEW, "样本不足").to_owned(),
            Self::Censored => lang.pick("censored", "删失").to_owned(),
            Self::Never => lang.pick("never recovered", "始终未恢复").to_owned(),
            Self::Incomplete { micros, stuck, held } => {
                let time = wording::duration(micros);
                tr!(
                    lang,
                    "{time}; {stuck} of {held} keys not acquired again",
                    "{time}；{held} 个键中有 {stuck} 个未再加锁成功"
                )
            }
            Self::NoData => wording::DASH.to_owned(),
        }
    }
}

/// A sentence, and the command that goes with it.
pub(crate) struct Note {
    pub(crate) text: String,
    pub(crate) command: Option<String>,
}

impl From<String> for Note {
    fn from(text: String) -> Self {
        Self { text, command: None }
    }
}
