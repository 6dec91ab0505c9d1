//! What the audits of the gate `new-defects` add to the answer of a run.

use itertools::Itertools as _;
use results::audit::advice::cause::Cause;
use results::audit::grouping::{is_remote, mistakes};
use results::audit::regression::is_like_base;
use results::audit::{Finding, advice};
use results::gate::Gate;
use results::run::environment::LockAudit;
use results::run::{GateOutcome, GateResult, RunResult};
use text::audit::{Code, sentences};
use text::lang::{Lang, tr};
use text::prose::uncapitalised;
use text::quantity::quantity;

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

/// Only so many new defects are explained; the report of the audit has all.
const EXPLAINED_MAX: usize = 3;

pub(crate) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let audits = &scope.run.environment.audits;
    let mut all = Vec::from_iter(not_audited(scope));
    for audit in audits {
        let who = match audit.base {
            Some(_) if audits.len() == 1 => scope.lang.pick("the candidate", "候选").to_owned(),
            _ => scope.who(&scope.only(|cell| audit.cells.contains(&cell.head.id)).cells),
        };
        all.extend(verdict(audit, &who, scope));
        all.extend(notes(audit, &who, scope.lang));
    }
    all.extend(no_new_defect(scope));
    all
}

/// Says so if every audit has passed.
fn no_new_defect<'r>(scope: &Scope<'r>) -> Option<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let audits = &run.environment.audits;
    let mut gates = run.gates.iter().filter(|gate| is_of_audit(gate));
    let has_passed = gates.all(|gate| gate.outcome == GateOutcome::Pass);
    if !has_passed || audits.is_empty() || audits.iter().any(|it| !it.found.new.is_empty()) {
        return None;
    }

    let short = tr!(lang, "No new defect.", "没有新缺陷。");
    if run.tests_change() {
        return Some(Statement::new(Kind::Verdict, short));
    }
    let passed: usize = audits.iter().map(|audit| audit.found.passed).sum();
    let counted = tr!(
        lang,
        "The audit found no new defect; {passed} properties passed.",
        "审计未发现新缺陷；{passed} 项性质通过。"
    );
    Some(Statement::new(Kind::Safety, counted).or(short))
}

/// The new defects of the cell `id`, each with its fix, if they decide `gate`.
pub(crate) fn defects(
    run: &RunResult,
    gate: &GateResult,
    id: &str,
    lang: Lang,
) -> Vec<[String; 2]> {
    let audits = run.environment.audits.iter().filter(|_| is_of_audit(gate));
    let own = audits.filter(|audit| audit.cells.iter().any(|cell| cell == id));
    let new = own.flat_map(|audit| each_mistake(&audit.found.new));
    new.map(|finding| [summary(finding, lang), explanation(finding, lang)]).collect()
}

fn is_of_audit(gate: &GateResult) -> bool {
    Gate::parse(&gate.rule).is_ok_and(|gate| gate.needs_audit())
}

/// Says so if a run tests a change, but neither by an audit nor under a fault.
fn not_audited<'r>(scope: &Scope<'r>) -> Option<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let tests_faults =
        run.gates.iter().any(is_of_audit) || scope.cells.iter().any(|cell| cell.head.has_fault());

    (run.tests_change() && !tests_faults).then(|| {
        let advised = tr!(
            lang,
            "Safety under faults was not tested; add the gate `new-defects == 0`.",
            "未测试故障下的安全性；请添加门禁 `new-defects == 0`。"
        );
        let plain = tr!(lang, "Safety under faults was not tested.", "未测试故障下的安全性。");
        // `--base` adds that gate, unless it was declined or the strategy has no audit.
        if run.scenario.invocation.base.is_some() {
            return Statement::new(Kind::Verdict, plain);
        }
        Statement::new(Kind::Verdict, advised).or(plain)
    })
}

/// The finding that names each mistake among `findings`.
pub(crate) fn each_mistake(findings: &[Finding]) -> Vec<&Finding> {
    let groups = mistakes(&findings.iter().collect_vec());
    let everyday = |group: &Vec<usize>| group.iter().copied().find(|at| !is_remote(&findings[*at]));
    groups.iter().map(|group| &findings[everyday(group).unwrap_or(group[0])]).collect()
}

