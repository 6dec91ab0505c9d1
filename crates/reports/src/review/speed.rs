//! One sentence for each rule on speed: the loss that fails it, or the largest that the run leaves possible.

use itertools::Itertools as _;
use results::gate::Gate;
use results::gate::versus::Base;
use results::run::changes::{RuleChange, Ruling};
use results::run::latency::Latency;
use results::run::metric::Metric;
use results::run::{GateOutcome, GateResult, RunResult};
use results::stats::percentiles::Percentile;
use text::lang::{Lang, tr};
use text::prose::capitalised;

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

/// A smaller change is called no change, however certain it is.
const CHANGE_MIN: f64 = 0.02;

/// A change, as shares of the base. A loss is a change for the worse, and a gain is a negative one.
struct Loss<'c> {
    change: &'c RuleChange,
    name: &'static str,
    metric: Metric,
    estimate: f64,
    least: f64,
    most: f64,
    allowed: f64,
}

/// The sentences for a job with this `outcome`. One that fails has only those of its failures.
pub(super) fn statements<'r>(scope: &Scope<'r>, outcome: GateOutcome) -> Vec<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let of_gates = run.gates.iter().filter_map(|gate| {
        let changes = run.changes_of(gate);
        let worst = Loss::worst(gate, &changes)?;
        let place = place(scope, &changes, &worst);
        if worst.fails(gate) {
            return Some(worst.failure(&place, lang));
        }
        let passes = [gate.outcome, outcome] == [GateOutcome::Pass; 2];
        passes.then(|| worst.pass(&place, lang))
    });
    of_gates.collect()
}

/// Whether `gate` fails by a loss, which has its sentence here.
pub(super) fn has_failure(run: &RunResult, gate: &GateResult) -> bool {
    Loss::worst(gate, &run.changes_of(gate)).is_some_and(|worst| worst.fails(gate))
}

/// The name of the `worst` cell in brackets, if a rule has `changes` in several.
fn place(scope: &Scope<'_>, changes: &[RuleChange], worst: &Loss<'_>) -> String {
    let compared = scope.only(|cell| changes.iter().any(|change| change.cell == cell.head.id));
    if compared.cells.len() < 2 {
        return String::new();
    }
    let who = compared.who(&compared.only(|cell| cell.head.id == worst.change.cell).cells);
    tr!(scope.lang, " for {who}", "（{who}）")
}

fn percent(share: f64) -> String {
    format!("{:.1}%", share.abs() * 100.0).replace(".0%", "%")
}

/// A bound is rounded away from 0, so that it stays one.
fn bound(share: f64) -> String {
    percent((share.abs() * 100.0).ceil().max(1.0) / 100.0)
}

impl<'c> Loss<'c> {
    fn of(change: &'c RuleChange) -> Option<Self> {
        let (name, metric) = Metric::of_rule(&change.rule)?;
        let loss = |ratio: f64| if metric.more_is_better() { 1.0 - ratio } else { ratio - 1.0 };
        let (base, candidate) = change.values?;
        let estimate = loss(change.ratio.unwrap_or(candidate / base));
        let [one, other] = change.interval.map_or([estimate; 2], |it| <[_; 2]>::from(it).map(loss));
        let allowed = loss(change.limit?);
        Some(Self {
            change,
            name,
            metric,
            estimate,
            least: one.min(other),
            most: one.max(other),
            allowed,
        })
    }

    /// The largest among the `changes` of `gate`, in the cells that decide its outcome.
    fn worst(gate: &GateResult, changes: &'c [RuleChange]) -> Option<Self> {
        let deciding = changes.iter().filter(|it| gate.outcome_in(&it.cell) == gate.outcome);
        deciding.filter_map(Self::of).max_by(|one, other| {
            one.fails(gate).cmp(&other.fails(gate)).then(one.most.total_cmp(&other.most))
        })
    }

    /// Whether it is why `gate` does not pass.
    fn fails(&self, gate: &GateResult) -> bool {
        gate.outcome == GateOutcome::Fail || self.change.likely_beyond
    }

    /// Whether it was timed against a saved run, so that it includes any change of the host.
    fn includes_host(&self) -> bool {
        let rule = Gate::parse(&self.change.rule);
        self.change.interval.is_some()
            && rule.is_ok_and(|it| matches!(it.base(), Some(Base::Baseline(_))))
    }

