//! The grammar of `stop-on`: `METRIC > VALUE [for DURATION]`.

use std::time::Duration;

use history::instruments::responses::{Responses, SECOND};
use text::nearest::nearest;

use crate::gate::rule::{Comparison, GateError, Reader, did_you_mean, error};
use crate::gate::stop::responses::latency;
use crate::run::metric::Unit;
use crate::run::wording;
use crate::stats::percentiles::Percentile;

/// How long a rule without `for` must hold.
const DEFAULT_PERIOD: Duration = Duration::from_secs(3);

const METRICS: [&str; 8] =
    ["timeout-share", "error-share", "p50", "p90", "p95", "p99", "p999", "max"];

/// What a rule watches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Signal {
    Timeouts,
    Errors,
    Latency(Percentile),
}

impl Signal {
    /// A percentile may also be written as in a gate, such as `response.p99`.
    fn named(name: &str) -> Option<Self> {
        match name {
            "timeout-share" => Some(Self::Timeouts),
            "error-share" => Some(Self::Errors),
            _ => {
                Percentile::named(name.strip_prefix("response.").unwrap_or(name)).map(Self::Latency)
            }
        }
    }

    const fn unit(self) -> Unit {
        if matches!(self, Self::Latency(_)) { Unit::Micros } else { Unit::Share }
    }
}

/// A condition on the last second of a load, and how long it must hold for the load to stop.
#[derive(Debug, Clone, PartialEq)]
pub struct StopRule {
    text: String,
    signal: Signal,
    comparison: Comparison,
    /// A fraction of 1, or microseconds.
    limit: f64,
    period: Duration,
}

impl StopRule {
    /// Parses a rule such as `timeout-share > 20% for 10s`. The error has the byte offset of the
    /// problem.
    pub fn parse(text: &str) -> Result<Self, GateError> {
        let mut reader = Reader::open(text)?;
        let signal = read_signal(&mut reader)?;

        let comparison_at = reader.offset();
        let comparison = reader.comparison().ok();
        let Some(comparison @ (Comparison::Above | Comparison::AtLeast)) = comparison else {
            let remedy = "a rule says when to stop, as in `timeout-share > 20% for 10s`";
            return Err(error(comparison_at, "expected > or >=", Some(remedy.to_owned())));
        };

        let limit_at = reader.offset();
        let limit = reader.value(signal.unit())?;
        if comparison.holds(0.0, limit) {
            let remedy = Some("raise the limit".to_owned());
            return Err(error(limit_at, "this rule always holds", remedy));
        }
        if signal.unit() == Unit::Share && !comparison.holds(1.0, limit) {
            let remedy = Some("lower the limit".to_owned());
            return Err(error(limit_at, "this rule never holds", remedy));
        }

        let period = read_period(&mut reader)?;
        Ok(Self { text: text.trim().to_owned(), signal, comparison, limit, period })
    }

    /// The rule as it was written.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// How long it must hold.
    pub const fn period(&self) -> Duration {
        self.period
    }

    /// The value of its metric in `responses`; `None` if they have no request to tell by.
    pub(super) fn measure(&self, responses: &Responses) -> Option<f64> {
        match self.signal {
            Signal::Timeouts => responses.share(responses.timeouts),
            Signal::Errors => responses.share(responses.errors),
            Signal::Latency(percentile) => latency(responses, percentile),
        }
    }

    pub(super) fn holds(&self, value: f64) -> bool {
        self.comparison.holds(value, self.limit)
    }

    /// The number of `responses` that failed in its way, or that are slower than its limit.
    pub(super) fn count_bad(&self, responses: &Responses) -> u64 {
        match self.signal {
            Signal::Timeouts => responses.timeouts,
            Signal::Errors => responses.errors,
            Signal::Latency(_) => responses.count_slow(|time| self.holds(time)),
        }
    }

    pub(super) fn show(&self, value: f64) -> String {
        match self.signal {
            Signal::Timeouts | Signal::Errors => wording::percentage(value),
            Signal::Latency(_) => wording::duration(value),
        }
    }

    /// The values that do not stop a load, as a gate would state them.
    pub(super) fn allowed(&self) -> String {
        let opposite = match self.comparison {
            Comparison::AtLeast => Comparison::Below,
            _ => Comparison::AtMost,
        };
        format!("{} {}", opposite.symbol(), self.show(self.limit))
    }
}

fn read_signal(reader: &mut Reader<'_>) -> Result<Signal, GateError> {
    let (offset, word) = reader.expect_word("a metric")?;
    Signal::named(word).ok_or_else(|| {
        let remedy = nearest(word, &METRICS)
            .map_or_else(|| format!("one of {}", METRICS.join(", ")), did_you_mean);
        error(offset, format!("`{word}` is not measured while the load runs"), Some(remedy))
    })
}

/// Reads the optional `for DURATION`, up to the end of the rule.
fn read_period(reader: &mut Reader<'_>) -> Result<Duration, GateError> {
    let unexpected = |offset, word: &str| {
        let remedy = "write METRIC > VALUE for DURATION; a rule applies to every cell".to_owned();
        error(offset, format!("`{word}` does not belong in this rule"), Some(remedy))
    };
    match reader.word() {
        None => return Ok(DEFAULT_PERIOD),
        Some((_, "for")) => {}
        Some((offset, word)) => return Err(unexpected(offset, word)),
    }

    let offset = reader.offset();
    let seconds = reader.value(Unit::Micros)? / 1e6;
    let period = Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX);
    if period < SECOND {
        let remedy = Some("write `for 1s` or longer".to_owned());
        return Err(error(offset, "a rule is measured over a whole second", remedy));
    }

    match reader.word() {
        None => Ok(period),
        Some((offset, word)) => Err(unexpected(offset, word)),
    }
}
