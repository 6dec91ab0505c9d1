//! Keys that no client held although some waited for them.

use results::metrics::over_time::stalls::{Stall, Stalls};
use results::run::CellResult;
use results::run::wording::{duration, moment, number};
use text::lang::{Lang, tr};
use text::quantity::quantity;

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    scope.each(|cell| {
        let stalls = cell.stalls()?;
        let longest = stalls.longest?;
        let sentence = of_cell(&scope.who(&[cell]), cell, stalls, longest, lang);
        let gate = (!run.is_gated_by("stall.max")).then(|| {
            tr!(lang, "The gate `stall.max` limits stalls.", "可用门禁 `stall.max` 限制停顿。")
        });

        let statement = Statement::new(Kind::Stall, sentence).about(cell);
        let statement = statement.with_evidence(rates(cell, lang)).with_evidence(gate);
        Some(statement.with_severity(longest.period.length_us() as f64))
    })
}

fn of_cell(name: &str, cell: &CellResult, stalls: Stalls, longest: Stall, lang: Lang) -> String {
    let count = stalls.count;
    let stalled = if count == 1 {
        tr!(lang, "{name} stalled:", "{name} 出现停顿：")
    } else {
        tr!(
            lang,
            "{name} stalled {count} times. At the longest,",
            "{name} 出现 {count} 次停顿。最长的一次："
        )
    };

    let at = moment(longest.period.from_us);
    let trial = longest.trial;
    let from = if cell.trials > 1 {
        tr!(lang, "{at} of trial {trial}", "第 {trial} 轮的 {at}")
    } else {
        at
    };
    let since = longest.since_fault_us.map_or_else(String::new, |since_us| {
        let since = duration(since_us as f64);
        tr!(lang, " ({since} after a fault)", "（故障后 {since}）")
    });

    let key = longest.key;
    let length = duration(longest.period.length_us() as f64);
    let waiters = longest.waiters;
    let workers = quantity(longest.waiters, "worker");
    let never = if longest.ended {
        ""
    } else {
        lang.pick(", and it was not acquired again", "，此后也没有再加锁成功")
    };
    tr!(
        lang,
        "{stalled} from {from}{since}, no client held key {key} for {length} although {workers} waited for it{never}.",
        "{stalled}从 {from}{since} 起，键 {key} 有 {length} 无人持有，而 {waiters} 个 worker 在等待它{never}。"
    )
}

/// The acquisitions before the first fault and since, if they fell.
fn rates(cell: &CellResult, lang: Lang) -> Option<String> {
    let phases = cell.availability?;
    let before = phases.before.rate()?;
    let since = phases.during.plus(phases.after).rate()?;
    if since >= before {
        return None;
    }

    let [before, since] = [before, since].map(number);
    Some(tr!(
        lang,
        "Acquisitions fell from {before}/s before the fault to {since}/s after it.",
        "加锁成功数从故障前的每秒 {before} 次降到故障后的每秒 {since} 次。"
    ))
}
