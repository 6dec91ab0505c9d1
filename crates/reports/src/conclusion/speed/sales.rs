//! Compares the valid ways to run a flash sale. They differ in their guard as well as
//! their lock, so they are in different groups.

use itertools::Itertools;
use results::comparison::Better;
use results::comparison::hidden_waits::p99_hides_waits;
use results::comparison::pace::{Cap, masks_lock_speed};
use results::run::CellResult;
use text::lang::tr;
use text::order::Ordered;
use text::prose::list;

use crate::business_columns::{ORDERS, SELL_OUT};
use crate::column::Column;
use crate::columns::P99;
use crate::ranking::{conditions, eligible};
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

/// A statement for each set of sales that ran under the same conditions, if they sold out or used
/// a database.
pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let healthy = scope.only(|cell| !cell.head.has_fault());
    let sales = healthy.only(|cell| cell.sale.is_some() && eligible(cell));
    let sets = sales.cells.iter().map(|cell| conditions(cell)).unique();
    let sets = sets.map(|shared| sales.only(|cell| conditions(cell) == shared).cells);
    sets.filter_map(|set| Some(Statement::new(Kind::Speed, comparison(&set, &healthy)?))).collect()
}

/// Compares the sales of `set` by their time to sell out. If none sold out and they used a
/// database, compares their rate of orders, or their p99 if the scenario sets that rate.
fn comparison(set: &[&CellResult], healthy: &Scope<'_>) -> Option<String> {
    let lang = healthy.lang;
    let (title, cells) = title(set, &healthy.cells);
    let scope = Scope { cells, ..*healthy };
    let ranked = |cells: &[&CellResult], column, better| ranking(cells, column, better, &scope);

    let (ended, open): (Vec<&CellResult>, Vec<_>) =
        set.iter().partition(|cell| Cap::of(cell) == Some(Cap::Stock));
    if let Some(times) = ranked(&ended, &SELL_OUT, Better::Less) {
        let mut text = tr!(
            lang,
            "{title}: time to sell out without a violation: {times}.",
            "{title}：无违规方案的售罄用时：{times}。"
        );
        if !open.is_empty() {
            let open = scope.who(&open);
            text += &tr!(lang, " Stock was left with {open}.", "未全部售罄：{open}。");
        }
        if set[0].head.load != "closed" {
            text += lang
                .pick(" These times include the wait for buyers.", "用时包含等待买家到达的时间。");
        }
        return Some(text);
    }

    if !set[0].head.has_database() {
        return None;
    }
    Some(if set.iter().any(|cell| masks_lock_speed(cell)) {
        if set.iter().any(|cell| p99_hides_waits(cell)) {
            return None;
        }
        let times = ranked(set, &P99, Better::Less)?;
        tr!(
            lang,
            "{title}: p99 without a violation: {times}.",
            "{title}：无违规方案的 p99：{times}。"
        )
    } else {
        let rates = ranked(set, &ORDERS, Better::More)?;
        tr!(
            lang,
            "{title}: orders per second without a violation: {rates}.",
            "{title}：无违规方案的每秒订单数：{rates}。"
        )
    })
}

/// Lists `cells` with their values in `column`, best first; `None` if no cell has a value.
fn ranking(
    cells: &[&CellResult],
    column: &Column,
    better: Better,
    scope: &Scope<'_>,
) -> Option<String> {
    let sign = if better == Better::More { -1.0 } else { 1.0 };
    let known =
        cells.iter().filter_map(|cell| Some((sign * column.value(cell).magnitude()?, *cell)));
    let each = known
        .ordered_by(|(a, _), (b, _)| a.total_cmp(b))
        .map(|(_, cell)| format!("{} {}", scope.who(&[cell]), column.value(cell).show(scope.lang)));
    Some(list(each, scope.lang)).filter(|list| !list.is_empty())
}

/// A title for `set`, and the `healthy` cells that fit it. The title has the settings that the
/// cells of `set` share, as far as they tell it apart from cells that ran under other conditions.
fn title<'r>(set: &[&CellResult], healthy: &[&'r CellResult]) -> (String, Vec<&'r CellResult>) {
    let axes: [fn(&CellResult) -> Option<&str>; 4] = [
        |cell| Some(cell.head.workload_label()),
        |cell| Some(cell.head.load_label()),
        |cell| cell.head.swept.as_deref(),
        |cell| cell.head.variant.as_deref(),
    ];

    let mut parts = Vec::new();
    let mut scope = healthy.to_vec();
    for axis in axes {
        let Ok(Some(shared)) = set.iter().map(|cell| axis(cell)).all_equal_value() else {
            continue;
        };
        let excludes = |cell: &&CellResult| {
            axis(cell) != Some(shared) && conditions(cell) != conditions(set[0])
        };
        if parts.is_empty() || scope.iter().any(excludes) {
            parts.push(shared);
            scope.retain(|cell| axis(cell) == Some(shared));
        }
    }
    (parts.join(", "), scope)
}
