//! The cells that statements are about, and their names. A name has whatever tells its cells apart
//! from the others that a reader could take them for.

use itertools::Itertools;
use results::run::cell::{CellHead, NO_FAULT};
use results::run::{CellResult, RunResult};
use text::lang::{Lang, tr};
use text::order::Ordered;
use text::prose::enumeration;
use text::quantity::quantity;

use crate::group::Group;
use crate::statement::{Kind, Statement};

/// Cells whose names would take more characters are counted instead.
const NAMES_LENGTH_MAX: usize = 60;
/// The indices into [`axes`], in the order in which they are dropped from a name. The variant goes
/// first, because tables show it only where nothing else tells cells apart.
const DISPENSABLE: [usize; 7] = [5, 6, 2, 3, 4, 1, 0];

/// The values of a cell on the [`axes`].
type Position = [Option<String>; 7];

pub(crate) struct Scope<'r> {
    pub(crate) run: &'r RunResult,
    pub(crate) groups: &'r [Group<'r>],
    /// At first, all cells that were measured.
    pub(crate) cells: Vec<&'r CellResult>,
    pub(crate) lang: Lang,
}

/// The name of the cell `head` among `all`: its strategy, and what tells it from the others of that.
pub fn short_name<'h>(
    head: &CellHead,
    all: impl Iterator<Item = &'h CellHead>,
    lang: Lang,
) -> String {
    let lock = head.strategy_label();
    let others = all.filter(|other| other.id != head.id && other.strategy_label() == lock);
    let places = distinctions(&[axes(head, lang)], &others.map(|it| axes(it, lang)).collect_vec());
    name(lock.to_owned(), &places.concat(), lang)
}

fn name(lock: String, places: &str, lang: Lang) -> String {
    if places.is_empty() { lock } else { tr!(lang, "{lock} ({places})", "{lock}（{places}）") }
}

impl<'r> Scope<'r> {
    pub(crate) fn new(run: &'r RunResult, groups: &'r [Group<'r>], lang: Lang) -> Self {
        let cells = run.cells.iter().filter(|cell| cell.verdict.is_some()).collect();
        Self { run, groups, cells, lang }
    }

    pub(crate) fn only(&self, wanted: impl Fn(&CellResult) -> bool) -> Self {
        Self { cells: self.cells.iter().copied().filter(|cell| wanted(cell)).collect(), ..*self }
    }

    pub(crate) fn each(
        &self,
        statement: impl Fn(&'r CellResult) -> Option<Statement<'r>>,
    ) -> Vec<Statement<'r>> {
        self.cells.iter().copied().filter_map(statement).collect()
    }

    pub(crate) fn clauses(
        &self,
        kind: Kind,
        clause: impl Fn(&CellResult) -> Option<String>,
    ) -> Vec<Statement<'r>> {
        self.each(|cell| Some(Statement::clause(kind, cell, clause(cell)?)))
    }

    /// `text` after the names of the `chosen` cells, unless it concerns all.
    pub(crate) fn attribute(&self, chosen: &[&CellResult], text: &str) -> String {
        if chosen.is_empty() || chosen.len() == self.cells.len() {
            return text.to_owned();
        }
        [&self.who(chosen), text].join(self.lang.colon())
    }

    pub(crate) fn count(&self, chosen: &[&CellResult]) -> String {
        let count = chosen.len();
        let others = self.cells.iter().filter(|cell| !contains(chosen, cell));
        let of = count + others.count();
        let all = quantity(of, "cell");
        tr!(self.lang, "{count} of {all}", "{count} 个单元（共 {of} 个）")
    }

    /// Names the `chosen` cells, such as `local-mutex (two)`, or counts them if that would be long.
    pub(crate) fn who(&self, chosen: &[&CellResult]) -> String {
        let lang = self.lang;
        let firsts = chosen.iter().unique_by(|cell| protection(&cell.head));
        let locks = firsts.map(|it| (protection(&it.head), self.places(it, chosen))).collect_vec();

        let count = locks.len();
        let is_all =
            self.cells.iter().all(|cell| locks.iter().any(|it| it.0 == protection(&cell.head)))
                && locks.iter().all(|(lock, _)| lock.len() == 1);
        let names = match locks.iter().map(|(_, places)| places).all_equal_value() {
            Ok(places) if is_all && count > 2 => {
                name(tr!(lang, "all {count} locks", "全部 {count} 种锁"), places, lang)
            }
            _ => enumeration(
                locks.iter().map(|(lock, places)| name(lock.join(" + "), places, lang)),
                lang,
            ),
        };
        if chosen.len() > 1 && names.chars().count() > NAMES_LENGTH_MAX {
            self.count(chosen)
        } else {
            names
        }
    }

    /// What tells the `chosen` cells with the protection of `first` from the other such cells.
    fn places(&self, first: &CellResult, chosen: &[&CellResult]) -> String {
        let base = protection(&first.head);
        let own = chosen.iter().filter(|cell| protection(&cell.head) == base);
        // A caller's mistake is always named, so a name without one never stands for it.
        let others = self.cells.iter().filter(|cell| {
            !contains(chosen, cell)
                && cell.head.mistake() == first.head.mistake()
                && base.iter().all(|part| protection(&cell.head).contains(part))
        });

        let place = |cell: &&CellResult| axes(&cell.head, self.lang);
        let places = distinctions(&own.map(place).collect_vec(), &others.map(place).collect_vec());
        places.join(self.lang.pick("; ", "；"))
    }
}

fn contains(cells: &[&CellResult], cell: &CellResult) -> bool {
    cells.iter().any(|other| other.head.id == cell.head.id)
}

/// The position of a cell on every axis but the strategy, in the order and words of a table title.
fn axes(head: &CellHead, lang: Lang) -> Position {
    let fault = match head.fault_label() {
        NO_FAULT => lang.pick("no fault", "无故障"),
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
