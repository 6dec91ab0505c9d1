//! Gates: pass/fail rules over the results of a run.
//!
//! A cell is one combination of strategy, workload, load and fault; a trial is one repetition of
//! it.
//!
//! `Gate::parse` reads a rule of one of two kinds. An absolute threshold (`rule`) is checked here,
//! against each cell that matches its conditions. A rule against a base (`versus`) compares pairs
//! of cells, and can ask for further trials while it is undecided. Either gives a `GateResult`,
//! with a detail for each cell that does not pass. `scope` leaves out the cells in which the metric
//! of a threshold means nothing.
//!
//! `rulings` stores the results in the run, and makes a comparison of two variants agree with the
//! rules between them. `weakness` warns about thresholds that cannot fail. `stop` has the rules
//! that are applied while a load runs.

mod growth;
pub(crate) mod metric_words;
pub mod rule;
pub(crate) mod rulings;
pub(crate) mod scope;
pub(crate) mod stop;
pub mod versus;
pub mod weakness;

use crate::capacity::Settings;
use crate::gate::rule::{Comparison, Threshold};
use crate::gate::versus::{Base, Baselines, Decided, Scoped, Subject};
use crate::run::extension::changes::RuleChange;
use crate::run::finding_summary::Place;
use crate::run::measure::Measure;
use crate::run::metric::{Latency, Metric, Unit};
use crate::run::wording::multiple;
use crate::run::{CellResult, GateDetail, GateOutcome, GateResult, RunResult};
use crate::text::message::text;

pub use crate::gate::metric_words::{
    MetricWord, explained_as, is_metric, metric_names, metric_words,
};
pub use crate::gate::rule::GateError;

/// The gate of a scenario that defines none. It states no requirement about faults.
pub const DEFAULT_GATE: &str = "violations == 0 where fault == none";

/// A parsed rule, with its source text.
#[derive(Debug, Clone, PartialEq)]
pub struct Gate {
    text: String,
    kind: GateKind,
    /// Whether a `versus` block added it to the rules for its metrics.
    is_implied: bool,
}

#[derive(Debug, Clone, PartialEq)]
enum GateKind {
    /// An absolute threshold, applied to each cell.
    Limit(Limit),
    /// A limit on the change of each cell relative to a base.
    Versus(Scoped),
}

impl Gate {
    /// Parses a rule such as `response.p99 < 80ms where load == constant and exposures >= 1000` or
    /// `throughput -5% versus variant base`. The error has the byte offset of the problem.
    pub fn parse(text: &str) -> Result<Self, GateError> {
        let kind = if versus::is_meant(text) {
            GateKind::Versus(versus::parse_scoped(text)?)
        } else {
            GateKind::Limit(Limit { rule: rule::threshold(text)?, implicit: false })
        };
        Ok(Self { text: text.to_owned(), kind, is_implied: false })
    }

    /// Marks the rule as the default of a scenario without gates. It then passes cells that are
    /// `unknown` only for lack of contention.
    #[must_use]
    pub fn implicit(mut self) -> Self {
        if let GateKind::Limit(limit) = &mut self.kind {
            limit.implicit = true;
        }
        self
    }

    /// The source text of the rule.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Whether the cell `head` satisfies all `FIELD == VALUE` and `FIELD != VALUE` conditions of the rule.
    pub fn matches(&self, head: &crate::run::cell::CellHead) -> bool {
        match &self.kind {
            GateKind::Limit(limit) => limit.matches(head),
            GateKind::Versus(versus) => versus.matches(head),
        }
    }

    /// Whether the rule applies to the cell `head`: it [matches](Self::matches), and its metric means
    /// something there.
    pub(crate) fn concerns(&self, head: &crate::run::cell::CellHead) -> bool {
        match &self.kind {
            GateKind::Limit(limit) => limit.concerns(head),
            GateKind::Versus(versus) => versus.matches(head),
        }
    }

