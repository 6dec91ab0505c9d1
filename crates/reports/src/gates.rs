//! The results of the gates, as reports and `lockbench gate` show them.

use itertools::Itertools as _;
use results::comparison::difference::composition;
use results::gate;
use results::gate::DEFAULT_GATE;
use results::gate::rule::{Rule, threshold};
use results::run::changes::{RuleChange, Ruling};
use results::run::latency::Latency;
use results::run::metric::Metric;
use results::run::wording::percent_change;
use results::run::{CellResult, GateDetail, GateOutcome, GateResult, RunResult};
use text::escape::{SENTENCE_MAX, clipped, plain};
use text::lang::{Lang, tr};
use text::order::Ordered;
use text::prose::enumeration;
use text::quantity::quantity;

use crate::findings::counts_by_kind;
use crate::summary::slo::SloResult;
use crate::value::Note;

/// The most cells that are listed for one gate.
const GATE_CELLS_MAX: usize = 10;

/// The result of one gate, in the language of the report.
pub(crate) struct Gate<'r> {
    pub(crate) passed: bool,
    /// Whether the gate is undecided, skipped or not tested, and yet does not fail the run.
    pub(crate) is_open: bool,
    pub(crate) outcome: &'static str,
    pub(crate) rule: &'r str,
    pub(crate) notes: Vec<Note>,
    pub(crate) plots: Vec<Plot>,
}

/// A change against its tolerance. Positions are in percent of a bar whose middle is no change.
pub(crate) struct Plot {
    pub(crate) cell: String,
    pub(crate) label: String,
    pub(crate) status: &'static str,
    pub(crate) low: f64,
    pub(crate) estimate: f64,
    pub(crate) high: f64,
    pub(crate) limit: f64,
}

impl Plot {
    /// The plot of `change`, on one scale with `all` of its gate.
    fn of(change: &RuleChange, all: &[RuleChange]) -> Option<Self> {
        let estimate = change.ratio?;
        let limit = change.limit?;
        let (low, high) = change.interval.unwrap_or((estimate, estimate));
        let ratios = [low, estimate, high, limit];
        let label = format!(
            "{} ({} … {})",
            percent_change(estimate),
            percent_change(low),
            percent_change(high)
        );

        // Scale the bar so that the ratio furthest from 1 lies 5% from its end. It spans at least
        // ±1%.
        let ends = all.iter().filter_map(|it| it.interval).flat_map(<[f64; 2]>::from);
        let shown = ends.chain(all.iter().filter_map(|it| it.ratio)).chain([limit]);
        let reach = shown.map(|ratio| (ratio - 1.0).abs()).fold(0.01, f64::max);
        let [low, estimate, high, limit] = ratios.map(|ratio| 50.0 + 45.0 * (ratio - 1.0) / reach);

        let status = match change.ruling {
            Ruling::Within => "valid",
            Ruling::Beyond => "violated",
            Ruling::Undecided | Ruling::Skipped => "unknown",
        };
        Some(Self { cell: change.cell.clone(), label, status, low, estimate, high, limit })
    }
}

/// The gates of `run` that its answer speaks of: not the rules of `stop-on`, and the safety gate only
/// if the verdicts do not tell its result.
pub(super) fn stated(run: &RunResult) -> Vec<&GateResult> {
    let gates = run.gates.iter().filter(|gate| gate::Gate::parse(&gate.rule).is_ok());
    gates.filter(|gate| !is_told_by_verdicts(run, gate)).collect()
}

/// Whether `gate` is the safety gate, and the verdicts of its cells say all about its result.
pub(super) fn is_told_by_verdicts(run: &RunResult, gate: &GateResult) -> bool {
    let is_alone =
        || run.gates.iter().filter(|it| gate::Gate::parse(&it.rule).is_ok()).count() == 1;
    match gate.outcome {
        GateOutcome::NotTested => true,
        GateOutcome::NoData => false,
        GateOutcome::Pass | GateOutcome::Fail => {
            gate.added || gate.rule == DEFAULT_GATE && is_alone()
        }
    }
}

