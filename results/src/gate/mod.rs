//! A rule over the results of a run.

pub(crate) mod metric_words;
pub mod rule;
pub mod versus;
pub mod weakness;

use crate::gate::rule::{Comparison, Threshold};
use crate::gate::versus::{Base, Baselines, Subject, Versus};
use crate::run::finding_summary::Place;
use crate::run::metric::Metric;
use crate::run::metric::Unit;
use crate::run::{CellResult, GateDetail, GateOutcome, GateResult, RunResult};
use crate::text::quantity::quantity;

pub use crate::gate::metric_words::{
    MetricWord, explained_as, is_metric, metric_names, metric_words,
};
pub use crate::gate::rule::GateError;

/// A rule, as written and as understood.
#[derive(Debug, Clone, PartialEq)]
pub struct Gate {
    text: String,
    meaning: Meaning,
}

#[derive(Debug, Clone, PartialEq)]
enum Meaning {
    /// A limit for every cell by itself.
    Limit(Limit),
    /// A limit for the change of a cell against a base.
    Versus(Versus),
}

impl Gate {
    /// Reads a rule such as `response.p99 < 80ms where load == constant and exposures >= 1000`, or such as
    /// `throughput -5% versus variant base`.
    ///
    /// # Errors
    ///
    /// [`GateError`], with the byte offset of what is not understood.
    pub fn parse(text: &str) -> Result<Self, GateError> {
        let meaning = if versus::is_meant(text) {
            Meaning::Versus(versus::parse(text)?)
        } else {
            Meaning::Limit(Limit { rule: rule::threshold(text)?, implicit: false })
        };
        Ok(Self { text: text.to_owned(), meaning })
    }

    /// The same rule as the default of a scenario without gates: it passes cells that are `unknown` only for lack of contention.
    #[must_use]
    pub fn implicit(mut self) -> Self {
        if let Meaning::Limit(limit) = &mut self.meaning {
            limit.implicit = true;
        }
        self
    }

    /// As it was written.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Whether it can apply to `head`: all its conditions on names hold.
    pub fn matches(&self, head: &crate::run::cell::CellHead) -> bool {
        match &self.meaning {
            Meaning::Limit(limit) => limit.matches(head),
            Meaning::Versus(versus) => versus.matches(head),
        }
    }

    /// Whether it demands violations, as a demonstration does.
    pub(crate) fn expects_violations(&self) -> bool {
        matches!(&self.meaning, Meaning::Limit(Limit { rule, .. }) if rule.metric.unit() == Unit::Count && !rule.comparison.holds(0.0, rule.value))
    }

    /// What it sets a run against, if anything.
    pub fn base(&self) -> Option<&Base> {
        match &self.meaning {
            Meaning::Limit(_) => None,
            Meaning::Versus(versus) => Some(&versus.base),
        }
    }

    /// Whether it fails only for cells that look worse than their base twice: one about a figure does.
    pub const fn looks_twice(&self) -> bool {
        matches!(&self.meaning, Meaning::Versus(Versus { subject: Subject::Figure { .. }, .. }))
    }

    /// Whether it sets a count against a base, which one uncontended trial can decide.
    pub const fn compares_counts(&self) -> bool {
        matches!(&self.meaning, Meaning::Versus(Versus { subject: Subject::Figure { figure, .. }, .. }) if figure.is_count())
    }

    /// The same rule against the saved run `baseline`, if it is one against a saved run.
    pub fn against(&self, baseline: &str) -> Option<Self> {
        let Meaning::Versus(versus) = &self.meaning else { return None };
        let versus = versus.against(baseline)?;
        Some(Self { text: versus.to_string(), meaning: Meaning::Versus(versus) })
    }

    /// Ids of the cells that have to be measured again before the rule can fail for them.
    pub fn suspects(&self, run: &RunResult, baselines: &Baselines) -> Vec<String> {
        match &self.meaning {
            Meaning::Limit(_) => Vec::new(),
            Meaning::Versus(versus) => versus.suspects(run, baselines),
        }
    }

    /// Applies the rule to every cell that its conditions name. Cells that make no sense are left out.
    ///
    /// # Outcome
    ///
    /// `fail` if any cell breaks the rule; otherwise `no-data` if any cell cannot answer, or if there is no cell;
    /// otherwise `pass`. A cell cannot answer where the quantity was not measured, where there may be more than was
    /// seen and that could change the answer (a trial was not decided, a wait had not ended), where there were fewer exposures than the rule asks for, and for latencies
    /// where the load generator was saturated;
    /// against a base also where the two cannot be compared, and where a regression was not measured again yet.
    pub fn evaluate(&self, run: &RunResult, baselines: &Baselines) -> GateResult {
        let (cells, details) = match &self.meaning {
            Meaning::Limit(limit) => limit.evaluate(run),
            Meaning::Versus(versus) => versus.evaluate(run, baselines),
        };
        let worst = details.iter().map(|detail| detail.outcome).max();
        let nothing = if cells.is_empty() { GateOutcome::NoData } else { GateOutcome::Pass };
        GateResult {
            rule: self.text.clone(),
            outcome: worst.unwrap_or(nothing).max(nothing),
            cells,
            details,
        }
    }
}