    /// Whether the rule requires violations, like `violations >= 1` in a scenario that demonstrates
    /// an unsafe lock.
    pub(crate) fn expects_violations(&self) -> bool {
        let GateKind::Limit(Limit { rule, .. }) = &self.kind else { return false };
        rule.metric.unit() == Unit::Count && !rule.comparison.holds(0.0, rule.value)
    }

    /// The variant or saved run that the rule compares with; `None` for an absolute threshold.
    pub fn base(&self) -> Option<&Base> {
        match &self.kind {
            GateKind::Limit(_) => None,
            GateKind::Versus(versus) => Some(&versus.rule.base),
        }
    }

    /// Whether the gate may need further trials to be decided. True for rules that
    /// compare a metric, rather than violations, with a base.
    pub const fn looks_twice(&self) -> bool {
        let GateKind::Versus(versus) = &self.kind else { return false };
        matches!(&versus.rule.subject, Subject::Figure { .. })
    }

    /// Whether the rule compares requests or commands per acquisition with a base. One uncontended
    /// trial is enough to decide such a rule.
    pub const fn compares_counts(&self) -> bool {
        let GateKind::Versus(versus) = &self.kind else { return false };
        matches!(&versus.rule.subject, Subject::Figure { figure, .. } if figure.is_count())
    }

    /// A copy that compares with the saved run `baseline`; `None` unless the rule already compares
    /// with a saved run.
    pub fn against(&self, baseline: &str) -> Option<Self> {
        let GateKind::Versus(versus) = &self.kind else { return None };
        let versus = Scoped { rule: versus.rule.against(baseline)?, ..versus.clone() };
        Some(Self { text: versus.to_string(), kind: GateKind::Versus(versus), ..*self })
    }

    /// Ids of the cells that need another trial to decide the rule.
    pub fn suspects(&self, run: &RunResult, baselines: &Baselines) -> Vec<String> {
        match &self.kind {
            GateKind::Limit(_) => Vec::new(),
            GateKind::Versus(versus) => versus.suspects(run, baselines),
        }
    }

    /// Applies the rule to every applicable cell that matches its conditions. A threshold on
    /// `outage` applies only to cells with a server fault.
    ///
    /// The outcome is `fail` if any cell breaks the rule. Otherwise it is `no-data` if no cell
    /// matches or any cell is inconclusive, and else `pass`. A cell is inconclusive if:
    ///
    /// - the metric was not measured;
    /// - the value is only a lower bound (a trial was inconclusive, or a wait was unfinished) and a
    ///   higher one could change the outcome;
    /// - it had fewer opportunities for a violation (`exposures`) than the rule requires;
    /// - the metric is a latency and the load generator was saturated;
    /// - the base is not comparable, or an undecided change is estimated to exceed the tolerance.
    pub fn evaluate(&self, run: &RunResult, baselines: &Baselines) -> GateResult {
        let (result, _) = self.decide(run, baselines);
        result
    }

    /// Like [`Self::evaluate`], and also returns the changes that a rule against a base measured.
    fn decide(&self, run: &RunResult, baselines: &Baselines) -> (GateResult, Vec<RuleChange>) {
        let Decided { cells, details, changes } = match &self.kind {
            GateKind::Limit(limit) => limit.evaluate(run),
            GateKind::Versus(versus) => versus.decide(run, baselines, self.is_implied),
        };
        let changes =
            changes.into_iter().map(|change| RuleChange { rule: self.text.clone(), ..change });

        let worst = details.iter().map(|detail| detail.outcome).max();
        let at_best = if cells.is_empty() { GateOutcome::NoData } else { GateOutcome::Pass };
        let outcome = worst.unwrap_or(at_best).max(at_best);
        (GateResult { rule: self.text.clone(), outcome, cells, details }, changes.collect())
    }
}

/// An absolute threshold, applied to each cell.
#[derive(Debug, Clone, PartialEq)]
struct Limit {
    rule: Threshold,
    /// Whether it is the default of a scenario without gates.
    implicit: bool,
}

