//! The sentences that name the lock to use, its cost, and why each other one lost.

use std::cmp::Ordering;

use itertools::Itertools as _;
use results::choice::medians::Median;
use results::choice::speed::with_fewer_keys;
use results::choice::{cold_servers, median};
use results::gate::unmet::shortfalls;
use results::run::choice::{Assessment, Shortfall, Speed};
use results::run::metric::{Metric, Unit};
use results::run::scenario::choice::{ChoiceTest, NO_DOUBLE_GRANTS};
use results::run::{GateOutcome, wording};
use text::lang::{Lang, tr};
use text::prose::capitalised;
use text::quantity::quantity;

use crate::choice::facts::Facts;
use crate::choice::{lock_free, speed};
use crate::statement::{Kind, Statement};

pub(super) fn statements<'r>(facts: &Facts<'_>) -> Vec<Statement<'r>> {
    let mut all = Vec::from_iter((!facts.run.partial).then(|| answer(facts)));
    let reservations = facts.picks().into_iter().filter_map(|pick| reservation(facts, pick));
    let caveats = reservations.chain(skipped(facts)).chain(unwarmed(facts));
    all.extend(caveats.map(|it| Statement::new(Kind::Caveat, it)));

    // Without a lock to use, the reasons are the answer.
    let kind = if facts.picks().is_empty() { Kind::Candidates } else { Kind::Advice };
    for candidate in &facts.choice.candidates {
        let is_listed = facts.settings.may_recommend(&candidate.strategy);
        if is_listed || candidate.outcome != GateOutcome::Pass {
            let kind = if is_listed { kind } else { Kind::Advice };
            all.extend(loss(facts, candidate).map(|sentence| Statement::new(kind, sentence)));
        }
    }
    all
}

fn answer<'r>(facts: &Facts<'_>) -> Statement<'r> {
    let is_lock_free = facts.picks().iter().any(|it| !facts.is_lock(&it.strategy));
    let say = if facts.settings.has_gates || is_lock_free { one_answer } else { two_answers };
    let is_confirmed = |pick: &&Assessment| met_load(facts, pick).is_some();
    let outcome = match &facts.picks()[..] {
        [] if is_hopeless(facts) => GateOutcome::Fail,
        _ if !facts.choice.skipped_gates.is_empty() => GateOutcome::NoData,
        picks if !picks.is_empty() && picks.iter().all(is_confirmed) => GateOutcome::Pass,
        _ => GateOutcome::NoData,
    };
    let with_cost = say(facts, &|pick| facts.lang.space().to_owned() + &cost(facts, pick));
    Statement::new(Kind::Verdict, with_cost).or(say(facts, &|_| String::new())).deciding(outcome)
}

/// The test in which `pick` met any SLO with the user's load on each key.
fn met_load(facts: &Facts<'_>, pick: &Assessment) -> Option<ChoiceTest> {
    if pick.at_load.outcome() == GateOutcome::Pass {
        return Some(ChoiceTest::Load);
    }
    let (test, speed) = with_fewer_keys(facts.run, &pick.strategy, facts.settings)?;
    (speed == Speed::Met).then_some(test)
}

/// What remains open about the speed of `pick`.
fn reservation(facts: &Facts<'_>, pick: &Assessment) -> Option<String> {
    let name = &pick.strategy;
    let load = facts.load(ChoiceTest::Load);
    let why = speed::shortfall(facts, pick, ChoiceTest::Load);
    Some(match met_load(facts, pick) {
        Some(ChoiceTest::Load) => return None,
        Some(_) => tr!(
            facts.lang,
            "This host could not carry {load} with {name}, so only the capacity of its servers remains open.",
            "本机无法用 {name} 承载 {load}，因此只有其服务器的容量尚待确认。"
        ),
        None => tr!(
            facts.lang,
            "Confirm the SLO of {name} on your own servers: {why}.",
            "请在你自己的服务器上确认 {name} 的 SLO：{why}。"
        ),
    })
}

/// Names the gates that the answer does not cover.
fn skipped(facts: &Facts<'_>) -> Option<String> {
    let lang = facts.lang;
    let mut rules = facts.choice.skipped_gates.iter().map(|rule| format!("`{rule}`"));
    let rules = rules.join(lang.pick(", ", "、"));
    (!rules.is_empty()).then(|| {
        tr!(
            lang,
            "Not tested: {rules}. A choice searches for no capacity, and has no base.",
            "未测试：{rules}。choose 不搜索容量，也没有可对比的基准。"
        )
    })
}

