//! Whether a run can answer at all, and whether it meets the needs that its scenario states.

pub(crate) mod gates;
pub(super) mod slo;

use results::run::GateOutcome;
use text::lang::tr;

use crate::environment::failed_controls;
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

/// Says that the run was stopped, is incomplete, or failed its self-checks.
pub(crate) fn validity<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let stops = run.environment.load_stops.iter().map(|stop| {
        Statement::new(Kind::Validity, stop.alert(lang))
            .or(tr!(lang, "A rule STOPPED the load.", "负载已被规则停止。"))
            .deciding(GateOutcome::Fail)
    });
    let open = |sentence| Statement::new(Kind::Validity, sentence).deciding(GateOutcome::NoData);

    let mut all: Vec<_> = stops.collect();
    if run.partial {
        let next = if run.is_audit() {
            lang.pick("not all checks were completed", "部分检查未完成")
        } else if scope.cells.is_empty() && run.warnings.is_empty() {
            lang.pick("nothing was measured", "没有测量结果")
        } else if scope.cells.is_empty() {
            lang.pick("nothing was measured; see the warnings", "没有测量结果，请查看警告")
        } else if run.scenario.other_version().is_some() {
            lang.pick("only the version that began it can resume it", "只有发起它的版本才能继续")
        } else {
            lang.pick("`--resume` runs its missing trials", "可用 `--resume` 补齐缺少的轮次")
        };
        all.push(open(tr!(lang, "The run is PARTIAL, and {next}.", "本次运行不完整，{next}。")));
    } else if scope.cells.is_empty() && !run.is_audit() {
        all.push(open(tr!(lang, "Nothing was measured.", "没有测量结果。")));
    }
    if let Some(why) = run.distrust().map(|why| lang.show(why)) {
        let sentence = tr!(
            lang,
            "The run is UNTRUSTED: {why}. Do not rely on these results.",
            "本次运行不可信：{why}。请勿依据本次结果做决定。"
        );
        all.push(open(sentence).with_evidence(failed_controls(run, lang)));
    }
    all
}
