//! Sentences that compare the valid ways to run a flash sale. They differ in their guard as well as
//! their lock, so they are in different groups.

use itertools::Itertools;

use crate::comparison::pace::{Cap, masks_lock_speed};
use crate::report::business_columns::{ORDERS, SELL_OUT};
use crate::report::column::Column;
use crate::report::columns::P99;
use crate::report::conclusion::names::{among, list};
use crate::report::ranking::{Relative, conditions, eligible};
use crate::run::CellResult;
use crate::text::lang::{Lang, tr};

/// One sentence for each set of sales that ran under the same conditions, if they sold out or used
/// a database. `healthy` are the measured cells without faults.
pub(super) fn comparisons(healthy: &[&CellResult], lang: Lang) -> Vec<String> {
    let sales = healthy.iter().copied().filter(|cell| cell.sale.is_some() && eligible(cell));
    let sets = sales.into_group_map_by(|cell| conditions(cell)).into_values();
    let position =
        |set: &Vec<&CellResult>| healthy.iter().position(|cell| cell.head.id == set[0].head.id);
    sets.sorted_by_key(position).filter_map(|set| comparison(&set, healthy, lang)).collect()
}

fn comparison(set: &[&CellResult], healthy: &[&CellResult], lang: Lang) -> Option<String> {
    let (title, scope) = title(set, healthy);
    let ranked = |cells: &[&CellResult], column: &Column, sign: f64| {
        let known = cells.iter().filter_map(|cell| Some((column.value(cell).magnitude()?, *cell)));
        let mut best = None;
        let each =
            known.sorted_by(|a, b| (sign * a.0).total_cmp(&(sign * b.0))).map(|(_, cell)| {
                let relative = best.and_then(|best| Relative::of(column, cell, best));
                best.get_or_insert(cell);
                let relative = relative
                    .map(|relative| format!(" = ×{}", relative.show(lang)))
                    .unwrap_or_default();
                format!(
                    "{} {}{relative}",
                    among(&[cell], &scope, lang),
                    column.value(cell).show(lang)
                )
            });
        Some(list(each, lang)).filter(|list| !list.is_empty())
    };
    let (ended, open): (Vec<&CellResult>, Vec<_>) =
        set.iter().partition(|cell| Cap::of(cell) == Some(Cap::Stock));
    if let Some(times) = ranked(&ended, &SELL_OUT, 1.0) {
        let mut text = tr!(
            lang,
            "{title}: time to sell out without a violation: {times}.",
            "{title}：无违规方案的售罄用时：{times}。"
        );
        if !open.is_empty() {
            let open = among(&open, &scope, lang);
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
        let times = ranked(set, &P99, 1.0)?;
        tr!(
            lang,
            "{title}: p99 without a violation: {times}.",
            "{title}：无违规方案的 p99：{times}。"
        )
    } else {
        let rates = ranked(set, &ORDERS, -1.0)?;
        tr!(
            lang,
            "{title}: orders per second without a violation: {rates}.",
            "{title}：无违规方案的每秒订单数：{rates}。"
        )
    })
}

/// What the cells of `set` share and other conditions do not, and the cells that fit this title.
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
