//! Groups of cells that differ only in their strategy, and so can be compared. A cell is one
//! combination of strategy, workload, load and fault.

use history::verdict::Verdict;
use itertools::Itertools;
use results::run::CellResult;
use text::lang::{Lang, tr};
use text::order::Order;
use text::quantity::quantity;

use crate::business_columns::ORDERS;
use crate::column::Column;
use crate::columns::{SERVED, topics};
use crate::value::Value;

pub(crate) struct Group<'r> {
    /// The workload, followed by the settings that distinguish the group or differ from their
    /// default.
    pub(crate) title: String,
    /// The title without the values of a parameter sweep, so all groups of one sweep share it.
    pub(crate) family: String,
    pub(crate) cells: Vec<&'r CellResult>,
}

impl<'r> Group<'r> {
    pub(crate) fn cell_of(&self, strategy: &str) -> Option<&'r CellResult> {
        self.cells.iter().copied().find(|cell| cell.head.strategy_label() == strategy)
    }

    /// Groups `cells`, in their order. The groups of one sweep follow each other.
    pub(crate) fn all(cells: &'r [CellResult]) -> Vec<Self> {
        let many_loads = !cells.iter().map(|cell| cell.head.load_label()).all_equal();
        let axes = |cell: &CellResult| {
            let head = &cell.head;
            let others = [
                (many_loads || head.load != "closed").then(|| head.load_label().to_owned()),
                (head.caller != "naive").then(|| format!("caller {}", head.caller)),
                (head.guard != "none").then(|| format!("guard {}", head.guard)),
                (head.has_fault()).then(|| head.fault_label().to_owned()),
            ];
            [head.workload_label().to_owned()]
                .into_iter()
                .chain(others.into_iter().flatten())
                .join(", ")
        };

        // The variant is part of a title only if some cells differ in nothing else.
        let by_variant = !cells
            .iter()
            .map(|cell| (axes(cell), cell.head.strategy_label(), &cell.head.swept))
            .all_unique();

        let mut groups: Vec<Self> = Vec::new();
        for cell in cells {
            let family = match &cell.head.variant {
                Some(variant) if by_variant => format!("{}, {variant}", axes(cell)),
                _ => axes(cell),
            };
            let title = [&family].into_iter().chain(&cell.head.swept).join(", ");
            match groups.iter_mut().find(|group| group.title == title) {
                Some(group) => group.cells.push(cell),
                None => groups.push(Self { title, family, cells: vec![cell] }),
            }
        }

        let families = groups.iter().map(|group| group.family.clone()).unique().collect_vec();
        groups.order_by_key(|group| families.iter().position(|family| *family == group.family));
        groups
    }

    /// Whether all its cells keep their resource in a SQL database.
    pub(crate) fn has_database(&self) -> bool {
        self.cells.iter().all(|cell| cell.head.has_database())
    }

    /// The rate that every format shows first.
    pub(crate) fn headline(&self) -> &'static Column {
        if self.has_database() { &ORDERS } else { &SERVED }
    }

    /// Whether any of its cells has a value in `column`.
    pub(crate) fn has(&self, column: &Column) -> bool {
        self.cells.iter().any(|cell| column.value(cell) != Value::NoData)
    }

    /// The columns for which any of its cells has a value, by topic.
    pub(crate) fn topics(&self, lang: Lang) -> Vec<(&'static str, Vec<&'static Column>)> {
        let topics = topics(lang).map(|(title, columns)| {
            (title, columns.iter().filter(|it| self.has(it)).collect_vec())
        });
        topics.into_iter().filter(|(_, columns)| !columns.is_empty()).collect()
    }

    /// The name of one of its cells in messages.
    pub(crate) fn name(&self, cell: &CellResult) -> String {
        format!("{} ({})", cell.head.strategy_label(), self.title)
    }
}

/// The verdict on the safety of `cell`, with the number of injections or trials behind it.
pub(crate) fn verdict(cell: &CellResult, lang: Lang) -> String {
    if let Some(text) = unavailable(cell, lang) {
        return text;
    }

    // Injections of faults that act together are not separate tests, so their count is not shown.
    let injections = if cell.has_joint_faults() { None } else { cell.injections };
    match (cell.verdict, injections) {
        _ if !cell.head.applicable => lang.pick("not applicable", "不适用").to_owned(),
        (None, _) => lang.pick("not run", "未运行").to_owned(),
        (Some(Verdict::Unknown), _) => lang.pick("unknown", "无法判定").to_owned(),
        (Some(Verdict::Valid), None) => lang.pick("valid", "无违规").to_owned(),
        (Some(Verdict::Valid), Some(injections)) => {
            let of = injections.hit;
            let all = quantity(injections.hit, "injection");
            tr!(lang, "valid in {all}", "{of} 次注入均无违规")
        }
        (Some(Verdict::Violated), injections) => {
            if let (Some(injections), Some(seen @ 1..)) = (injections, cell.violated_injections) {
                let of = injections.proved;
                let all = quantity(injections.proved, "injection");
                return tr!(lang, "violated in {seen} of {all}", "{of} 次注入中 {seen} 次违规");
            }

            let Some(rate) = cell.broken_trials else {
                return lang.pick("violated", "违规").to_owned();
            };
            let seen = rate.seen;
            let of = rate.of;
            let all = quantity(rate.of, "trial");
            tr!(lang, "violated in {seen} of {all}", "{of} 轮中 {seen} 轮违规")
        }
    }
}

/// The verdict text for a lock that stayed safe during a fault by refusing all requests; `None` for
/// any other lock.
pub(super) fn unavailable(cell: &CellResult, lang: Lang) -> Option<String> {
    let safe = cell.verdict == Some(Verdict::Valid) && cell.overlaps()?.count == 0;
    let outage = cell.impact.filter(|it| safe && it.refused > 0)?.outage?;
    let time = format!("{}{:.1}", if outage.at_least { "≥" } else { "" }, outage.us as f64 / 1e6);
    Some(tr!(lang, "unavailable for {time} s, no double grant", "不可用 {time} 秒，无重复授予"))
}