    fn subject(&self, lang: Lang) -> String {
        match self.metric {
            Metric::Served => tr!(lang, "throughput", "吞吐量"),
            Metric::Throughput => tr!(lang, "throughput under the lock", "锁内吞吐量"),
            Metric::RoundTrips => tr!(lang, "the number of round trips", "网络往返次数"),
            Metric::CostCommands => tr!(lang, "the number of commands", "命令数"),
            Metric::Latency(Latency::Hold, Percentile::P50) => {
                tr!(lang, "the time under the lock", "持锁时间")
            }
            _ => format!("`{}`", self.name),
        }
    }

    /// The verb for this `loss`.
    fn verb(&self, loss: f64, lang: Lang) -> &'static str {
        if (loss > 0.0) == self.metric.more_is_better() {
            lang.pick("fell", "下降")
        } else {
            lang.pick("rose", "上升")
        }
    }

    /// A clause such as `Throughput fell by 12%`.
    fn moved(&self, place: &str, lang: Lang) -> String {
        let subject = capitalised(&self.subject(lang));
        let verb = self.verb(self.estimate, lang);
        let size = percent(self.estimate);
        tr!(lang, "{subject} {verb} by {size}{place}", "{subject}{place}{verb}了 {size}")
    }

    fn failure<'r>(&self, place: &str, lang: Lang) -> Statement<'r> {
        let mut moved = self.moved(place, lang);
        if self.change.ruling == Ruling::Undecided {
            let [least, most] = [self.least, self.most].map(percent);
            moved += &tr!(lang, " ({least} to {most})", "（{least} 至 {most}）");
        } else if let Some(values) = self.change.values.filter(|_| !self.metric.more_is_better()) {
            let [from, to] = <[_; 2]>::from(values).map(|value| self.metric.show(value));
            moved += &tr!(lang, " (from {from} to {to})", "（从 {from} 到 {to}）");
        }
        let allowed = percent(self.allowed);
        let clause =
            tr!(lang, "{moved}, and the gate allows {allowed}", "{moved}，而门禁允许 {allowed}");
        let why = self.change.difference.as_ref();
        let why = why.map_or_default(|it| lang.colon().to_owned() + &it.show(lang));

        let statement = Statement::new(Kind::Gates, [&clause, &*why, lang.stop()].concat());
        let statement = statement.or(clause + lang.stop()).or(self.moved("", lang) + lang.stop());
        statement.deciding(GateOutcome::Fail)
    }

    fn pass<'r>(&self, place: &str, lang: Lang) -> Statement<'r> {
        let subject = self.subject(lang);
        let worse = self.verb(1.0, lang);
        let most = bound(self.most);
        let allowed = percent(self.allowed);
        let has_lost = self.least > 0.0 && self.estimate >= CHANGE_MIN;

        let clause = if self.change.ruling == Ruling::Undecided {
            let open = tr!(
                lang,
                "The run cannot exclude that {subject} {worse} by up to {most}{place}",
                "本次运行无法排除{subject}{place}{worse}多达 {most}"
            );
            let size = percent(self.estimate);
            let seen = tr!(lang, "; it measured {size}", "；实测为 {size}");
            if has_lost { open + &seen } else { open }
        } else if has_lost {
            let moved = self.moved(place, lang);
            tr!(lang, "{moved}, within the {allowed} allowed", "{moved}，未超过允许的 {allowed}")
        } else if -self.most >= CHANGE_MIN {
            self.moved(place, lang)
        } else if -self.least <= self.allowed.max(CHANGE_MIN) {
            let apart = bound(self.most.max(-self.least));
            tr!(
                lang,
                "{subject} is within {apart} of the base",
                "{subject}与基线相差不超过 {apart}"
            )
        } else {
            tr!(lang, "{subject} {worse} by at most {most}", "{subject}最多{worse}了 {most}")
        };

        let clause = capitalised(&clause);
        let apart = self.includes_host().then(|| {
            tr!(
                lang,
                "the base is a separate run, so the host may cause a change or hide one",
                "基线是另一次运行，主机可能造成或掩盖变化"
            )
        });
        let doubts = self.change.cap.iter().map(|cap| lang.show(cap)).chain(apart).collect_vec();

        // What the run leaves open must not give way to anything else.
        let is_open = self.change.ruling == Ruling::Undecided || !doubts.is_empty();
        let kind = if is_open { Kind::Caveat } else { Kind::Change };
        let sentence = [clause].into_iter().chain(doubts).join(lang.pick("; ", "；"));
        Statement::new(kind, sentence + lang.stop())
    }
}
