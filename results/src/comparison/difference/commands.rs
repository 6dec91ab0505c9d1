//! The commands that the lock's servers execute for an acquisition, by name.

use std::collections::BTreeMap;

use history::timeline::meaning::SCRIPTS;
use itertools::Itertools as _;
use text::lang::{Lang, tr};
use text::order::Ordered;

use crate::run::CellResult;
use crate::run::difference::CommandChange;

/// A smaller change of a count comes from keep-alives or from the edges of the window.
const CHANGE_MIN: f64 = 0.5;
/// A count that includes retries varies by up to this share of itself.
const RETRY_NOISE: f64 = 0.25;
/// A count this close to a whole number is taken to include no retries.
const WHOLE_WITHIN: f64 = 0.02;
/// Rarer commands are not listed.
const LISTED_MIN: f64 = 0.05;
/// The most commands that are listed.
const LISTED_MAX: usize = 12;

/// The commands whose number changed by more than noise, the largest change first. `None` unless
/// both cells counted their own commands.
pub(crate) fn changes(base: &CellResult, candidate: &CellResult) -> Option<Vec<CommandChange>> {
    let before = own_commands(base)?;
    let after = own_commands(candidate)?;

    let each = before.keys().merge(after.keys()).dedup().map(|name| CommandChange {
        name: name.clone(),
        base: before.get(name).copied().unwrap_or(0.0),
        candidate: after.get(name).copied().unwrap_or(0.0),
    });
    let largest_first = |a: &CommandChange, b: &CommandChange| size(b).total_cmp(&size(a));
    Some(each.filter(exceeds_noise).ordered_by(largest_first).collect())
}

/// The commands of `candidate`, if it runs no script and `base` does. Each is then a round trip.
pub(super) fn unscripted(base: &CellResult, candidate: &CellResult) -> Option<Vec<String>> {
    let frequent = |cell| {
        let commands = own_commands(cell)?.iter().filter(|(_, count)| **count >= CHANGE_MIN);
        Some(commands.map(|(name, _)| name.clone()).collect_vec())
    };
    let has_script = |names: &[String]| names.iter().any(|name| SCRIPTS.contains(&name.as_str()));
    let names = frequent(candidate)?;
    (has_script(&frequent(base)?) && !has_script(&names)).then_some(names)
}

fn own_commands(cell: &CellResult) -> Option<&BTreeMap<String, f64>> {
    let evidence = &cell.time_account.as_deref()?.evidence;
    if evidence.commands_shared { None } else { evidence.commands.as_ref() }
}

fn size(change: &CommandChange) -> f64 {
    (change.candidate - change.base).abs()
}

fn exceeds_noise(change: &CommandChange) -> bool {
    let is_whole = |count: f64| (count - count.round()).abs() <= WHOLE_WITHIN;
    let is_exact = is_whole(change.base) && is_whole(change.candidate);
    let noise = if is_exact { 0.0 } else { RETRY_NOISE * change.base.max(change.candidate) };
    size(change) >= noise.max(CHANGE_MIN)
}

/// A clause that lists the commands of an acquisition in `cell`, the most frequent first.
pub fn listing(cell: &CellResult, lang: Lang) -> Option<String> {
    let evidence = &cell.time_account.as_deref()?.evidence;
    let frequent = evidence.commands.as_ref()?.iter().filter(|(_, count)| **count >= LISTED_MIN);
    let sorted = frequent.ordered_by(|(_, a), (_, b)| b.total_cmp(a)).collect_vec();
    if sorted.is_empty() {
        return None;
    }

    let each = sorted.iter().take(LISTED_MAX).map(|(name, count)| {
        let count = (**count * 10.0).round() / 10.0;
        format!("{count} {name}")
    });
    let more = sorted.len().saturating_sub(LISTED_MAX);
    let rest = (more > 0).then(|| tr!(lang, "and {more} more", "及另外 {more} 种"));
    let commands = each.chain(rest).join(lang.pick(", ", "，"));

    let shared = if evidence.commands_shared {
        lang.pick(", with those of the server's other users", "（含该服务器其他用户的命令）")
    } else {
        ""
    };
    Some(tr!(
        lang,
        "commands per acquisition{shared}: {commands}",
        "每次加锁的命令{shared}：{commands}"
    ))
}