/// The outcome of `gate`, or no data if it passes only because it is undecided or skipped.
pub(super) fn earned(run: &RunResult, gate: &GateResult) -> GateOutcome {
    gate.unearned(&run.changes_of(gate)).map_or(gate.outcome, |_| GateOutcome::NoData)
}

/// The cells that keep `gate` from passing, and their reasons if they have the same or are two.
pub(super) fn objection<'r>(
    run: &'r RunResult,
    gate: &GateResult,
    lang: Lang,
) -> (Vec<&'r CellResult>, Option<String>) {
    let changes = run.changes_of(gate);
    let reason = |cell: &CellResult| {
        if gate.outcome == GateOutcome::Pass {
            let open = changes.iter().find(|it| it.cell == cell.head.id && it.is_open())?;
            return Some(lang.show(&open.doubt().unwrap_or_else(|| open.summary())));
        }
        let mut details = gate.details.iter().filter(|it| it.outcome == gate.outcome);
        Some(lang.show(&details.find(|it| it.cell == cell.head.id)?.measured))
    };
    let objecting = run.cells.iter().filter_map(|cell| Some((cell, reason(cell)?)));
    let (cells, mut reasons): (Vec<_>, Vec<_>) = objecting.unzip();
    reasons.dedup();
    if reasons.len() != 1 && cells.len() != 2 {
        return (cells, None);
    }

    if gate.outcome == GateOutcome::Fail && reasons.iter().all(|it| !it.contains(' ')) {
        let values = enumeration(reasons, lang);
        let measured = if cells.iter().any(|cell| is_raised_by_unserved(gate, cell)) {
            tr!(
                lang,
                "it measured {values}, counting timeouts and errors",
                "计入超时和错误后，实测为 {values}"
            )
        } else {
            tr!(lang, "it measured {values}", "实测为 {values}")
        };
        return (cells, Some(measured));
    }
    (cells, Some(reasons.join(lang.pick("; ", "；"))))
}

/// Whether `gate` has measured a higher latency for `cell` than the tables show, which cover only successes.
fn is_raised_by_unserved(gate: &GateResult, cell: &CellResult) -> bool {
    let Ok(Rule { metric, .. }) = threshold(&gate.rule) else { return false };
    let range =
        metric.latency().and_then(|(latency, rank)| cell.range_with_unserved(latency.name(), rank));
    range.is_some_and(|range| Some(range.least) > metric.measure(cell))
}

