//! Gates: pass/fail rules over the results of a run.
//!
//! A cell is one combination of strategy, workload, load and fault; a trial is one repetition of
//! it.
//!
//! `Gate::parse` reads a rule of one of two kinds. An absolute threshold (`rule`) is applied by
//! `limit` to each cell that matches its conditions. A rule against a base (`versus`) compares pairs
//! of cells, and can ask for further trials while it is undecided. Both get their values from the
//! folder `evidence`, and give a `GateResult` with a detail for each cell that does not pass.
//!
//! `defects` decides the one threshold that is about an audit, and `safety` which cells the safety
//! gate leaves to the others.
//! `scope` leaves out the cells in which the metric of a threshold means nothing, and `stand_in` lets
//! one test of a choice supply the evidence that another lacks. `unmet` collects what one lock fails.
//!
//! `rulings` stores the results in the run, and makes a comparison of two variants agree with the
//! rules between them. `weakness` warns about thresholds that cannot fail. `stop` has the rules
//! that are applied while a load runs.

mod defects;
mod limit;
pub mod metric_words;
pub mod rule;
pub mod rulings;
mod safety;
mod scope;
mod stand_in;
pub mod stop;
pub mod unmet;
pub mod versus;
pub mod weakness;

use crate::gate::limit::Limit;
pub use crate::gate::metric_words::{
    MetricWord, explained_as, is_metric, metric_names, metric_words,
};
pub use crate::gate::rule::GateError;
use crate::gate::versus::{Base, Baselines, Decided, Subject, Versus};
use crate::run::cell::CellHead;
use crate::run::changes::RuleChange;
use crate::run::environment::LockAudit;
use crate::run::latency::Latency;
use crate::run::metric::{Metric, Unit};
use crate::run::{CellResult, GateOutcome, GateResult, RunResult};

/// The safety gate, which applies unless a scenario has `gates: []`. It states no requirement about
/// faults.
pub const DEFAULT_GATE: &str = "violations == 0 where fault == none";

/// The gate that `run --base` adds.
pub const AUDIT_GATE: &str = "new-defects == 0";

/// Whether the cell `head` belongs to a variant that one of the `gates` or `audits` compares the others with.
fn is_base(head: &CellHead, gates: &[Gate], audits: &[LockAudit]) -> bool {
    let Some(own) = &head.variant else { return false };
    gates.iter().any(|gate| matches!(gate.base(), Some(Base::Variant(name)) if name == own))
        || audits.iter().any(|audit| audit.takes_for_base(head))
}

/// The same for the gates and the audits of `run`.
pub fn is_base_in(run: &RunResult, head: &CellHead) -> bool {
    let gates: Vec<Gate> = run.gates.iter().flat_map(|gate| Gate::parse(&gate.rule)).collect();
    is_base(head, &gates, &run.environment.audits)
}

/// A parsed rule, with its source text.
#[derive(Debug, Clone, PartialEq)]
pub struct Gate {
    text: String,
    kind: GateKind,
    /// Whether a `versus` block added it to the rules for its metrics.
    is_implied: bool,
    /// Whether its run was planned without it, and so has no data for it.
    is_skipped: bool,
    /// If it is the safety gate beside the gates of a scenario, those gates.
    beside: Option<Vec<Self>>,
}

#[derive(Debug, Clone, PartialEq)]
enum GateKind {
    /// An absolute threshold, applied to each cell.
    Limit(Limit),
    /// A limit on the change of each cell relative to a base.
    Versus(Versus),
}

impl Gate {
    /// Parses a rule such as `response.p99 < 80ms where load == constant and exposures >= 1000` or
    /// `throughput -5% versus variant base`. The error has the byte offset of the problem.
    pub fn parse(text: &str) -> Result<Self, GateError> {
        let kind = if versus::is_meant(text) {
            GateKind::Versus(versus::parse(text)?)
        } else {
            let rule = rule::threshold(text)?;
            GateKind::Limit(Limit { rule, implicit: false, is_default: text == DEFAULT_GATE })
        };
        Ok(Self { text: text.to_owned(), kind, is_implied: false, is_skipped: false, beside: None })
    }