/// Names the locks that warm servers could make the answer, as under other requirements than the run had.
fn unwarmed(facts: &Facts<'_>) -> Option<String> {
    let lang = facts.lang;
    let cells = cold_servers::to_repeat(facts.run);
    let names =
        cells.iter().map(|cell| cell.head.strategy_label()).unique().join(lang.pick(", ", "、"));
    (!names.is_empty() && !facts.run.partial).then(|| {
        tr!(
            lang,
            "Warm servers of {names} may change this answer; `choose` without `--from` measures them.",
            "{names} 的服务器预热后可能改变这一结论；不带 `--from` 运行 `choose` 即可测量。"
        )
    })
}

/// Whether the loads of `pick` could have failed each gate that it passes.
fn is_fully_tested(facts: &Facts<'_>, pick: &Assessment) -> bool {
    facts.run.gates.iter().all(|gate| shortfalls(facts.run, gate, &pick.strategy).is_empty())
}

fn one_answer(facts: &Facts<'_>, cost: &dyn Fn(&Assessment) -> String) -> String {
    let lang = facts.lang;
    let Some(pick) = facts.candidate(facts.choice.recommended.as_ref()) else {
        let none = none(facts);
        let Some(slo) = facts.slo() else {
            return tr!(lang, "With these gates, {none}.", "按这些门禁，{none}。");
        };
        let load = facts.load(ChoiceTest::Load);
        return tr!(
            lang,
            "With these gates and an SLO of {slo} at {load}, {none}.",
            "按这些门禁和 SLO（{load} 下 {slo}），{none}。"
        );
    };

    let method = lock_free::method(facts, pick);
    let name = match method {
        Some(method) => tr!(lang, "{method}, without a lock", "不加锁，改用{method}"),
        None => pick.strategy.clone(),
    };
    let cost = cost(pick);
    let advice = advice(facts, pick, &name);
    let advice = capitalised(&advice);
    let gates = if method.is_some() {
        lang.pick("the gates that apply", "适用的门禁")
    } else if facts.choice.skipped_gates.is_empty() && is_fully_tested(facts, pick) {
        lang.pick("every gate", "全部门禁")
    } else {
        lang.pick("the gates that were tested", "已测试的门禁")
    };
    let Some(test) = met_load(facts, pick) else {
        return tr!(
            lang,
            "{advice} if it meets the SLO: it passes {gates}.{cost}",
            "若能达到 SLO 则{advice}：它通过{gates}。{cost}"
        );
    };

    let Some(slo) = facts.slo() else {
        return tr!(lang, "{advice}: it passes {gates}.{cost}", "{advice}：它通过{gates}。{cost}");
    };
    let load = facts.load(test);
    tr!(
        lang,
        "{advice}: it passes {gates}, and keeps {slo} at {load}.{cost}",
        "{advice}：它通过{gates}，且在 {load} 下 {slo}。{cost}"
    )
}

fn two_answers(facts: &Facts<'_>, cost: &dyn Fn(&Assessment) -> String) -> String {
    let lang = facts.lang;
    let answer = |name: Option<&String>| {
        let Some(pick) = facts.candidate(name) else {
            return none(facts).to_owned() + lang.pick(".", "。");
        };
        advice(facts, pick, &pick.strategy) + lang.stop() + &cost(pick)
    };

    let strict = answer(facts.choice.recommended.as_ref());
    let tolerant = answer(facts.choice.if_second_holder_is_tolerable.as_ref());
    if strict == tolerant {
        return tr!(
            lang,
            "Whether or not a rare second holder is tolerable, {strict}",
            "无论能否容忍偶尔出现第二个持锁者，{strict}"
        );
    }
    tr!(
        lang,
        "If a second holder is not tolerable, {strict} If a rare one is tolerable, {tolerant}",
        "若不能容忍第二个持锁者，{strict}若能容忍偶尔出现，{tolerant}"
    )
}

/// The clause that recommends `pick`, which is called `name`.
fn advice(facts: &Facts<'_>, pick: &Assessment, name: &str) -> String {
    let lang = facts.lang;
    match &facts.settings.present {
        None => tr!(lang, "use {name}", "推荐 {name}"),
        Some(present) if *present == pick.strategy => {
            tr!(lang, "stay with {name}", "继续使用 {name}")
        }
        Some(present) => tr!(lang, "move from {present} to {name}", "从 {present} 迁移到 {name}"),
    }
}

