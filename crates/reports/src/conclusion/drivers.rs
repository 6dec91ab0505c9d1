//! What drivers do to a result: variants that ran the same code, and the cost of
//! the socket.

use itertools::Itertools;
use results::comparison::pace::socket_share;
use results::run::{CellResult, RunResult};
use text::lang::{Lang, tr};
use text::order::Ordered;

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let same = identical_code(scope.run, scope.lang).into_iter();
    let same = same.map(|sentence| Statement::new(Kind::Caveat, sentence));
    same.chain(scope.clauses(Kind::Assumption, |cell| socket_cost(cell, scope.lang))).collect()
}

/// A sentence for each set of variants whose commands differ but loaded the same code.
fn identical_code(run: &RunResult, lang: Lang) -> Vec<String> {
    let command = |cell: &CellResult| cell.head.options.strategy["command"].clone();
    let digests = &run.environment.driver_digests;
    let loaded = run.cells.iter().filter_map(|cell| Some((digests.get(&cell.head.id)?, cell)));
    let groups = loaded.filter(|(digests, _)| !digests.is_empty()).into_group_map();
    let groups = groups.into_iter().ordered_by_key(|(digests, _)| *digests);

    let sentences = groups.filter_map(|(_, same)| {
        let differ = |[one, other]: [&&CellResult; 2]| {
            one.head.variant != other.head.variant && command(one) != command(other)
        };
        if !same.iter().array_combinations().any(differ) {
            return None;
        }

        let variants = same.iter().filter_map(|it| it.head.variant.as_deref()).unique();
        let names = lang.list(&variants.collect_vec());
        Some(tr!(
            lang,
            "The variants {names} run different commands but loaded identical code. \
             If you changed the lock, this run did not test the change.",
            "变体 {names} 的命令不同，但加载的代码完全相同。如果你修改了锁，本次运行没有测到该修改。"
        ))
    });
    sentences.collect()
}

fn socket_cost(cell: &CellResult, lang: Lang) -> Option<String> {
    (!cell.head.has_fault() && socket_share(cell).is_some()).then(|| {
        tr!(
            lang,
            "the driver's socket takes over a tenth of an operation, so the lock is faster in \
             your application.",
            "驱动套接字的开销超过单次操作的十分之一，锁在你的应用中会更快。"
        )
    })
}
