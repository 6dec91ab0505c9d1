//! Decides a rule against a base for each pair of cells.

use std::time::Duration;

use text::message::text;

use super::counts;
use super::sides::{Pair, Sides};
use super::syntax::{Base, Subject, Versus};
use crate::comparison::difference::difference;
use crate::comparison::pace::cap_note;
use crate::comparison::{
    APART, Better, Change, Figure, Outcome, Trials, column, paired_column, safety,
};
use crate::evidence::unserved;
use crate::run::changes::{RuleChange, Ruling};
use crate::run::metric::Metric;
use crate::run::{CellResult, GateOutcome, RunResult};
use crate::stats::ratios::Looks;

/// The result of a rule in one pair of cells.
pub(super) struct Answer {
    pub(super) outcome: GateOutcome,
    pub(super) why: String,
    pub(super) change: Option<RuleChange>,
}

impl Answer {
    pub(super) const fn no_data(why: String) -> Self {
        Self { outcome: GateOutcome::NoData, why, change: None }
    }
}

/// A rule, and the run that it is applied to.
pub(super) struct Question<'a> {
    pub(super) rule: &'a Versus,
    pub(super) run: &'a RunResult,
    pub(super) sides: &'a Sides<'a>,
    /// Whether a block added the rule, so that cells without contention may skip it.
    pub(super) is_implied: bool,
}

