//! What the experiments of a run have shown about remedies.

use history::terms::remedy::RemedyKind;
use itertools::Itertools as _;
use results::advice::goal_of;
use results::run::RunResult;
use results::run::advice::{Change, Effect, Experiment, Goal, Tried};
use results::run::wording::{number, percentage};
use text::escape::shell;
use text::lang::{Lang, tr};
use text::prose::capitalised;

use crate::commands::resume;
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let experiments = &run.advice;
    let mut all = scope.each(|cell| {
        let experiment = experiments.iter().find(|it| it.cell == cell.head.id)?;
        let words = Words { experiment, scope };
        let kind = if words.helpful().is_some() { Kind::Remedy } else { Kind::Experiment };
        Some(Statement::clause(kind, cell, words.best()).with_evidence(words.others()))
    });

    let is_asked = run.scenario.invocation.advise;
    if is_asked && !run.partial && scope.cells.iter().all(|cell| goal_of(cell).is_none()) {
        let why = if scope.cells.iter().all(|cell| cell.head.waits_for_ticks()) {
            lang.pick(
                "the window had no tick that was repeated, or missed without a fault in it",
                "测量窗口内没有重复执行的调度，除被故障打断的之外也没有漏执行的",
            )
        } else {
            lang.pick(
                "no cell without faults missed its SLO or had its rate limited",
                "无故障的单元都没有违反 SLO，速率也未受限",
            )
        };
        let sentence =
            tr!(lang, "No remedy was tried, because {why}.", "未尝试任何对策，因为{why}。");
        all.push(Statement::new(Kind::Advice, sentence));
    }

    let helped =
        experiments.iter().flat_map(|it| &it.remedies).filter(|it| it.effect == Effect::Helped);
    let changes = helped.flat_map(|tried| &tried.changes);
    let assumptions = changes.filter_map(|change| assumption(change, lang)).unique();
    all.extend(assumptions.map(|sentence| Statement::new(Kind::Assumption, sentence.to_owned())));
    all
}

/// The command that adds experiments to `run`, if it is complete, missed its SLO or a tick, and has none.
pub fn advise_command(run: &RunResult) -> Option<String> {
    let settings = &run.scenario;
    let is_plain = run.capacity.is_empty() && !run.is_audit() && run.scenario.choose.is_none();
    let is_missed =
        run.cells.iter().any(|cell| goal_of(cell).is_some_and(|goal| goal != Goal::Served));
    let is_open = !run.partial && !settings.invocation.advise && run.scenario.goal.is_none();
    (is_plain && is_missed && is_open).then(|| resume(&run.scenario, run.place()) + " --advise")
}

/// What the trial of `change` leaves open.
fn assumption(change: &Change, lang: Lang) -> Option<&'static str> {
    match change.kind {
        RemedyKind::ReentrantLock | RemedyKind::NotifyingLock | RemedyKind::FairLock => Some(lang.pick(
            "Other locks were tried without faults; `lockbench choose` compares them under faults.",
            "其他锁只在无故障时做了试验；`lockbench choose` 可比较它们在故障下的表现。",
        )),
        RemedyKind::StaleValues | RemedyKind::LongerTtl => Some(lang.pick(
            "With stale values or a longer TTL, readers get older data.",
            "使用旧值或更长的 TTL 时，读到的数据会更旧。",
        )),
        RemedyKind::ShorterLease | RemedyKind::Renewal => Some(lang.pick(
            "A node that pauses for longer than its lease overlaps with the next run.",
            "节点暂停超过租约时，会与下一次执行重叠。",
        )),
        RemedyKind::SingleAttempt => Some(lang.pick(
            "A single attempt rejects a request that finds the lock held, also within its quota.",
            "只尝试一次时，遇到锁被占用的请求即使未超配额也会被拒绝。",
        )),
        RemedyKind::AtomicScript => Some(lang.pick(
            "The atomic script depends on the one Redis that holds the counters, which was not faulted.",
            "原子脚本依赖保存计数的那一个 Redis，未对它注入故障。",
        )),
        RemedyKind::LocalServer => Some(lang.pick(
            "A managed server is idle, on this host and without a proxy; any of these may be what helped.",
            "托管服务器是空闲的，位于本机且不经过代理；起作用的可能是其中任何一点。",
        )),
        _ => None,
    }
}

/// Writes the sentences about one experiment.
struct Words<'a> {
    experiment: &'a Experiment,
    scope: &'a Scope<'a>,
}

