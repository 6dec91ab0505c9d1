//! Sentences about what a verdict without violations hides: locks that expired under their holders,
//! and overlaps that a single instance cannot show.

use itertools::Itertools;

use crate::history::verdict::Verdict;
use crate::metrics::service::Releases;
use crate::report::conclusion::names::{among, first_few};
use crate::run::CellResult;
use crate::text::lang::{Lang, tr};
use crate::text::quantity::quantity;

fn expired(cell: &CellResult) -> Option<Releases> {
    cell.releases().filter(|releases| releases.not_held > 0)
}

/// A sentence for each of the first cells whose releases found the lock expired, although there
/// was neither a fault nor a violation to explain it.
pub(super) fn expired_locks(measured: &[&CellResult], lang: Lang) -> Vec<String> {
    let quiet = measured
        .iter()
        .copied()
        .filter(|cell| cell.head.fault == "none" && cell.verdict != Some(Verdict::Violated));
    let found = quiet.filter_map(|cell| Some((cell, expired(cell)?))).collect_vec();

    let each = found.iter().map(|(cell, Releases { reported, not_held })| {
        let name = among(&[cell], measured, lang);
        let all = quantity(reported, "release");
        tr!(
            lang,
            "{name}: {not_held} of {all} found the lock expired or lost, so it did not cover the work.",
            "{name}：{reported} 次释放中有 {not_held} 次发现锁已过期或丢失，锁未能覆盖整个工作过程。"
        )
    });
    first_few(each, |more| {
        tr!(
            lang,
            "Releases found the lock expired or lost in {more} more of the cells.",
            "另有 {more} 个单元在释放时发现锁已过期或丢失。"
        )
    })
}

/// Names the cells that cannot show an overlap, because they have one instance and a lock that
/// excludes its own workers locally. A driver's lock is assumed to do so if it expired without an
/// overlap.
pub(super) fn single_instances(measured: &[&CellResult], lang: Lang) -> Option<String> {
    let blind = |cell: &&CellResult| {
        let local = cell.head.locks_locally()
            || (cell.head.strategy == "external" && expired(cell).is_some());
        local
            && cell.head.options["clients"]["instances"] == 1
            && cell.overlaps().is_some_and(|overlaps| overlaps.count == 0)
    };
    let cells = measured.iter().copied().filter(blind).collect_vec();
    if cells.is_empty() {
        return None;
    }

    let names = among(&cells, measured, lang);
    Some(tr!(
        lang,
        "{names}: one instance cannot show an overlap of a lock that excludes its own workers \
         locally. Use two or more instances.",
        "{names}：在实例内部本地互斥的锁，只用一个实例无法暴露持锁重叠。请使用至少两个实例。"
    ))
}