    /// The safety gate for the cells of which none of the `stated` gates says what violations are
    /// expected. A run does not list it if there is no such cell.
    pub fn safety_beside(stated: &[Self]) -> Result<Self, GateError> {
        Ok(Self { beside: Some(stated.to_vec()), ..Self::parse(DEFAULT_GATE)?.implicit() })
    }

    /// Marks the rule as one that its run has skipped. It then has no data.
    #[must_use]
    pub fn skipped(self) -> Self {
        Self { is_skipped: true, ..self }
    }

    /// Marks the rule as one that the user has not written. A cell that is `unknown` only for lack of
    /// contention is then not tested, instead of having no data.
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
    pub fn matches(&self, head: &CellHead) -> bool {
        match &self.kind {
            GateKind::Limit(limit) => limit.matches(head),
            GateKind::Versus(versus) => versus.matches(head),
        }
    }

    /// Whether the rule applies to the cell `head`: it [matches](Self::matches), and its metric means
    /// something there.
    pub fn concerns(&self, head: &CellHead) -> bool {
        match &self.kind {
            GateKind::Limit(limit) => limit.concerns(head),
            GateKind::Versus(versus) => versus.matches(head),
        }
    }

    /// Whether the rule is applied to `cell` in a run with these `audits`: it concerns the cell, and leaves it to
    /// no other gate.
    pub fn applies_to(&self, cell: &CellResult, audits: &[LockAudit]) -> bool {
        // The violations of a base must not fail the change that repairs them.
        let is_left_to = |others: &[Self]| {
            others.iter().any(|it| it.states_violations(cell))
                || is_base(&cell.head, others, audits)
        };
        cell.head.applicable
            && self.concerns(&cell.head)
            && !self.beside.as_deref().is_some_and(is_left_to)
    }

    /// Whether the rule says which violations are expected of `cell`.
    fn states_violations(&self, cell: &CellResult) -> bool {
        let is_about_violations = match &self.kind {
            GateKind::Limit(limit) => safety::states_violations(&limit.rule, cell),
            // The author of a `versus` block has written only its metrics.
            GateKind::Versus(versus) => {
                matches!(versus.subject, Subject::Violations) && !self.is_implied
            }
        };
        is_about_violations && self.concerns(&cell.head)
    }

    /// Whether the rule requires violations, like `violations >= 1` in a scenario that demonstrates
    /// an unsafe lock.
    pub fn expects_violations(&self) -> bool {
        let GateKind::Limit(Limit { rule, .. }) = &self.kind else { return false };
        rule.metric.unit() == Unit::Count && !rule.comparison.holds(0.0, rule.value)
    }

    /// Whether the rule is decided by an audit, and not by trials.
    pub fn needs_audit(&self) -> bool {
        matches!(&self.kind, GateKind::Limit(limit) if limit.rule.metric == Metric::NewDefects)
    }

    /// Whether the rule [concerns](Self::concerns) the cell `head`, and a faster lock or host can change its
    /// outcome there, unlike that of a count.
    pub fn times(&self, head: &CellHead) -> bool {
        self.concerns(head)
            && !matches!(&self.kind, GateKind::Limit(limit) if limit.rule.metric.unit() == Unit::Count)
    }

    /// Its limit, if it is one on an outage or a recovery.
    pub fn downtime_limit(&self) -> Option<std::time::Duration> {
        let GateKind::Limit(Limit { rule, .. }) = &self.kind else { return None };
        let is_downtime = rule.metric == Metric::Outage
            || matches!(rule.metric.latency(), Some((Latency::Recovery, _)));
        let limit = std::time::Duration::try_from_secs_f64(rule.value / 1e6).ok();
        limit.filter(|_| is_downtime && rule.comparison.holds(0.0, rule.value))
    }

    /// Whether the rule is decided by a capacity search.
    pub fn needs_search(&self) -> bool {
        matches!(&self.kind, GateKind::Limit(limit) if limit.rule.metric == Metric::Capacity)
    }

