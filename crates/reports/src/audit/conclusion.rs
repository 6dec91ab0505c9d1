//! What an audit shows, in one sentence for each lock, and whether it passes.

use itertools::Itertools;
use results::audit::baseline::{Brief, Pair};
use results::audit::impact::Consequence;
use results::audit::policy::{Acceptance, Policy};
use results::audit::standing::Change;
use results::audit::{Finding, Outcome};
use results::run::{GateOutcome, RunResult};
use text::audit::{Code, sentences};
use text::lang::{Lang, tr};
use text::quantity::quantity;

use super::{Lock, locks};
use crate::statement::{Kind, Statement};

/// One sentence for each lock; none if `run` is not an audit.
pub fn conclusion(run: &RunResult, lang: Lang) -> Vec<String> {
    locks(run, lang).iter().map(|lock| sentence(run, lock, lang)).collect()
}

/// The result of a single lock or the number with defects, and whether a stated policy is met.
pub(crate) fn statements<'r>(run: &RunResult, locks: &[Lock], lang: Lang) -> Vec<Statement<'r>> {
    let defective = locks.iter().filter(|lock| !lock.causes.is_empty());
    let names = defective.map(|lock| lock.name.as_str()).collect_vec();
    let is_open = |lock: &&Lock| lock.causes.is_empty() && verdict(run, lock, lang) != clean(lang);
    let open = match locks.iter().filter(is_open).count() {
        0 => String::new(),
        count => tr!(lang, " There is no verdict for {count}.", "另有 {count} 个不作结论。"),
    };

    let count = names.len();
    let of = locks.len();
    let tally = |names: &str| {
        tr!(
            lang,
            "Defects were found in {count} of the {of} audited{names}.{open}",
            "{of} 个审计对象中有 {count} 个存在缺陷{names}。{open}"
        )
    };
    let result = match locks {
        [only] => sentence(run, only, lang),
        _ if names.is_empty() => tally(""),
        _ => tally(&[lang.colon(), &lang.list(&names)].concat()),
    };
    let mut all = vec![Statement::new(Kind::Verdict, result).or(tally(""))];
    all.extend(locks.iter().filter_map(|lock| traits(lock, locks.len(), lang)));

    let findings = run.assessed_audit();
    let failing = findings.iter().filter(|finding| finding.fails());
    let outcome = failing
        .map(
            |it| if it.result == Outcome::Defect { GateOutcome::Fail } else { GateOutcome::NoData },
        )
        .max();
    let mut lines = gate(run, lang).into_iter();
    all.extend(lines.next().map(|verdict| {
        let statement =
            Statement::new(Kind::Gates, verdict).deciding(outcome.unwrap_or(GateOutcome::Pass));
        if outcome.is_some() {
            statement.or(tr!(lang, "The audit fails.", "审计不通过。"))
        } else {
            statement
        }
    }));
    all.extend(lines.map(|line| Statement::new(Kind::Advice, line)));
    all
}

/// What the audit has measured of `lock`, which is one of `count`, before it tested it.
fn traits<'r>(lock: &Lock, count: usize, lang: Lang) -> Option<Statement<'r>> {
    let traits =
        &lock.entries.iter().find(|entry| !entry.finding.traits.is_empty())?.finding.traits;
    let name = if count > 1 { [&lock.name, lang.colon()].concat() } else { String::new() };
    Some(Statement::new(Kind::Defect, name + &sentences(traits, lang)))
}

const fn clean(lang: Lang) -> &'static str {
    lang.pick("no defect found", "未发现缺陷")
}

/// The sentence that heads the causes of `lock`; `None` if the answer has it, as the only one of `locks`.
pub(crate) fn heading(run: &RunResult, locks: &[Lock], lock: &Lock, lang: Lang) -> Option<String> {
    (locks.len() > 1).then(|| sentence(run, lock, lang))
}

pub(crate) fn sentence(run: &RunResult, lock: &Lock, lang: Lang) -> String {
    let name = &lock.name;
    let verdict = verdict(run, lock, lang);
    let counts = counts(lock, lang);
    let mut messages = lock.entries.iter().flat_map(|entry| entry.finding.messages.chunks(1));
    let measured = messages.find(|one| {
        matches!(one[0].code, Code::Measured | Code::MeasuredWithTtl | Code::SequenceNotLimited)
    });
    let result = tr!(lang, "{name}: {verdict} ({counts}).", "{name}：{verdict}（{counts}）。");
    [result].into_iter().chain(measured.map(|one| sentences(one, lang))).join(lang.pick(" ", ""))
}

