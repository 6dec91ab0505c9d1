//! Sentences about what drivers do to a result: variants that ran the same code, and the cost of
//! the socket.

use itertools::Itertools;

use crate::comparison::pace::socket_share;
use crate::order::Ordered;
use crate::report::conclusion::names::{among, list};
use crate::run::extension::environment::DriverDigests;
use crate::run::extension::keyed::Extension as _;
use crate::run::{CellResult, RunResult, wording};
use crate::text::lang::{Lang, tr};

/// A sentence for each set of variants whose commands differ but loaded the same code.
pub(super) fn identical_code(run: &RunResult, lang: Lang) -> Vec<String> {
    let command = |cell: &CellResult| cell.head.options["strategy"]["command"].clone();
    let digests = DriverDigests::of(&run.environment).unwrap_or_default();
    let loaded = run.cells.iter().filter_map(|cell| Some((digests.get(&cell.head.id)?, cell)));
    let groups = loaded.filter(|(digests, _)| !digests.is_empty()).into_group_map();
    let groups = groups.into_iter().ordered_by_key(|(digests, _)| *digests);

    let sentences = groups.filter_map(|(_, same)| {
        let differ = |(one, other): (&&CellResult, &&CellResult)| {
            one.head.variant != other.head.variant && command(one) != command(other)
        };
        if !same.iter().tuple_combinations().any(differ) {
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
    sentences.unique().collect()
}

/// Names the locks whose speed is noticeably reduced by their driver, each with its worst cell.
pub(super) fn socket_cost(cells: &[&CellResult], lang: Lang) -> Option<String> {
    let shares = cells.iter().filter_map(|cell| Some((*cell, socket_share(cell)?)));
    let worst = shares.ordered_by(|(_, a), (_, b)| b.total_cmp(a));
    let each = worst.unique_by(|(cell, _)| cell.head.strategy_label()).map(|(cell, share)| {
        format!("{} ({})", among(&[cell], cells, lang), wording::percentage(share))
    });
    let names = Some(list(each, lang)).filter(|names| !names.is_empty())?;
    Some(tr!(
        lang,
        "The driver's socket takes over a tenth of an operation in {names}; \
         the lock is faster in your application.",
        "驱动套接字的开销超过单次操作的十分之一：{names}；锁在你的应用中会更快。"
    ))
}