/// The mistake behind `finding`, with its consequence and its trigger.
fn summary(finding: &Finding, lang: Lang) -> String {
    let heading = advice::of(finding).map_or(Cause::Unknown, |advice| advice.id).heading(lang);
    let heading = uncapitalised(heading);
    let property = &finding.property;
    let consequence = finding.consequence.map_or("", |it| it.label(lang));
    let trigger = finding.trigger.map_or("", |it| it.label(lang));
    if is_remote(finding) {
        return tr!(
            lang,
            "{heading} ({property}; only by a coincidence)",
            "{heading}（{property}；仅在巧合时出现）"
        );
    }
    tr!(
        lang,
        "{heading} ({property}; {consequence}; {trigger})",
        "{heading}（{property}；{consequence}；{trigger}）"
    )
}

/// What was observed of `finding`, and its fix.
fn explanation(finding: &Finding, lang: Lang) -> String {
    let mut messages = finding.messages.clone();
    if is_like_base(finding) {
        messages.push(Code::BasePassesCase.into());
    }
    let observed = [&finding.property, lang.colon(), &sentences(&messages, lang)].concat();
    let fix = advice::of(finding).map(|advice| advice.fix.of(lang));
    fix.map_or_else(
        || observed.clone(),
        |fix| tr!(lang, "{observed} Fix: {fix}", "{observed}修复方法：{fix}"),
    )
}

fn verdict<'r>(audit: &LockAudit, who: &str, scope: &Scope<'r>) -> Option<Statement<'r>> {
    let lang = scope.lang;
    let of_audit = scope.run.gates.iter().filter(|gate| is_of_audit(gate));
    let mut details = of_audit.flat_map(|gate| &gate.details);
    let outcome = details.find(|it| audit.cells.contains(&it.cell)).map(|it| it.outcome);

    let new = each_mistake(&audit.found.new);
    let worst = new.first()?;
    let count = new.len();
    let defects = quantity(count, "new defect");
    let lead =
        tr!(lang, "The audit found {defects} in {who}", "审计在{who}中发现 {count} 项新缺陷");
    let all = new.iter().map(|finding| summary(finding, lang)).join(lang.pick("; ", "；"));
    let worst = summary(worst, lang);

    let mut statement =
        Statement::new(Kind::Verdict, [&lead, lang.colon(), &all, lang.stop()].concat());
    if count > 1 {
        statement =
            statement.or(tr!(lang, "{lead}, among them: {worst}.", "{lead}，其中包括：{worst}。"));
    }
    let explained = new.iter().take(EXPLAINED_MAX).map(|finding| explanation(finding, lang));
    let statement = statement.or(tr!(lang, "The audit found a new defect.", "审计发现了新缺陷。"));
    Some(statement.with_evidence(explained).deciding(outcome.filter(|it| *it == GateOutcome::Fail)))
}

/// The defects that do not fail, and what the audit could not tell.
fn notes<'r>(audit: &LockAudit, who: &str, lang: Lang) -> Vec<Statement<'r>> {
    let found = &audit.found;
    let mut notes = Vec::new();

    let known = each_mistake(&found.known);
    if !known.is_empty() {
        let all = known.iter().map(|finding| summary(finding, lang)).join(lang.pick("; ", "；"));
        let listed = tr!(
            lang,
            "Defects of {who} that the base has too, or that are accepted: {all}.",
            "{who}中基线同样存在或已被接受的缺陷：{all}。"
        );
        notes.push(Statement::new(Kind::Advice, listed));
    }
    if !found.new_traits.is_empty() {
        let traits = uncapitalised(&sentences(&found.new_traits, lang));
        let differs = tr!(
            lang,
            "Unlike the base, {who} has this trait: {traits}",
            "与基线不同，{who}有如下特点：{traits}"
        );
        notes.push(Statement::new(Kind::Defect, differs));
    }
    if !found.not_repeated.is_empty() {
        let names = lang.list(&found.not_repeated.iter().map(String::as_str).collect_vec());
        let once = tr!(
            lang,
            "A defect of {who} in {names} did not recur in every repetition, so it is not counted.",
            "{who}在 {names} 上的缺陷并非每次重复都出现，因此未计入。"
        );
        notes.push(Statement::new(Kind::Caveat, once));
    }
    if !found.untested_on_both.is_empty() {
        let count = found.untested_on_both.len();
        let untested = tr!(
            lang,
            "{count} of the properties could be tested on neither {who} nor the base.",
            "有 {count} 项性质在{who}和基线上都无法测试。"
        );
        notes.push(Statement::new(Kind::Advice, untested));
    }
    notes
}