/// The line that counts the outcomes of `gates`.
pub(super) fn tally(gates: &[Gate<'_>], lang: Lang) -> String {
    if gates.is_empty() {
        return lang.pick("Gates: none", "门禁：无").to_owned();
    }
    let passed = gates.iter().filter(|gate| gate.passed).count();
    let all = gates.len();
    let open = gates
        .iter()
        .filter(|gate| gate.is_open)
        .map(|gate| gate.outcome)
        .ordered()
        .dedup_with_count();
    let mut open =
        open.map(|(count, outcome)| tr!(lang, ", {count} {outcome}", "，{count} 项{outcome}"));
    tr!(lang, "Gates: {passed} of {all} passed", "门禁：{all} 项中 {passed} 项通过")
        + &open.join("")
}

/// A warning if cells of `run` missed the SLO, and its gates on response times let that pass.
pub fn unenforced_slo(run: &RunResult, lang: Lang) -> Option<String> {
    let limits_response = |gate: &&GateResult| {
        Metric::of_rule(&gate.rule).is_some_and(|(_, metric)| {
            matches!(metric, Metric::SloAttainment | Metric::Goodput)
                || matches!(metric.latency(), Some((Latency::Response, _)))
        })
    };
    let details = run.gates.iter().filter(limits_response).flat_map(|gate| &gate.details);
    let rejected = details.map(|detail| &detail.cell).collect_vec();

    let missed = run.cells.iter().filter(|cell| SloResult::is_missed(run, cell));
    let count = missed.filter(|cell| !rejected.contains(&&cell.head.id)).count();
    let cells = quantity(count, "cell");
    (count > 0 && !run.gates.is_empty()).then(|| {
        tr!(
            lang,
            "the SLO was missed in {cells}, and no gate fails for that",
            "{count} 个单元未达到 SLO，但没有门禁因此失败"
        )
    })
}

/// The counts that `rule` adds up in the cell `id`, if it adds up several kinds of violation.
fn summed_kinds(run: &RunResult, rule: &str, id: &str, lang: Lang) -> Option<String> {
    let cell = run.cells.iter().find(|cell| cell.head.id == id)?;
    let (metric, _) = Metric::of_rule(rule.trim())?;
    let counts = counts_by_kind(cell, |kind| {
        (metric == "violations" && cell.counted.contains(&kind))
            || (metric == "damage" && kind.is_damage())
    });
    (counts.len() > 1).then(|| counts.join(lang.pick(", ", "，")))
}

/// Why a cell does not pass `gate`: what differs from its base, or what the value that broke a
/// threshold mostly consists of. The clause begins with its separator, and is empty if nothing can
/// be named.
pub(super) fn cause(run: &RunResult, gate: &GateResult, detail: &GateDetail, lang: Lang) -> String {
    let of_threshold = || {
        let cell = run.cells.iter().find(|cell| cell.head.id == detail.cell)?;
        let (_, metric) = Metric::of_rule(&gate.rule)?;
        composition(cell, metric, lang)
    };

    let changes = run.changes_of(gate);
    let clause = match changes.iter().find(|change| change.cell == detail.cell) {
        Some(change) => change.difference.as_ref().map(|difference| difference.show(lang)),
        None if detail.outcome == GateOutcome::Fail => of_threshold(),
        None => None,
    };
    clause.map_or_default(|clause| tr!(lang, "; {clause}", "；{clause}"))
}

pub(super) fn gate<'r>(run: &RunResult, result: &'r GateResult, lang: Lang) -> Gate<'r> {
    let changes = run.changes_of(result);
    let open = result.unearned(&changes);
    Gate {
        passed: result.outcome == GateOutcome::Pass && open.is_none(),
        is_open: open.is_some() || result.outcome == GateOutcome::NotTested,
        outcome: result_label(result.outcome, open, lang),
        rule: &result.rule,
        notes: notes(run, result, &changes, lang),
        plots: changes.iter().filter_map(|change| Plot::of(change, &changes)).collect(),
    }
}

/// The notes below a gate: first the cells that do not pass, and then the changes of the others.
fn notes(run: &RunResult, result: &GateResult, changes: &[RuleChange], lang: Lang) -> Vec<Note> {
    let note = |detail: &GateDetail| {
        let GateDetail { cell, measured, command, .. } = detail;
        let cause = cause(run, result, detail, lang);
        let kinds = summed_kinds(run, &result.rule, cell, lang);
        let kinds = kinds.map_or_default(|kinds| tr!(lang, " ({kinds})", "（{kinds}）"));
        let measured = lang.show(measured);
        let allowed = allowed(detail, lang);
        Note {
            text: tr!(
                lang,
                "{cell}: {measured}{allowed}{kinds}{cause}",
                "{cell}：{measured}{allowed}{kinds}{cause}"
            ),
            command: (!command.is_empty()).then(|| run.command_here(command)),
        }
    };

    let accepted = accepted(result, changes, lang).into_iter().map(Note::from);
    let mut notes = result.details.iter().map(note).chain(accepted).collect_vec();

    if notes.len() > GATE_CELLS_MAX {
        let more = notes.len() - GATE_CELLS_MAX;
        notes.truncate(GATE_CELLS_MAX);
        notes.push(tr!(lang, "and {more} more", "另有 {more} 个").into());
    }
    notes.extend(origin(result, lang).map(Note::from));
    if result.cells.is_empty() && result.outcome == GateOutcome::NoData {
        notes.push(
            lang.pick("No measured cell matches this gate.", "没有已测量的单元匹配此门禁。")
                .to_owned()
                .into(),
        );
    }
    notes
}