/// A limit for every cell by itself.
#[derive(Debug, Clone, PartialEq)]
struct Limit {
    rule: Threshold,
    /// Whether it is the default of a scenario without gates.
    implicit: bool,
}

impl Limit {
    fn matches(&self, head: &crate::run::cell::CellHead) -> bool {
        self.rule.conditions.iter().all(|condition| condition.matches(head))
    }

    /// The cells that it is about, and what keeps them from passing.
    fn evaluate(&self, run: &RunResult) -> (Vec<String>, Vec<GateDetail>) {
        let matching: Vec<&CellResult> = run
            .cells
            .iter()
            .filter(|cell| cell.head.applicable && self.matches(&cell.head))
            .collect();
        let details = matching.iter().filter_map(|cell| self.complaint(run, cell)).collect();
        (matching.iter().map(|cell| cell.head.id.clone()).collect(), details)
    }

    /// Why `cell` does not pass; `None` if it does.
    fn complaint(&self, run: &RunResult, cell: &CellResult) -> Option<GateDetail> {
        let (outcome, measured) = if *self.rule.metric == Metric::Capacity {
            self.capacity(run, cell)
        } else {
            self.judge(cell)
        }?;
        let Threshold { metric, comparison, value, .. } = self.rule;
        let allowed = format!("{} {}", comparison.symbol(), metric.show(value));
        let command = self.closer_look(run, cell, outcome);
        let cell = cell.head.id.clone();
        Some(GateDetail { cell, outcome, measured, allowed, command })
    }

    /// The command that shows more of why `cell` does not pass: the first violation, where there is one.
    fn closer_look(&self, run: &RunResult, cell: &CellResult, outcome: GateOutcome) -> String {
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

    fn capacity(&self, run: &RunResult, cell: &CellResult) -> Option<(GateOutcome, String)> {
        let Some(found) = run.capacity.iter().find(|it| it.cell == cell.head.id) else {
            return Some((
                GateOutcome::NoData,
                "not measured; it needs a finished `lockbench capacity`".to_owned(),
            ));
        };
        let shown = Metric::Capacity.show(found.rate);
        if found.at_least && self.more_might_decide(found.rate) {
            return Some((
                GateOutcome::NoData,
                format!("at least {shown}; the test set-up was the limit"),
            ));
        }
        if !self.rule.comparison.holds(found.rate, self.rule.value) {
            return Some((GateOutcome::Fail, shown));
        }
        let doubt = Metric::Violations.doubt(cell).filter(|_| !cell.uncontended)?;
        Some((GateOutcome::NoData, format!("{shown}, but {doubt}")))
    }

    fn judge(&self, cell: &CellResult) -> Option<(GateOutcome, String)> {
        let metric = self.rule.metric;
        let no_data = |why: String| Some((GateOutcome::NoData, why));
        let possible = |measured: &f64| measured.is_finite() && *measured >= 0.0;
        let Some(measured) = metric.measure(cell).filter(possible) else {
            let endless = || metric.doubt(cell).filter(|_| metric.unit() == Unit::Micros);
            return no_data(
                metric.scarcity(cell).or_else(endless).unwrap_or_else(|| "not measured".to_owned()),
            );
        };
        if let Some(why) = metric.saturation(cell) {
            return no_data(format!("{}, but {why}", metric.show(measured)));
        }
        let doubt = metric.doubt(cell);
        let bound = doubt.is_some() && metric.unit() == Unit::Micros;
        let shown = format!("{}{}", if bound { "at least " } else { "" }, metric.show(measured));
        if let Some(why) = doubt.filter(|_| self.more_might_decide(measured)) {
            if self.implicit && cell.uncontended {
                return None;
            }
            return no_data(if bound { format!("{shown}; {why}") } else { why });
        }
        if !self.rule.comparison.holds(measured, self.rule.value) {
            return Some((GateOutcome::Fail, shown));
        }
        let least = self.rule.exposures_min?;
        let exposures = metric.exposures(cell).unwrap_or(0);
        (exposures < least).then(|| {
            (
                GateOutcome::NoData,
                format!("{} of at least {least}", quantity(exposures, "exposure")),
            )
        })
    }

    /// Whether the answer could be another one if there were more than was `measured`.
    fn more_might_decide(&self, measured: f64) -> bool {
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
