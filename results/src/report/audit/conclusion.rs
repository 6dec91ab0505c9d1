//! What an audit shows, in one sentence for each lock.

use itertools::Itertools;

use super::{Lock, locks};
use crate::audit::Outcome;
use crate::audit::message::{Code, sentences};
use crate::run::RunResult;
use crate::text::lang::{Lang, tr};
use crate::text::quantity::quantity;

/// One sentence for each lock; none if `run` is not an audit.
pub fn conclusion(run: &RunResult, lang: Lang) -> Vec<String> {
    locks(run, lang).iter().map(|lock| sentence(run, lock, lang)).collect()
}

fn sentence(run: &RunResult, lock: &Lock, lang: Lang) -> String {
    let count = |result| lock.with(result).count();
    let (defects, only) = (count(Outcome::Defect), run.audited_only());
    let gap = if !run.trusted && !run.partial {
        Some(lang.pick("the run is untrusted", "本次运行不可信").to_owned())
    } else if run.partial {
        Some(lang.pick("the audit is incomplete", "审计未完成").to_owned())
    } else {
        only.map(|it| tr!(lang, "only {it} was tested", "只检查了 {it}"))
    };
    let gap = gap.as_deref();
    let undecided = |why| tr!(lang, "no verdict, because {why}", "不作结论，因为{why}");
    let verdict = if defects > 0 {
        let found = quantity(defects, "defect");
        let found = tr!(lang, "{found} found", "发现 {defects} 项缺陷");
        found + &gap.map(|gap| tr!(lang, ", and {gap}", "，且{gap}")).unwrap_or_default()
    } else if count(Outcome::Inconclusive) > 0 {
        let open = lang.pick("not every check could decide", "部分检查无法判定");
        undecided([open].into_iter().chain(gap).join(lang.pick(" and ", "，且")))
    } else if let Some(gap) = gap {
        undecided(gap.to_owned())
    } else if count(Outcome::Pass) == 0 {
        undecided(lang.pick("no check passed", "没有通过的检查").to_owned())
    } else {
        lang.pick("no defect found", "未发现缺陷").to_owned()
    };
    let others = [
        (Outcome::Pass, "passed", "通过"),
        (Outcome::Inconclusive, "inconclusive", "无法判定"),
        (Outcome::Inherent, "inherent", "属固有局限"),
        (Outcome::NotApplicable, "not applicable", "不适用"),
    ];
    let others = others.map(|(result, en, zh)| (result, count(result), en, zh)).into_iter();
    let others = others
        .filter(|(result, count, ..)| *count > 0 || *result == Outcome::Pass)
        .map(|(_, count, en, zh)| tr!(lang, "{count} {en}", "{count} 项{zh}"))
        .join(lang.pick(", ", "，"));
    let others = match lock
        .entries
        .iter()
        .filter_map(|it| it.finding.cases)
        .map(|it| u64::from(it.get()))
        .sum::<u64>()
    {
        0 => others,
        cases => {
            tr!(lang, "{others}; generated cases: {cases}", "{others}；生成的用例：{cases} 个")
        }
    };
    let name = &lock.name;
    let mut messages = lock.entries.iter().flat_map(|entry| entry.finding.messages.chunks(1));
    let measured = messages.find(|one| {
        matches!(one[0].code, Code::Measured | Code::MeasuredWithTtl | Code::SequenceNotLimited)
    });
    let result = tr!(lang, "{name}: {verdict} ({others}).", "{name}：{verdict}（{others}）。");
    [result].into_iter().chain(measured.map(|one| sentences(one, lang))).join(lang.pick(" ", ""))
}