    /// The variant or saved run that the rule compares with; `None` for an absolute threshold.
    pub fn base(&self) -> Option<&Base> {
        match &self.kind {
            GateKind::Limit(_) => None,
            GateKind::Versus(versus) => Some(&versus.base),
        }
    }

    /// Whether the gate may need further trials to be decided. True for rules that
    /// compare a metric, rather than violations, with a base.
    pub const fn looks_twice(&self) -> bool {
        let GateKind::Versus(versus) = &self.kind else { return false };
        matches!(&versus.subject, Subject::Figure { .. })
    }

    /// Whether the rule compares requests or commands per acquisition with a base. One uncontended
    /// trial is enough to decide such a rule.
    pub const fn compares_counts(&self) -> bool {
        let GateKind::Versus(versus) = &self.kind else { return false };
        matches!(&versus.subject, Subject::Figure { figure, .. } if figure.is_count())
    }

    /// Whether the rule compares the hold or the round trips with a base. Those of an application are
    /// measured only for such a rule.
    pub const fn compares_request_cost(&self) -> bool {
        let GateKind::Versus(versus) = &self.kind else { return false };
        let Subject::Figure { figure, .. } = &versus.subject else { return false };
        matches!(figure.metric, Metric::RoundTrips | Metric::Latency(Latency::Hold, _))
    }

    /// A copy that compares with the saved run `baseline`; `None` unless the rule already compares
    /// with a saved run.
    pub fn against(&self, baseline: &str) -> Option<Self> {
        let GateKind::Versus(versus) = &self.kind else { return None };
        let versus = versus.against(baseline)?;
        Some(Self { text: versus.to_string(), kind: GateKind::Versus(versus), ..self.clone() })
    }

    /// Ids of the cells that need another trial to decide the rule; none once a gate of `run` has failed.
    pub fn suspects(&self, run: &RunResult, baselines: &Baselines) -> Vec<String> {
        match &self.kind {
            GateKind::Versus(versus) if !run.has_failed_gate() => versus.suspects(run, baselines),
            _ => Vec::new(),
        }
    }

    /// Applies the rule to every applicable cell that matches its conditions. A threshold on
    /// `outage` applies only to cells with a server fault.
    ///
    /// The outcome is `fail` if any cell breaks the rule. Otherwise it is `no-data` if no cell
    /// matches or any cell is inconclusive, and else `pass`. A cell is inconclusive if:
    ///
    /// - the metric was not measured, or what could have made it fail did not happen;
    /// - the value is only a lower bound (a trial was inconclusive, or a wait was unfinished) and a
    ///   higher one could change the outcome;
    /// - it had fewer opportunities for a violation (`exposures`) than the rule requires;
    /// - the metric is a latency and the load generator was saturated;
    /// - the base is not comparable, or an undecided change is a certain loss that is estimated to exceed
    ///   the tolerance, or the scenario is strict.
    pub fn evaluate(&self, run: &RunResult, baselines: &Baselines) -> GateResult {
        let (result, _) = self.decide(run, baselines);
        result
    }

    /// Like [`Self::evaluate`], and also returns the changes that a rule against a base measured.
    fn decide(&self, run: &RunResult, baselines: &Baselines) -> (GateResult, Vec<RuleChange>) {
        let Decided { cells, details, changes } = match &self.kind {
            _ if self.is_skipped => Decided::default(),
            GateKind::Limit(limit) if self.needs_audit() => defects::evaluate(limit, run),
            GateKind::Limit(limit) => {
                limit.evaluate(run, |cell| self.applies_to(cell, &run.environment.audits))
            }
            GateKind::Versus(versus) => versus.decide(run, baselines, self.is_implied),
        };
        let changes =
            changes.into_iter().map(|change| RuleChange { rule: self.text.clone(), ..change });

        let worst = details.iter().map(|detail| detail.outcome).max();
        let at_best = if cells.is_empty() { GateOutcome::NoData } else { GateOutcome::Pass };
        let outcome = worst.unwrap_or(at_best).max(at_best);
        let added = self.beside.is_some();
        (GateResult { rule: self.text.clone(), outcome, cells, details, added }, changes.collect())
    }
}

#[cfg(test)]
mod tests;