impl Words<'_> {
    fn value(&self, value: Option<f64>) -> String {
        let value = value.unwrap_or_default();
        match self.experiment.goal {
            Goal::SloAttainment | Goal::RightRuns => percentage(value),
            Goal::Served => format!("{}/s", number(value)),
        }
    }

    /// The remedy that helped most.
    fn helpful(&self) -> Option<&Tried> {
        self.experiment.remedies.first().filter(|it| it.effect == Effect::Helped)
    }

    /// The remedy that helped most, or why there is none.
    fn best(&self) -> String {
        let Experiment { goal, unchanged, .. } = self.experiment;
        let lang = self.scope.lang;
        let place = if self.scope.run.capacity.is_empty() {
            lang.pick("in an experiment", "试验中")
        } else {
            lang.pick("in an experiment at the target load", "在目标负载下的试验中")
        };

        let Some(best) = self.helpful() else {
            return self.without_help(place);
        };
        let remedy = yaml(best, lang);
        let before = self.value(*unchanged);
        let after = self.value(best.value);
        let metric = match goal {
            Goal::SloAttainment => lang.pick("the share served in time", "按时完成的比例"),
            Goal::Served => lang.pick("the rate", "速率"),
            Goal::RightRuns => lang.pick(
                "the share of runs that were neither extra nor missed",
                "既不多余也未遗漏的执行比例",
            ),
        };
        let rest = if best.missed_slo {
            lang.pick(", which still misses the SLO", "，仍未达到 SLO")
        } else {
            ""
        };
        tr!(
            lang,
            "{place}, {remedy} raised {metric} from {before} to {after}{rest}.",
            "{place}，{remedy} 使{metric}从 {before} 提高到 {after}{rest}。"
        )
    }

    fn without_help(&self, place: &str) -> String {
        let Experiment { complete, goal, unchanged, unchanged_missed_slo, remedies, .. } =
            self.experiment;
        let lang = self.scope.lang;
        let before = self.value(*unchanged);
        if !complete || unchanged.is_none() {
            tr!(lang, "the experiment with remedies did not finish.", "对策试验未完成。")
        } else if *goal == Goal::SloAttainment && !unchanged_missed_slo {
            tr!(
                lang,
                "{place}, the unchanged cell served {before} in time, so the miss did not repeat.",
                "{place}，未作改动的单元有 {before} 的请求按时完成，未达标的情况没有重现。"
            )
        } else if remedies.iter().all(|it| it.effect == Effect::NotTried) {
            tr!(lang, "no remedy could be tried.", "没有可以尝试的对策。")
        } else {
            let before = self.result(*unchanged);
            tr!(
                lang,
                "{place}, no remedy clearly improved on {before}.",
                "{place}，没有对策明显优于未作改动时的结果（{before}）。"
            )
        }
    }

    /// A `value` of the goal, with its unit.
    fn result(&self, value: Option<f64>) -> String {
        let value = self.value(value);
        match self.experiment.goal {
            Goal::SloAttainment => tr!(self.scope.lang, "{value} in time", "{value} 按时完成"),
            Goal::Served => value,
            Goal::RightRuns => {
                tr!(self.scope.lang, "{value} of the runs right", "{value} 的执行正确")
            }
        }
    }

    /// A sentence for each remedy but the best.
    fn others(&self) -> Vec<String> {
        let lang = self.scope.lang;
        let remedies = &self.experiment.remedies;
        let told = usize::from(self.helpful().is_some());
        let known = remedies[told..].iter().filter(|it| it.value.is_some() || it.reason.is_some());

        let sentences = known.map(|tried| {
            let remedy = yaml(tried, lang);
            let result = self.result(tried.value);
            let reason = lang.show(tried.reason.as_deref().unwrap_or_default());
            let but = match tried.reason {
                Some(_) => tr!(lang, ", but {reason}", "，但{reason}"),
                None => String::new(),
            };
            match tried.effect {
                Effect::Helped => tr!(
                    lang,
                    "also helped: {remedy}, with {result}.",
                    "同样有效：{remedy}，{result}。"
                ),
                Effect::Unclear => {
                    tr!(
                        lang,
                        "unclear: {remedy}, with {result}{but}.",
                        "效果不明：{remedy}，{result}{but}。"
                    )
                }
                Effect::NoHelp => tr!(
                    lang,
                    "did not help: {remedy}, with {result}{but}.",
                    "无效：{remedy}，{result}{but}。"
                ),
                Effect::Rejected => {
                    let folder =
                        shell(format!("{}/{}", self.scope.run.place(), self.experiment.folder));
                    let command = format!(
                        "`lockbench history {folder} {} --violation 1`",
                        shell(&tried.cell)
                    );
                    tr!(
                        lang,
                        "rejected: {remedy} brought a violation ({reason}); see {command}.",
                        "已排除：{remedy} 带来了违规（{reason}）；见 {command}。"
                    )
                }
                Effect::NotTried => {
                    tr!(lang, "not tried: {remedy}: {reason}.", "未尝试：{remedy}：{reason}。")
                }
            }
        });
        sentences.map(|sentence| capitalised(&sentence)).collect()
    }
}

/// The settings of `tried`, and where they belong.
fn yaml(tried: &Tried, lang: Lang) -> String {
    let mut changes = tried.changes.iter().map(|change| {
        let settings = change.yaml();
        match &change.within {
            Some(name) => tr!(lang, "`{settings}` in {name}", "{name} 的 `{settings}`"),
            None => {
                change.lines().map(|line| format!("`{line}`")).join(lang.pick(" with ", " 和 "))
            }
        }
    });
    changes.join(lang.pick(" together with ", " 加上 "))
}