impl Question<'_> {
    pub(super) fn answer(&self, pair: &Pair<'_>) -> Answer {
        let Subject::Figure { figure, allowance } = self.rule.subject else {
            return self.violations(pair);
        };

        // An uncontended count is decided by one measurement. Anything else needs statistics.
        match (counts::decide(figure, allowance, pair), &self.sides.incomparable) {
            (Ok(counted), _) => {
                let outcome = if counted.ruling == Ruling::Within {
                    GateOutcome::Pass
                } else {
                    GateOutcome::Fail
                };
                self.measured(pair, outcome, counted)
            }
            (Err(why), Some(what)) => {
                Answer::no_data(text!("gate-count-and-baseline-differs", why, what))
            }
            (Err(_), None) => self.metric(pair, figure, 1.0 + allowance / 100.0),
        }
    }

    /// An answer that is explained by the measured `change`.
    fn measured(&self, pair: &Pair<'_>, outcome: GateOutcome, change: RuleChange) -> Answer {
        let rule = self.rule.to_string();
        let difference = match Metric::of_rule(&rule) {
            Some((_, metric)) if outcome != GateOutcome::Pass => {
                difference(pair.base, pair.candidate, metric, change.ratio)
            }
            _ => None,
        };

        let change =
            RuleChange { rule, cell: pair.candidate.head.id.clone(), difference, ..change };
        Answer { outcome, why: change.summary(), change: Some(change) }
    }

    fn violations(&self, pair: &Pair<'_>) -> Answer {
        let change = safety(pair.base, pair.candidate);
        let outcome = match change.outcome {
            Outcome::Worse => GateOutcome::Fail,
            Outcome::Same | Outcome::Better => GateOutcome::Pass,
            _ if self.is_implied && pair.base.uncontended && pair.candidate.uncontended => {
                return self.measured(pair, GateOutcome::Pass, RuleChange::default());
            }
            Outcome::NoData | Outcome::NotMeasured => GateOutcome::NoData,
        };
        Answer { outcome, why: change.why.unwrap_or_default(), change: None }
    }

    /// Decides the rule from the confidence interval of candidate / base. `limit` is the worst
    /// ratio that the rule tolerates.
    fn metric(&self, pair: &Pair<'_>, figure: &Figure, limit: f64) -> Answer {
        let is_paired = matches!(self.rule.base, Base::Variant(_));
        let trials = [[pair.base, pair.candidate].map(Trials::all)];
        let mut changes = if is_paired {
            paired_column(figure, &trials, Looks::Repeated)
        } else {
            column(figure, &trials)
        };
        let Change { base, candidate, ratio, interval, trials: [_, trials], why, .. } =
            changes.remove(0);
        let (Some(estimate), Some((low, high)), None) = (ratio, interval, &why) else {
            return without_interval(figure, pair, base, why);
        };

        let is_beyond =
            |ratio| if figure.better == Better::More { ratio < limit } else { ratio > limit };
        // Among many cells, one interval would exclude a ratio by chance.
        let ratios = figure.ratios(pair.base, pair.candidate).filter(|_| is_paired);
        let excludes = |ratio| {
            !(low..=high).contains(&ratio)
                && ratios.is_none_or(|it| it.excludes(ratio, self.sides.pairs.len()))
        };
        let ruling = match [low, high].map(is_beyond) {
            [false, false] => Ruling::Within,
            [true, true] if excludes(limit) => Ruling::Beyond,
            _ => Ruling::Undecided,
        };

        // The loss is no noise, and is likely to exceed the tolerance.
        let is_likely_beyond = is_beyond(estimate) && excludes(1.0);

        // Only trials that ran together can fail a rule. Against a saved run, the host may be the
        // cause.
        let outcome = match ruling {
            Ruling::Beyond if is_paired => GateOutcome::Fail,
            _ if is_likely_beyond => GateOutcome::NoData,
            Ruling::Undecided if self.run.scenario.strict == Some(true) => GateOutcome::NoData,
            _ => GateOutcome::Pass,
        };

        // The column applies this up to its own margin, and the rule may allow more.
        if outcome == GateOutcome::Pass
            && let Some(why) = unserved::added(figure.metric, pair.base, pair.candidate)
        {
            return Answer::no_data(why);
        }

        let needed = if is_paired && ruling == Ruling::Undecided && !self.run.has_failed_gate() {
            self.needed(pair, figure, limit)
        } else {
            None
        };
        let change = RuleChange {
            ruling,
            likely_beyond: is_likely_beyond && is_paired,
            values: base.zip(candidate),
            ratio,
            interval,
            limit: Some(limit),
            trials,
            needed,
            cap: cap_note(figure.name, pair.candidate),
            ..RuleChange::default()
        };

        let mut answer = self.measured(pair, outcome, change);
        if !is_paired && is_beyond(estimate) {
            answer.why = format!("{}; {APART}", answer.why);
        }
        answer
    }

    /// The further trials that would decide the rule, and their seconds of load.
    fn needed(&self, pair: &Pair<'_>, figure: &Figure, limit: f64) -> Option<(u32, u64)> {
        let trials = figure.ratios(pair.base, pair.candidate)?.needed(limit)?;
        let warmup = humantime::parse_duration(self.run.scenario.keys["warmup"].as_str()?).ok()?;
        let load = |cell: &CellResult| {
            let chart = cell.activity.as_ref()?;
            Some(warmup.as_secs_f64() + chart.step_us * chart.served.len() as f64 / 1e6)
        };

        let seconds = (load(pair.base)? + load(pair.candidate)?) * f64::from(trials);
        Some((trials, Duration::try_from_secs_f64(seconds.round().max(1.0)).ok()?.as_secs()))
    }
}

/// The answer for a metric that cannot be tested. `base` is the median of the base, and `why` the
/// reason that the comparison gave, if any.
fn without_interval(
    figure: &Figure,
    pair: &Pair<'_>,
    base: Option<f64>,
    why: Option<String>,
) -> Answer {
    if let Some(why) = why {
        return Answer::no_data(why);
    }

    // No ratio to a base of 0 exists, so the worst trial must match the best of the base.
    if base == Some(0.0) && is_never_worse(figure, pair) {
        return Answer { outcome: GateOutcome::Pass, why: String::new(), change: None };
    }
    Answer::no_data(if base.is_some() {
        text!("gate-base-is-zero")
    } else {
        text!("gate-neither-side-measured")
    })
}

/// Whether every trial of the candidate is at least as good as every trial of the base.
fn is_never_worse(figure: &Figure, pair: &Pair<'_>) -> bool {
    let [base, candidate] =
        [pair.base, pair.candidate].map(|cell| Trials::all(cell).values(figure));
    itertools::iproduct!(base, candidate).all(|(base, candidate)| {
        if figure.better == Better::More { candidate >= base } else { candidate <= base }
    })
}
