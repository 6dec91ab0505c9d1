//! What a verdict without violations hides: locks that expired under their holders, and overlaps
//! that a single instance cannot show.

use history::verdict::Verdict;
use results::metrics::service::Releases;
use results::run::CellResult;
use text::lang::{Lang, tr};
use text::quantity::quantity;

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let mut all = scope.clauses(Kind::Caveat, |cell| single_instance(cell, scope.lang));
    all.extend(scope.each(|cell| expired_lock(cell, scope.lang)));
    all
}

fn expired(cell: &CellResult) -> Option<Releases> {
    cell.releases().filter(|releases| releases.not_held > 0)
}

/// The releases that found the lock expired, although neither a fault nor a violation explains that.
fn expired_lock(cell: &CellResult, lang: Lang) -> Option<Statement<'_>> {
    if cell.head.has_fault() || cell.verdict == Some(Verdict::Violated) {
        return None;
    }
    let Releases { reported, not_held } = expired(cell)?;
    let all = quantity(reported, "release");
    let clause = tr!(
        lang,
        "{not_held} of {all} found the lock expired or lost, so it did not cover the work.",
        "{reported} 次释放中有 {not_held} 次发现锁已过期或丢失，锁未能覆盖整个工作过程。"
    );
    Some(Statement::clause(Kind::Caveat, cell, clause).with_severity(not_held as f64))
}

/// Says if `cell` cannot show an overlap, because it has one instance and a lock that excludes its
/// own workers locally. A driver's lock is assumed to do so if it expired without an overlap.
fn single_instance(cell: &CellResult, lang: Lang) -> Option<String> {
    let is_local =
        cell.head.locks_locally() || (cell.head.strategy == "external" && expired(cell).is_some());
    let is_alone = cell.head.options.clients["instances"] == 1;
    (is_local && is_alone && cell.overlaps()?.count == 0).then(|| {
        tr!(
            lang,
            "one instance cannot show an overlap of a lock that excludes its own workers \
             locally. Use two or more instances.",
            "在实例内部本地互斥的锁，只用一个实例无法暴露持锁重叠。请使用至少两个实例。"
        )
    })
}
