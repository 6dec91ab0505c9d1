//! Names for the cells of a sentence, with whatever tells them apart from the other cells that a
//! reader could take them for.

use itertools::Itertools;

use crate::order::Ordered;
use crate::report::group::Group;
use crate::run::CellResult;
use crate::run::cell::CellHead;
use crate::text::lang::{Lang, tr};

/// The most alternatives that [`alternatives`] spells out.
const ALTERNATIVES_MAX: usize = 3;
/// The indices into [`axes`], in the order in which they are dropped from a name. The variant goes
/// first, because tables show it only where nothing else tells cells apart.
const DISPENSABLE: [usize; 7] = [5, 6, 2, 3, 4, 1, 0];

/// The values of a cell on the [`axes`].
type Position = [Option<String>; 7];

/// Every cell of `groups`, with its name in messages.
pub(super) fn named<'r>(groups: &[Group<'r>]) -> Vec<(String, &'r CellResult)> {
    groups
        .iter()
        .flat_map(|group| group.cells.iter().map(|cell| (group.name(cell), *cell)))
        .collect()
}

/// The position of a cell on every axis but the strategy, in the order and words of a table title.
fn axes(head: &CellHead, lang: Lang) -> Position {
    let fault = match head.fault_label() {
        "none" => lang.pick("no fault", "无故障"),
        fault => fault,
    };
    [
        Some(head.workload_label().to_owned()),
        Some(head.load_label().to_owned()),
        Some(format!("caller {}", head.caller)),
        Some(format!("guard {}", head.guard)),
        Some(fault.to_owned()),
        head.variant.clone(),
        head.swept.clone(),
    ]
}

/// The strategy with its guard and caller, unless they are the defaults: `no-lock + atomic`.
fn protection(head: &CellHead) -> Vec<&str> {
    let guard = Some(&*head.guard).filter(|guard| *guard != "none");
    let caller = Some(&*head.caller).filter(|caller| *caller != "naive");
    [head.strategy_label()].into_iter().chain(guard).chain(caller).collect()
}

/// Names the `chosen` cells so that no name fits another cell of `scope`, such as
/// `local-mutex (two)`. There is one name for each strategy with its guard and caller.
pub(super) fn among(chosen: &[&CellResult], scope: &[&CellResult], lang: Lang) -> String {
    let name = |first: &&CellResult| {
        let base = protection(&first.head);
        let own = chosen.iter().filter(|cell| protection(&cell.head) == base);
        // A caller's mistake is always named, so a name without one never stands for it.
        let others = scope.iter().filter(|cell| {
            chosen.iter().all(|named| named.head.id != cell.head.id)
                && cell.head.mistake() == first.head.mistake()
                && base.iter().all(|part| protection(&cell.head).contains(part))
        });

        let place = |cell: &&CellResult| axes(&cell.head, lang);
        let places = distinctions(&own.map(place).collect_vec(), &others.map(place).collect_vec());
        match (base.join(" + "), alternatives(&places, lang)) {
            (base, places) if places.is_empty() => base,
            (base, places) => tr!(lang, "{base} ({places})", "{base}（{places}）"),
        }
    };
    list(chosen.iter().unique_by(|cell| protection(&cell.head)).map(name), lang)
}

/// The positions of `own` on as few axes as tell them apart from all `others`.
fn distinctions(own: &[Position], others: &[Position]) -> Vec<String> {
    let mut kept = DISPENSABLE.into_iter().ordered().collect_vec();
    for axis in DISPENSABLE {
        let rest = kept.iter().copied().filter(|other| *other != axis).collect_vec();
        let differ = |(one, other): (&Position, &Position)| {
            rest.iter().any(|at| one[*at].is_some() && one[*at] != other[*at])
        };
        if own.iter().cartesian_product(others).all(differ) {
            kept = rest;
        }
    }

    let places = own.iter().map(|one| kept.iter().filter_map(|at| one[*at].as_ref()).join(", "));
    places.unique().collect()
}

/// Names the measured cells that are `chosen`. A group in which all are chosen is named by its
/// title alone.
pub(super) fn by_group(
    groups: &[Group<'_>],
    chosen: impl Fn(&CellResult) -> bool,
    lang: Lang,
) -> String {
    let names = groups.iter().filter_map(|group| {
        let measured = group.cells.iter().filter(|cell| cell.verdict.is_some());
        let (own, others): (Vec<&CellResult>, Vec<_>) = measured.partition(|cell| chosen(cell));
        let strategies = list(own.iter().map(|cell| cell.head.strategy_label().to_owned()), lang);
        let title = &group.title;
        match (own.is_empty(), others.is_empty()) {
            (true, _) => None,
            (false, true) => Some(title.clone()),
            (false, false) => Some(tr!(lang, "{strategies} ({title})", "{strategies}（{title}）")),
        }
    });
    alternatives(&names.collect_vec(), lang)
}

pub(super) fn list(items: impl Iterator<Item = String>, lang: Lang) -> String {
    lang.list(&items.collect_vec().iter().map(String::as_str).collect_vec())
}

/// Joins `items` that may contain commas.
fn alternatives(items: &[String], lang: Lang) -> String {
    let shown = items.iter().take(ALTERNATIVES_MAX).join(lang.pick("; ", "；"));
    match items.len().saturating_sub(ALTERNATIVES_MAX) {
        0 => shown,
        more => tr!(lang, "{shown}; and {more} more", "{shown}；及另外 {more} 个"),
    }
}

/// The first few of `sentences`, each about one cell, and one that counts the `rest`.
pub(super) fn first_few(
    mut sentences: impl Iterator<Item = String>,
    rest: impl FnOnce(usize) -> String,
) -> Vec<String> {
    const SENTENCES_MAX: usize = 3;
    let mut shown = sentences.by_ref().take(SENTENCES_MAX).collect_vec();
    let more = sentences.count();
    if more > 0 {
        shown.push(rest(more));
    }
    shown
}