impl Limit {
    fn matches(&self, head: &crate::run::cell::CellHead) -> bool {
        rule::selects(&self.rule.clause.conditions, &self.rule.clause.exceptions, head)
    }

    fn concerns(&self, head: &crate::run::cell::CellHead) -> bool {
        self.matches(head) && scope::concerns(&self.rule, head)
    }

    /// The ids of the matching cells, and the details of those that do not pass.
    fn evaluate(&self, run: &RunResult) -> Decided {
        let matching: Vec<&CellResult> = run
            .cells
            .iter()
            .filter(|cell| cell.head.applicable && self.concerns(&cell.head))
            .collect();
        let details = matching.iter().filter_map(|cell| self.failure(run, cell)).collect();
        let cells = matching.iter().map(|cell| cell.head.id.clone()).collect();
        Decided { cells, details, changes: Vec::new() }
    }

    /// Why `cell` does not pass; `None` if it does.
    fn failure(&self, run: &RunResult, cell: &CellResult) -> Option<GateDetail> {
        let (outcome, measured) = if self.rule.metric == Measure::CAPACITY {
            self.check_capacity(run, cell)
        } else if let Measure::Growth(gate) = self.rule.metric {
            growth::check(&self.rule, gate, cell).or_else(|| self.check_exposures(cell))
        } else {
            self.check(cell)
        }?;

        let (outcome, measured) = match outcome {
            GateOutcome::NoData if scope::excuses_doubt(self.rule.metric, cell) => {
                self.check_exposures(cell)?
            }
            GateOutcome::Fail if scope::blames_setup(self.rule.metric, cell) => {
                (GateOutcome::NoData, text!("gate-not-measured-here", count = measured))
            }
            _ => (outcome, measured),
        };

        let Threshold { metric, comparison, value, .. } = self.rule;
        let limit = if self.rule.is_multiple() { format!("{value}x") } else { metric.show(value) };
        let allowed = format!("{} {limit}", comparison.symbol());
        let command = self.inspect_command(run, cell, outcome);
        let cell = cell.head.id.clone();
        Some(GateDetail { cell, outcome, measured, allowed, command })
    }

    /// The command to investigate why `cell` does not pass. It shows the first violation, if there
    /// is one.
    fn inspect_command(&self, run: &RunResult, cell: &CellResult, outcome: GateOutcome) -> String {
        let metric = self.rule.metric;
        let violated = metric.unit() == Unit::Count && metric.measure(cell) > Some(0.0);
        if !violated || outcome != GateOutcome::Fail {
            return format!("lockbench report {}", run.run);
        }

        let which = metric.first_violation(cell).map_or_else(
            || "--violation list".to_owned(),
            |Place { trial, violation }| format!("--trial {trial} --violation {violation}"),
        );
        format!("lockbench history {} {} {which}", run.run, cell.head.id)
    }

    /// Like [`Self::check`], for a rule on the result of a capacity search.
    fn check_capacity(&self, run: &RunResult, cell: &CellResult) -> Option<(GateOutcome, String)> {
        let Some(found) = run.capacity.iter().find(|it| it.cell == cell.head.id) else {
            return Some((GateOutcome::NoData, text!("gate-capacity-not-measured")));
        };

        let (value, shown) = match found.scale {
            _ if !self.rule.is_multiple() => (found.rate, Metric::Capacity.show(found.rate)),
            Some(scale) => (scale, format!("{}x", multiple(scale))),
            None => return Some((GateOutcome::NoData, text!("gate-capacity-without-traffic"))),
        };
        if Settings::of(&run.scenario).is_some_and(|search| found.is_refuted(search.rank())) {
            return Some((GateOutcome::NoData, text!("gate-capacity-refuted", rate = shown)));
        }
        if found.at_least && self.higher_value_could_change_outcome(value) {
            return Some((GateOutcome::NoData, text!("gate-limited-by-setup", rate = shown)));
        }
        if !self.rule.comparison.holds(value, self.rule.value) {
            return Some((GateOutcome::Fail, shown));
        }

        // The rate satisfies the rule, but passes only if the count of violations is not in doubt,
        // or if there was too little contention to tell.
        if cell.uncontended {
            return None;
        }
        let doubt = Metric::Violations.doubt(cell)?;
        Some((GateOutcome::NoData, text!("gate-value-in-doubt", count = shown, why = doubt)))
    }

