//! Sentences that compare the valid ways to run a flash sale. They differ in their guard as well as
//! their lock, so they are in different groups.

use itertools::Itertools;

use crate::comparison::Better;
use crate::comparison::hidden_waits::p99_hides_waits;
use crate::comparison::pace::{Cap, masks_lock_speed};
use crate::order::Ordered;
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
    sets.ordered_by_key(position).filter_map(|set| comparison(&set, healthy, lang)).collect()
}

/// Compares the sales of `set` by their time to sell out. If none sold out and they used a
/// database, compares their rate of orders, or their p99 if the scenario sets that rate.
fn comparison(set: &[&CellResult], healthy: &[&CellResult], lang: Lang) -> Option<String> {
    let (title, scope) = title(set, healthy);
    let ranked = |cells: &[&CellResult], column: &Column, better| {
        ranking(cells, column, better, &scope, lang)
    };

    let (ended, open): (Vec<&CellResult>, Vec<_>) =
        set.iter().partition(|cell| Cap::of(cell) == Some(Cap::Stock));
    if let Some(times) = ranked(&ended, &SELL_OUT, Better::Less) {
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

/// Lists `cells` with their values in `column`, best first, and each later one also as a multiple
/// of the best. The names tell them apart within `scope`. `None` if no cell has a value.
fn ranking(
    cells: &[&CellResult],
    column: &Column,
    better: Better,
    scope: &[&CellResult],
    lang: Lang,
) -> Option<String> {
    let sign = if better == Better::More { -1.0 } else { 1.0 };
    let known =
        cells.iter().filter_map(|cell| Some((sign * column.value(cell).magnitude()?, *cell)));
    let sorted =
        known.ordered_by(|(a, _), (b, _)| a.total_cmp(b)).map(|(_, cell)| cell).collect_vec();
    let best = *sorted.first()?;

    let each = sorted.iter().enumerate().map(|(place, cell)| {
        let relative = if place == 0 { None } else { Relative::of(column, cell, best) };
        let relative =
            relative.map(|relative| format!(" = ×{}", relative.show(lang))).unwrap_or_default();
        format!("{} {}{relative}", among(&[cell], scope, lang), column.value(cell).show(lang))
    });
    Some(list(each, lang))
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