/// Counts the causes of the defects of `lock` by their consequence, except for the coincidences.
fn found(lock: &Lock, lang: Lang) -> String {
    let count = lock.causes.len();
    let (remote, everyday): (Vec<_>, Vec<_>) = lock.causes.iter().partition(|it| it.is_remote);
    let amount = |part: usize, label: &str| match part {
        0 => None,
        _ if count == 1 => Some(label.to_owned()),
        _ => Some(tr!(lang, "{part} {label}", "{part} 项{label}")),
    };

    let costs = Consequence::ALL.into_iter().filter_map(|consequence| {
        let part = everyday.iter().filter(|cause| cause.consequence == consequence).count();
        amount(part, consequence.label(lang))
    });
    let remote = amount(remote.len(), lang.pick("only by a coincidence", "仅在巧合时出现"));
    let costs = costs.chain(remote).join(lang.pick(", ", "，"));
    let defects = quantity(count, "defect");
    tr!(lang, "{defects} found: {costs}", "发现 {count} 项缺陷：{costs}")
}

/// Says that an audit was limited to these `patterns`, and names them if they are few.
fn selection(patterns: &[String], lang: Lang) -> String {
    let names = patterns.join(", ");
    match patterns.len() {
        0..=1 => tr!(lang, "only {names} was selected", "只选择了 {names}"),
        2..=3 => tr!(lang, "only {names} were selected", "只选择了 {names}"),
        _ => tr!(lang, "only some properties were selected", "只选择了部分性质"),
    }
}

/// Says whether `lock` has defects, or why the audit cannot tell.
fn verdict(run: &RunResult, lock: &Lock, lang: Lang) -> String {
    let count = |result| lock.with(result).count();
    let only = run.audited_only();
    let gap = if !run.trusted && !run.partial {
        Some(lang.pick("the run is untrusted", "本次运行不可信").to_owned())
    } else if run.partial {
        Some(lang.pick("the audit is incomplete", "审计未完成").to_owned())
    } else {
        only.map(|patterns| selection(&patterns, lang))
    };
    let gap = gap.as_deref();

    let undecided = |why| tr!(lang, "no verdict, because {why}", "不作结论，因为{why}");
    if !lock.causes.is_empty() {
        found(lock, lang) + &gap.map_or_default(|gap| tr!(lang, ", and {gap}", "，且{gap}"))
    } else if count(Outcome::Inconclusive) > 0 {
        let open = lang.pick("not every check could decide", "部分检查无法判定");
        undecided([open].into_iter().chain(gap).join(lang.pick(" and ", "，且")))
    } else if let Some(gap) = gap {
        undecided(gap.to_owned())
    } else if count(Outcome::Pass) == 0 {
        undecided(lang.pick("no check passed", "没有通过的检查").to_owned())
    } else {
        clean(lang).to_owned()
    }
}

/// How many properties have each result.
fn counts(lock: &Lock, lang: Lang) -> String {
    let count = |result| lock.with(result).count();
    let skipped: usize = lock.causes.iter().map(|cause| cause.skipped.len()).sum();
    let failed = lock.with(Outcome::Defect).unique_by(|entry| &entry.finding.property).count();
    let passed = count(Outcome::Pass);
    let others = [
        (skipped, "not tested because of that", "因此未测试"),
        (count(Outcome::Inconclusive).saturating_sub(skipped), "inconclusive", "无法判定"),
        (count(Outcome::Inherent), "inherent", "属固有局限"),
        (count(Outcome::NotApplicable), "not applicable", "不适用"),
    ];
    let first = [
        (failed > lock.causes.len()).then_some((failed, "properties failed", "性质未通过")),
        Some((passed, "passed", "通过")),
    ];
    let all =
        first.into_iter().flatten().chain(others.into_iter().filter(|(count, ..)| *count > 0));
    let all = all
        .map(|(count, en, zh)| tr!(lang, "{count} {en}", "{count} 项{zh}"))
        .join(lang.pick(", ", "，"));

    let cases = lock.entries.iter().filter_map(|entry| entry.finding.cases);
    match cases.map(|cases| u64::from(cases.get())).sum::<u64>() {
        0 => all,
        cases => tr!(lang, "{all}; generated cases: {cases}", "{all}；生成的用例：{cases} 个"),
    }
}