    /// The outcome of `cell`, and a description of what was measured; `None` if it passes.
    fn check(&self, cell: &CellResult) -> Option<(GateOutcome, String)> {
        let metric = self.rule.metric;
        let no_data = |why: String| Some((GateOutcome::NoData, why));

        let possible = |measured: &f64| measured.is_finite() && *measured >= 0.0;
        let Some(measured) = metric.measure(cell).filter(possible) else {
            return no_data(self.why_unmeasured(cell));
        };
        if let Some(why) = metric.latency().and_then(|_| Latency::saturation(cell)) {
            return no_data(text!("gate-value-in-doubt", count = metric.show(measured), why));
        }

        // A value in doubt is a lower bound. That matters only if a higher one would be judged
        // differently.
        let doubt = metric.doubt(cell);
        let bound = doubt.is_some() && metric.unit() == Unit::Micros;
        let shown = metric.show(measured);
        let shown = if bound { text!("gate-lower-bound", count = shown) } else { shown };
        if let Some(why) = doubt
            && self.higher_value_could_change_outcome(measured)
        {
            if self.implicit && cell.uncontended {
                return None;
            }
            return no_data(if bound { format!("{shown}; {why}") } else { why });
        }

        if metric == Measure::TimeoutShare
            && let Some(why) = self.pending_timeouts(cell, measured)
        {
            return no_data(text!("gate-value-in-doubt", count = shown, why));
        }
        if !self.rule.comparison.holds(measured, self.rule.value) {
            return Some((GateOutcome::Fail, shown));
        }
        self.check_exposures(cell)
    }

    /// Gives `cell` no data if it had fewer opportunities for a violation than the rule requires.
    fn check_exposures(&self, cell: &CellResult) -> Option<(GateOutcome, String)> {
        let least = self.rule.clause.exposures_min?;
        let exposures = self.rule.metric.exposures(cell).unwrap_or(0);
        if exposures < least {
            let why = text!("gate-too-few-exposures", count = exposures, count_min = least);
            return Some((GateOutcome::NoData, why));
        }
        None
    }

    /// Names the operations of `cell` that were unfinished, if their timeouts could have given the
    /// `measured` share another outcome.
    fn pending_timeouts(&self, cell: &CellResult, measured: f64) -> Option<String> {
        let outcomes = cell.outcomes?;
        let count = outcomes.cancelled;
        let highest = cell.timeouts().saturating_add(count) as f64 / outcomes.total() as f64;

        let Threshold { comparison, value, .. } = self.rule;
        let is_open = comparison.holds(measured, value) != comparison.holds(highest, value);
        is_open.then(|| text!("metric-operations-unfinished", count))
    }

    /// Why `cell` has no value for the metric of the rule.
    fn why_unmeasured(&self, cell: &CellResult) -> String {
        let metric = self.rule.metric;
        if let Some(why) = metric.latency().and_then(|(latency, at)| latency.scarcity(at, cell)) {
            return why;
        }

        // A latency can be missing because its operations did not finish.
        if metric.unit() == Unit::Micros
            && let Some(why) = metric.doubt(cell)
        {
            return why;
        }
        text!("gate-not-measured")
    }

    /// Whether a value above `measured` could change the outcome.
    fn higher_value_could_change_outcome(&self, measured: f64) -> bool {
        match self.rule.comparison {
            Comparison::Below | Comparison::AtLeast => measured < self.rule.value,
            Comparison::AtMost | Comparison::Equal | Comparison::Above => {
                measured <= self.rule.value
            }
        }
    }
}

#[cfg(test)]
mod tests;