/// Where `gate` comes from, if it fails the run although the user has not written it.
fn origin(gate: &GateResult, lang: Lang) -> Option<String> {
    (gate.added && gate.outcome.fails_run()).then(|| {
        tr!(
            lang,
            "This gate applies beside your own. Where you expect violations, say so in a gate such as `violations >= 1 where strategy == NAME`.",
            "此门禁与你自己的门禁同时生效。如果预期会出现违规，请用 `violations >= 1 where strategy == NAME` 这样的门禁写明。"
        )
    })
}

/// The limit that `detail` broke, with its separator. A detail without data ends with its remedy.
fn allowed(detail: &GateDetail, lang: Lang) -> String {
    if detail.outcome != GateOutcome::Fail {
        return String::new();
    }
    let limit = lang.show(&detail.allowed);
    tr!(lang, ", allowed {limit}", "，要求 {limit}")
}

/// A line for each cell that has a change and no detail, the undecided ones first.
fn accepted(result: &GateResult, changes: &[RuleChange], lang: Lang) -> Vec<String> {
    let passing = changes
        .iter()
        .filter(|change| result.details.iter().all(|detail| detail.cell != change.cell));
    let line =
        |change: &RuleChange| [&*change.cell, &lang.show(&change.summary())].join(lang.colon());
    passing.ordered_by_key(|change| change.ruling != Ruling::Undecided).map(line).collect()
}

/// The label of `outcome`, or of the `open` ruling that alone lets it pass.
pub(super) const fn result_label(
    outcome: GateOutcome,
    open: Option<Ruling>,
    lang: Lang,
) -> &'static str {
    match (outcome, open) {
        (_, Some(Ruling::Skipped)) => lang.pick("skipped", "已跳过"),
        (_, Some(_)) => lang.pick("undecided", "尚无定论"),
        (GateOutcome::Pass, _) => lang.pick("pass", "通过"),
        (GateOutcome::NotTested, _) => lang.pick("not tested", "未测试"),
        (GateOutcome::Fail, _) => lang.pick("FAIL", "失败"),
        (GateOutcome::NoData, _) => lang.pick("NO DATA", "无数据"),
    }
}

/// What `lockbench gate` prints for `gate`.
pub fn listing(run: &RunResult, gate: &GateResult, lang: Lang) -> String {
    let changes = run.changes_of(gate);
    let label = match gate.unearned(&changes) {
        None => outcome_label(gate.outcome, lang),
        open => result_label(gate.outcome, open, lang),
    };
    let mut lines = vec![format!("{label} {}", plain(&gate.rule))];

    let colon = lang.colon();
    for detail in &gate.details {
        let label = outcome_label(detail.outcome, lang);
        let cell = plain(&detail.cell);
        let [measured, allowed] = [lang.show(&detail.measured), allowed(detail, lang)]
            .map(|text| clipped(&text, SENTENCE_MAX));
        let cause = clipped(&cause(run, gate, detail, lang), SENTENCE_MAX);
        lines.push(format!("  {label} {cell}{colon}{measured}{allowed}{cause}"));
        lines.push(format!("           {}", plain(&run.command_here(&detail.command))));
    }

    lines.extend(
        accepted(gate, &changes, lang)
            .iter()
            .map(|line| format!("  {}", clipped(line, SENTENCE_MAX))),
    );
    lines.extend(origin(gate, lang).map(|line| format!("  {line}")));
    lines.join("\n") + "\n"
}

/// The outcome, at least eight columns wide.
const fn outcome_label(outcome: GateOutcome, lang: Lang) -> &'static str {
    match outcome {
        GateOutcome::Pass => lang.pick("pass    ", "通过    "),
        GateOutcome::NotTested => lang.pick("not tested", "未测试  "),
        GateOutcome::NoData => lang.pick("no data ", "无数据  "),
        GateOutcome::Fail => lang.pick("fail    ", "失败    "),
    }
}

#[cfg(test)]
mod tests;
