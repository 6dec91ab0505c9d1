//! The sentences about the candidate that needs no lock.

use itertools::Itertools as _;
use results::choice::median;
use results::run::choice::Assessment;
use results::run::scenario::choice::{ChoiceTest, NO_DOUBLE_GRANTS};
use results::run::{GateOutcome, GateResult, wording};
use text::lang::tr;

use crate::choice::facts::Facts;
use crate::choice::notes::product;
use crate::statement::{Kind, Statement};

/// Says that no lock is needed, if the candidate that the scenario does not list has qualified.
pub(super) fn suggestion<'r>(facts: &Facts<'_>) -> Option<Statement<'r>> {
    let lang = facts.lang;
    let mut candidates = facts.choice.candidates.iter();
    let candidate = candidates.find(|it| !facts.settings.may_recommend(&it.strategy))?;
    if candidate.outcome != GateOutcome::Pass || facts.run.partial || !facts.run.trusted {
        return None;
    }

    let name = &candidate.strategy;
    let speed = median(facts.run, name).map_or_else(String::new, |median| {
        let time = wording::duration(median.measured_us);
        tr!(lang, ", with a median response of {time}", "，响应时间中位数为 {time}")
    });
    let limits = limits(facts, candidate)?;
    let (sentence, how) = if compares(facts, candidate) {
        (
            tr!(lang, "Compare-and-set qualifies without a lock.", "不加锁的 CAS 符合要求。"),
            lang.pick("writes only if the value is unchanged", "仅在值未变化时写入"),
        )
    } else {
        (
            tr!(lang, "An atomic update qualifies without a lock.", "不加锁的原子更新符合要求。"),
            lang.pick(
                "checks and writes in one statement or script",
                "用一条语句或一个脚本完成检查和写入",
            ),
        )
    };
    let evidence = tr!(lang, "{name} {how}{speed}; {limits}.", "{name} {how}{speed}；{limits}。");
    Some(Statement::new(Kind::Verdict, sentence).with_evidence([evidence]))
}

/// What takes the place of a lock in `candidate`, if it has none.
pub(super) fn method(facts: &Facts<'_>, candidate: &Assessment) -> Option<&'static str> {
    facts.deployment(&candidate.strategy)?.lock_free?;
    Some(if compares(facts, candidate) {
        facts.lang.pick("compare-and-set", "CAS")
    } else {
        facts.lang.pick("one atomic update", "一次原子更新")
    })
}

/// Whether the guard of `candidate` is compare-and-set.
fn compares(facts: &Facts<'_>, candidate: &Assessment) -> bool {
    facts.cell(&candidate.strategy, ChoiceTest::Load).is_some_and(|cell| cell.head.guard == "cas")
}

/// The store that `candidate` depends on, and the gates that do not concern it; `None` for a lock.
pub(super) fn limits(facts: &Facts<'_>, candidate: &Assessment) -> Option<String> {
    let lang = facts.lang;
    let deployment = facts.deployment(&candidate.strategy).filter(|it| it.lock_free.is_some())?;
    let store = product(facts, deployment);

    let is_idle = |gate: &&GateResult| {
        let is_written = facts.settings.has_gates || gate.rule != NO_DOUBLE_GRANTS;
        let mut cells = facts.run.cells_of(&candidate.strategy);
        is_written && !cells.any(|cell| gate.cells.contains(&cell.head.id))
    };
    let mut idle = facts.run.gates.iter().filter(is_idle).map(|gate| format!("`{}`", gate.rule));
    let idle = match idle.join(lang.pick(", ", "、")) {
        rules if rules.is_empty() => rules,
        rules => tr!(lang, ". Tested only for locks: {rules}", "。仅对锁测试：{rules}"),
    };

    Some(tr!(
        lang,
        "it depends on the {store} that stores the data, which was not faulted{idle}",
        "它依赖保存数据的 {store}，未对其注入故障{idle}"
    ))
}