fn is_hopeless(facts: &Facts<'_>) -> bool {
    facts.listed().all(|it| it.outcome == GateOutcome::Fail)
}

/// Says that there is no lock to recommend, and whether that is certain.
fn none(facts: &Facts<'_>) -> &'static str {
    let is_remedied = facts.choice.remedies.iter().any(|it| it.result.outcome == GateOutcome::Pass);
    if is_hopeless(facts) && is_remedied {
        facts.lang.pick("no lock qualifies with its present settings", "没有锁能以现有设置符合要求")
    } else if is_hopeless(facts) {
        facts.lang.pick("no lock qualifies", "没有符合要求的锁")
    } else {
        facts.lang.pick("no lock is shown to qualify", "没有锁被证实符合要求")
    }
}

/// What `pick` costs in servers and in latency.
fn cost(facts: &Facts<'_>, pick: &Assessment) -> String {
    let lang = facts.lang;
    let count = pick.servers;
    let servers = quantity(count, "server");
    let latency = latency(facts, pick).unwrap_or_default();
    if count == 0 {
        return tr!(lang, "It needs no lock server{latency}.", "它不需要锁服务器{latency}。");
    }
    tr!(lang, "It needs {servers}{latency}.", "它需要 {count} 台服务器{latency}。")
}

/// A clause with the median response of `pick`, against the fastest lock that meets the SLO.
/// `None` if a busy host has added to it.
fn latency(facts: &Facts<'_>, pick: &Assessment) -> Option<String> {
    let lang = facts.lang;
    let own = median(facts.run, &pick.strategy)?;
    if pick.at_load != Speed::Met {
        return None;
    }
    let show = |median: Median| {
        let bound = if median.is_upper_bound { lang.pick("at most ", "至多 ") } else { "" };
        bound.to_owned() + &wording::duration(median.measured_us)
    };

    let timely = facts.listed().filter(|it| it.at_load == Speed::Met);
    let medians = timely.filter_map(|it| Some((&it.strategy, median(facts.run, &it.strategy)?)));
    let fastest =
        medians.min_by(|(_, one), (_, other)| one.measured_us.total_cmp(&other.measured_us));
    let against =
        fastest.filter(|(_, best)| best.measured_us < own.measured_us).map(|(name, best)| {
            let best = show(best);
            tr!(lang, ", against {best} with {name}", "，而 {name} 为 {best}")
        });

    let own = show(own);
    let against = against.unwrap_or_default();
    Some(tr!(
        lang,
        ", and its median response is {own}{against}",
        "，响应时间中位数为 {own}{against}"
    ))
}

/// Why `candidate` is not the answer; `None` if it is, or if the run ended before that was known.
fn loss(facts: &Facts<'_>, candidate: &Assessment) -> Option<String> {
    let lang = facts.lang;
    let name = &candidate.strategy;
    let is_decided = candidate.outcome == GateOutcome::Fail || !facts.run.partial;
    if !is_decided || facts.choice.recommended.as_ref() == Some(name) {
        return None;
    }

    if candidate.outcome == GateOutcome::Pass {
        let deficit =
            deficit(facts, candidate, facts.candidate(facts.choice.recommended.as_ref())?);
        return Some(tr!(
            lang,
            "{name} qualifies too, but {deficit}.",
            "{name} 也符合要求，但{deficit}。"
        ));
    }

    let why = reasons(facts, candidate).join(lang.pick("; ", "；"));
    if candidate.outcome == GateOutcome::NoData {
        return Some(tr!(lang, "{name} is undecided: {why}.", "{name} 尚无定论：{why}。"));
    }
    if facts.settings.has_gates {
        return Some(tr!(lang, "{name} is ruled out: {why}.", "{name} 被排除：{why}。"));
    }

    // Without gates, it may have lost the second answer for another reason than the first.
    let tolerant = facts.candidate(facts.choice.if_second_holder_is_tolerable.as_ref());
    let rival = tolerant.filter(|it| it.strategy != *name && candidate.at_load != Speed::Missed);
    let Some(deficit) = rival.map(|rival| deficit(facts, candidate, rival)) else {
        return Some(tr!(lang, "{name}: {why}.", "{name}：{why}。"));
    };
    Some(tr!(lang, "{name}: {why}, and {deficit}.", "{name}：{why}，且{deficit}。"))
}

/// Why `winner` is preferred to `candidate`.
fn deficit(facts: &Facts<'_>, candidate: &Assessment, winner: &Assessment) -> String {
    let lang = facts.lang;
    if candidate.at_load.outcome() != GateOutcome::Pass {
        return speed::shortfall(facts, candidate, ChoiceTest::Load);
    }
    if Some(&winner.strategy) == facts.settings.present.as_ref() {
        return tr!(lang, "nothing requires a move", "没有迁移的必要");
    }
    if candidate.servers > winner.servers {
        let count = candidate.servers;
        let servers = quantity(count, "server");
        return tr!(lang, "it needs {servers}", "它需要 {count} 台服务器");
    }
    if candidate.at_twice_the_load == Speed::Missed && winner.at_twice_the_load != Speed::Missed {
        return tr!(lang, "it misses the SLO at twice the load", "它在两倍负载下未达到 SLO");
    }

    let position = |of: &Assessment| facts.listed().position(|it| it.strategy == of.strategy);
    match [candidate, winner].map(|it| median(facts.run, &it.strategy)) {
        [Some(own), Some(best)] if !own.is_upper_bound => slowness(own, best, lang),
        [None, None] if position(candidate) > position(winner) => {
            tr!(lang, "it is listed later", "它列在后面")
        }
        _ => tr!(lang, "it is not shown to be faster", "未证实它更快"),
    }
}

/// How a candidate's `own` median response compares with the `best` one, that of the winner.
fn slowness(own: Median, best: Median, lang: Lang) -> String {
    let difference_us = own.measured_us - best.measured_us;
    let difference = wording::duration(difference_us.abs());

    if own.is_clearly_above(best) {
        return tr!(lang, "it is {difference} slower", "它慢 {difference}");
    }

    let side = match difference_us.total_cmp(&0.0) {
        Ordering::Less => lang.pick("lower", "低"),
        Ordering::Equal => return tr!(lang, "it is no faster", "它并不更快"),
        Ordering::Greater => lang.pick("higher", "高"),
    };
    tr!(
        lang,
        "its median is {difference} {side}, which may be noise or this host's load",
        "它的中位数{side} {difference}，这可能来自噪声或本机的负载"
    )
}

/// The requirements that decide the outcome of `candidate`, with what was measured.
pub(super) fn reasons(facts: &Facts<'_>, candidate: &Assessment) -> Vec<String> {
    let is_speed_decisive = match candidate.at_load {
        Speed::Met | Speed::NotRequired => false,
        Speed::Missed => true,
        Speed::NotMeasuredHere | Speed::Unknown => candidate.outcome == GateOutcome::NoData,
    };
    let mut reasons = Vec::new();
    if is_speed_decisive {
        reasons.push(speed::shortfall(facts, candidate, ChoiceTest::Load));
    }

    let decisive = candidate.shortfalls.iter().filter(|it| it.outcome == candidate.outcome);
    for (_, of_gate) in &decisive.chunk_by(|it| &it.rule) {
        reasons.push(gate(facts, &of_gate.collect_vec()));
    }
    reasons
}

/// Where one gate failed or had no data. `shortfalls` are those of one gate, outcome and candidate.
fn gate(facts: &Facts<'_>, shortfalls: &[&Shortfall]) -> String {
    let lang = facts.lang;
    let Some(Shortfall { rule, outcome, .. }) = shortfalls.first() else {
        return String::new();
    };

    // The table has the counts of violations.
    let is_count = Metric::of_rule(rule).is_some_and(|(_, metric)| metric.unit() == Unit::Count);
    let conditions = shortfalls.iter().map(|it| {
        let condition = facts.condition(&it.cell);
        if is_count || *outcome == GateOutcome::NoData {
            return condition.to_owned();
        }
        [condition, &lang.show(&it.measured)].join(lang.colon())
    });
    let conditions = conditions.unique().join(lang.pick(", ", "、"));

    if *outcome == GateOutcome::NoData {
        let mut reasons = shortfalls.iter().map(|it| lang.show(&it.measured)).unique();
        let why = reasons.join(lang.pick("; ", "；"));
        tr!(
            lang,
            "`{rule}` has no data ({conditions}): {why}",
            "`{rule}` 没有数据（{conditions}）：{why}"
        )
    } else if rule == NO_DOUBLE_GRANTS {
        tr!(lang, "it was granted twice ({conditions})", "锁被重复授予（{conditions}）")
    } else {
        tr!(lang, "it fails `{rule}` ({conditions})", "它未通过 `{rule}`（{conditions}）")
    }
}