/// Sentences on how `accept`, `--baseline`, `--fail-on` and `--ignore-trigger` treat the findings;
/// none if the audit used none of them.
pub(crate) fn gate(run: &RunResult, lang: Lang) -> Vec<String> {
    let policy = run.audit_policy();
    let findings = run.assessed_audit();
    if policy == Policy::default() {
        return Vec::new();
    }

    let is_one_lock = findings.iter().map(|finding| &finding.strategy).all_equal();
    let name = |strategy: &str, property: &str| {
        if is_one_lock { property.to_owned() } else { format!("{property} ({strategy})") }
    };
    let list = |head: &str, names: Vec<String>| {
        let names = names.iter().unique().join(lang.pick(", ", "、"));
        (!names.is_empty()).then(|| [head, lang.colon(), &names, lang.pick(".", "。")].concat())
    };

    let failing = findings.iter().filter(|finding| finding.fails());
    let failing = failing.map(|finding| name(&finding.strategy, &finding.property)).collect();
    let verdict = list(lang.pick("The audit fails for", "导致审计不通过的性质"), failing);
    let passes = lang.pick("No finding fails the audit.", "没有导致审计不通过的问题。");
    let mut lines = vec![verdict.unwrap_or_else(|| passes.to_owned())];

    if let Some(baseline) = &policy.baseline {
        let pairs = baseline.pairs(&findings);
        let earlier = &baseline.run;
        // The conclusion says already that `--only` or an interrupt has left properties out.
        let is_whole = run.audited_only().is_none() && !run.partial;
        for (change, head) in [
            (Change::Fixed, tr!(lang, "Fixed since {earlier}", "自 {earlier} 以来已修复")),
            (Change::Untested, tr!(lang, "Tested only in {earlier}", "只在 {earlier} 中测试过")),
        ] {
            let changed = pairs
                .iter()
                .filter(|pair| pair.change == change)
                .filter(|pair| is_whole || change == Change::Fixed || pair.candidate.is_some());
            // A property may still have a defect of another cause.
            let label = |pair: &Pair| match (&pair.base, &pair.candidate) {
                (Some(Brief { cause: Some(cause), .. }), None) if change == Change::Fixed => {
                    name(&pair.strategy, &format!("{}/{cause}", pair.property))
                }
                _ => name(&pair.strategy, &pair.property),
            };
            lines.extend(list(&head, changed.map(label).collect()));
        }
    }

    let unused = policy.accept.iter().filter(|acceptance| is_unused(acceptance, &findings));
    let head = lang.pick(
        "Accepted, but no longer found; remove from `accept`",
        "已接受但不再出现，请从 `accept` 中删除",
    );
    let label = |Acceptance { property, cause, .. }: &Acceptance| {
        [property].into_iter().chain(cause).join("/")
    };
    lines.extend(list(head, unused.map(label).collect()));

    lines.extend(policy.accept.iter().filter_map(|it| narrowing(it, &findings, lang)));
    lines
}

/// Shows how to limit `acceptance` to the causes that it excuses now, if it names none.
fn narrowing(acceptance: &Acceptance, findings: &[Finding], lang: Lang) -> Option<String> {
    let property = &acceptance.property;
    let excused = findings.iter().filter(|finding| acceptance.covers(finding));
    let causes = excused.filter_map(|finding| finding.cause.as_deref()).unique().collect_vec();
    if acceptance.cause.is_some() || causes.is_empty() {
        return None;
    }

    let entry = |cause: &&str| format!("`{{ property: {property}, cause: {cause}, reason: … }}`");
    let entries = causes.iter().map(entry).join(lang.pick(", ", "、"));
    Some(tr!(
        lang,
        "`accept` excuses any cause in {property}. So that a new one fails, write {entries}.",
        "`accept` 豁免了 {property} 的所有原因。要让新的原因导致不通过，请改写为 {entries}。"
    ))
}

/// Whether `acceptance` names some findings, and each has passed or has another cause.
fn is_unused(acceptance: &Acceptance, findings: &[Finding]) -> bool {
    let is_gone = |finding: &Finding| match (&acceptance.cause, &finding.cause) {
        (Some(accepted), Some(found)) => accepted != found,
        _ => finding.result == Outcome::Pass,
    };
    let named = findings.iter().filter(|finding| acceptance.names(finding));
    named.map(is_gone).all_equal_value() == Ok(true)
}
