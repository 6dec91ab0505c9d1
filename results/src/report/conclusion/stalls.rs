//! Sentences about keys that no client held although some waited for them.

use std::cmp::Reverse;

use crate::metrics::over_time::stalls::{Stall, Stalls};
use crate::order::Ordered;
use crate::report::conclusion::names::{first_few, named};
use crate::report::group::Group;
use crate::run::wording::{duration, moment, number};
use crate::run::{CellResult, RunResult};
use crate::text::lang::{Lang, tr};
use crate::text::quantity::quantity;

/// A sentence for each of the cells with the longest stalls, and the gate that would limit them.
pub(super) fn sentences(run: &RunResult, groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    let stalled = named(groups).into_iter().filter_map(|(name, cell)| {
        let stalls = cell.stalls()?;
        let longest = stalls.longest?;
        Some((longest.period.length_us(), of_cell(&name, cell, stalls, longest, lang)))
    });
    let longest_first = stalled.ordered_by_key(|(length_us, _)| Reverse(*length_us));

    let mut sentences = first_few(longest_first.map(|(_, sentence)| sentence), |more| {
        tr!(lang, "Keys stalled in {more} more of the cells.", "另有 {more} 个单元的键出现停顿。")
    });
    if let Some(last) = sentences.last_mut()
        && !run.is_gated_by("stall.max")
    {
        last.push_str(
            lang.pick(" The gate `stall.max` limits stalls.", "可用门禁 `stall.max` 限制停顿。"),
        );
    }
    sentences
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
    let rates = rates(cell, lang).unwrap_or_default();
    tr!(
        lang,
        "{stalled} from {from}{since}, no client held key {key} for {length} although {workers} waited for it{never}.{rates}",
        "{stalled}从 {from}{since} 起，键 {key} 有 {length} 无人持有，而 {waiters} 个 worker 在等待它{never}。{rates}"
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
        " Acquisitions fell from {before}/s before the fault to {since}/s after it.",
        "加锁成功数从故障前的每秒 {before} 次降到故障后的每秒 {since} 次。"
    ))
}
