//! The format-independent content of a report.
//!
//! A group is a set of cells that differ only in their strategy.

use itertools::Itertools;

use crate::history::verdict::kind::Kind;
use crate::report::audit::{self, Lock};
use crate::report::business_columns::outcome_columns;
use crate::report::capacity;
use crate::report::column::Column;
use crate::report::columns::{P50, P99, ROUND_TRIPS, SLO_ATTAINMENT};
use crate::report::commands;
use crate::report::conclusion::conclusion;
use crate::report::decision;
use crate::report::findings::findings;
use crate::report::gates::{Gate, gate};
use crate::report::group::{self, Group};
use crate::report::hosts;
use crate::report::remarks::remarks;
pub(crate) use crate::report::value::Note;
use crate::report::{environment, requests, warnings};
use crate::run::decision::Decision;
use crate::run::finding_summary::Place;
use crate::run::{CellResult, RunResult};
use crate::text::lang::{Lang, tr};
use crate::trace::titled::TitledTrace;
use crate::trace::wire::Wire;
use crate::trace::{Trace, swim_lanes};

/// How a report is presented.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct View {
    /// Its language.
    pub lang: Lang,
    /// Whether the terminal report goes beyond the summary.
    pub details: bool,
}

/// What every format renders. Its strings are not escaped.
pub struct Report<'r> {
    pub(crate) run: &'r RunResult,
    pub(crate) lang: Lang,
    pub(crate) details: bool,
    pub(crate) name: &'r str,
    pub(crate) alerts: Vec<String>,
    pub(crate) conclusion: Vec<String>,
    pub(crate) warnings: Vec<String>,
    pub(crate) gates: Vec<Gate<'r>>,
    pub(crate) groups: Vec<Group<'r>>,
    pub(crate) environment: Vec<(&'static str, String)>,
    pub(crate) timelines: Vec<Timeline>,
    pub(crate) decision: Option<Decision>,
    /// The locks of an audit; empty for any other run.
    pub(crate) locks: Vec<Lock>,
}

/// One table of the summary.
pub(crate) struct Table<'a> {
    pub(crate) head: Vec<&'static str>,
    /// How many columns at its end are results of the workload.
    pub(crate) outcomes: usize,
    /// The title and the rows of each group.
    pub(crate) groups: Vec<(&'a str, Vec<Vec<String>>)>,
}

/// The timeline diagram of one violation, shown as an example of its kind.
pub(crate) struct Timeline {
    pub(crate) kind: String,
    pub(crate) cell: String,
    /// The drawing, or why there is none.
    pub(crate) picture: Result<Picture, String>,
}

/// A violation drawn for a report.
pub struct Picture {
    pub(crate) svg: String,
    pub(crate) wire: Option<Wire>,
}

impl Picture {
    /// The picture with the traffic around its violation, if that was recorded.
    #[must_use]
    pub fn with_wire(self, wire: Option<Wire>) -> Self {
        Self { wire, ..self }
    }
}

impl From<&Trace<'_>> for Picture {
    fn from(trace: &Trace<'_>) -> Self {
        Self { svg: swim_lanes::unstyled(trace, &trace.title()), wire: None }
    }
}

impl From<&TitledTrace<'_>> for Picture {
    fn from(TitledTrace { trace, title }: &TitledTrace<'_>) -> Self {
        Self { svg: swim_lanes::unstyled(trace, title), wire: None }
    }
}

impl<'r> Report<'r> {
    /// The report of `run`, without timelines.
    pub fn new(run: &'r RunResult, View { lang, details }: View) -> Self {
        let mut groups = Group::all(&run.cells);
        let locks = audit::locks(run, lang);
        let conclusion = if run.is_audit() {
            // The cells of an audit are its contended load, which `--only` can exclude.
            groups.retain(|group| group.cells.iter().any(|cell| cell.trials > 0));
            let sentences = locks.iter().map(|lock| audit::conclusion::sentence(run, lock, lang));
            sentences.chain(audit::conclusion::gate(run, lang)).collect()
        } else {
            conclusion(run, &groups, lang).into_iter().chain(hosts::summary(run, lang)).collect()
        };

        Self {
            run,
            lang,
            details,
            name: run.scenario["name"].as_str().unwrap_or(&run.run),
            alerts: warnings::alerts(run, lang)
                .into_iter()
                .chain(environment::failed_controls(run, lang))
                .collect(),
            conclusion,
            warnings: warnings::warnings(run, &groups, lang),
            gates: run.gates.iter().map(|result| gate(run, result, lang)).collect(),
            decision: decision::shown(run, &groups, lang),
            environment: environment::facts(run, lang),
            groups,
            timelines: Vec::new(),
            locks,
        }
    }

    /// Adds a timeline for the first violation of each kind that decided a verdict. `draw` receives
    /// the id of the cell and the location of the violation.
    pub fn add_timelines(&mut self, draw: impl Fn(&str, Place) -> Result<Picture, String>) {
        let checked = self.run.cells.iter().flat_map(CellResult::counted_kinds);
        for kind in Kind::released().chain(checked).unique_by(|kind| kind.name()) {
            let mut cells = self.run.cells.iter().filter(|cell| kind.counts(&cell.counted));
            if let Some((id, place)) = cells
                .find_map(|cell| Some((&cell.head.id, *cell.finding_of(kind)?.places.first()?)))
            {
                let picture = draw(id, place).map_err(|why| self.lang.show(&why));
                self.timelines.push(Timeline {
                    kind: kind.name().to_owned(),
                    cell: id.clone(),
                    picture,
                });
            }
        }
    }

    /// The verdict of `cell`, with a star if a warning concerns its metrics.
    pub(crate) fn verdict(&self, cell: &CellResult) -> String {
        group::verdict(cell, self.lang)
            + if warnings::caveats(cell, self.lang).is_empty() { "" } else { " *" }
    }

    /// The tables of the summary. Consecutive groups with the same columns share one.
    pub(crate) fn summary(&self) -> Vec<Table<'_>> {
        let lang = self.lang;
        let mut tables: Vec<Table<'_>> = Vec::new();
        for group in &self.groups {
            let mut outcomes = outcome_columns(&self.cells_like(group.cells[0]));
            outcomes.retain(|column| group.has(column));
            let mut columns = speed_columns(group);
            columns.extend(&outcomes);

            let names = [lang.pick("strategy", "策略"), lang.pick("verdict", "判定")];
            let head =
                names.into_iter().chain(columns.iter().map(|it| it.short_name(lang))).collect();
            let row = |cell: &&CellResult| {
                let names = [cell.head.strategy_label().to_owned(), self.verdict(cell)];
                names
                    .into_iter()
                    .chain(columns.iter().map(|it| it.value(cell).show(lang)))
                    .collect()
            };

            let part = (group.title.as_str(), group.cells.iter().map(row).collect());
            match tables.last_mut().filter(|table| table.head == head) {
                Some(table) => table.groups.push(part),
                None => tables.push(Table { head, outcomes: outcomes.len(), groups: vec![part] }),
            }
        }

        // The named requests of an application get a table of their own.
        let named =
            self.groups.iter().map(|group| (&*group.title, requests::rows(&group.cells, lang)));
        let groups = named.filter(|(_, rows)| !rows.is_empty()).collect_vec();
        if !groups.is_empty() {
            tables.push(Table { head: requests::head(lang).into(), outcomes: 0, groups });
        }
        tables
    }

    /// The cells whose summary has the same columns as that of `cell`, so that they can be
    /// compared.
    fn cells_like(&self, cell: &CellResult) -> Vec<&'r CellResult> {
        let like = |other: &&CellResult| {
            other.head.workload == cell.head.workload && other.head.fault == cell.head.fault
        };
        self.run.cells.iter().filter(like).collect()
    }

    /// A heading row, and a row for each metric of `group` with the values of these `cells`.
    pub(crate) fn metric_rows(&self, group: &Group<'_>, cells: &[&CellResult]) -> Vec<Vec<String>> {
        let row = |name: &str, value: &dyn Fn(&CellResult) -> String| {
            [name.to_owned()].into_iter().chain(cells.iter().map(|cell| value(cell))).collect()
        };
        let head =
            row(self.lang.pick("metric", "指标"), &|cell| cell.head.strategy_label().to_owned());
        let columns = group.topics(self.lang).into_iter().flat_map(|(_, columns)| columns);
        [head]
            .into_iter()
            .chain(
                columns.map(|it| row(it.name(self.lang), &|cell| it.value(cell).show(self.lang))),
            )
            .collect()
    }

    /// The notes shown below the metrics of `cell`: caveats, findings and commands.
    pub(crate) fn notes(&self, cell: &CellResult) -> Vec<Note> {
        let lang = self.lang;
        if !cell.head.applicable {
            return cell
                .head
                .reason
                .iter()
                .map(|why| lang.show(why))
                .map(|why| tr!(lang, "not applicable: {why}", "不适用：{why}").into())
                .collect();
        }

        let caveats =
            warnings::caveats(cell, lang).into_iter().map(|it| format!("* {it}")).collect();
        let searches = self.run.capacity.iter().filter(|it| it.cell == cell.head.id);
        let probes =
            searches.flat_map(|it| &it.probes).map(|it| capacity::probe(it, lang)).collect();
        let texts = [
            caveats,
            findings(cell, lang),
            remarks(cell, lang),
            cell.notes.iter().map(|it| lang.show(it)).collect(),
            probes,
            hosts::notes(cell, lang),
        ]
        .concat();

        let command =
            |en, zh, command| Note { text: lang.pick(en, zh).to_owned(), command: Some(command) };
        let evidence =
            commands::evidence(self.run, cell).map(|it| command("evidence:", "查看证据：", it));
        let again = commands::reproduce(&self.run.scenario, self.run.place(), &cell.head.id, None);
        texts
            .into_iter()
            .map(Note::from)
            .chain(evidence)
            .chain([command("reproduce:", "复现：", again)])
            .collect()
    }

    /// The definitions of the metrics and symbols that the report shows.
    pub(crate) fn legend(&self) -> Vec<(&'static str, &'static str)> {
        let lang = self.lang;
        let columns = self
            .groups
            .iter()
            .flat_map(|group| group.topics(lang))
            .flat_map(|(_, columns)| columns);

        let marks = [
            (
                "≥",
                lang.pick(
                    "A lower bound: operations were unfinished when the trial ended.",
                    "下界：该轮结束时仍有操作未完成。",
                ),
            ),
            (
                lang.pick("censored", "删失"),
                lang.pick("Did not finish within the trial.", "在该轮内未完成。"),
            ),
            ("–", lang.pick("Not measured, or not applicable.", "未测量或不适用。")),
        ];
        columns.map(|it: &Column| (it.name(lang), it.meaning(lang))).unique().chain(marks).collect()
    }
}

/// The columns of the summary of `group` that come before the results of its workload.
fn speed_columns(group: &Group<'_>) -> Vec<&'static Column> {
    let mut columns = vec![group.headline()];
    if group.has(&SLO_ATTAINMENT) {
        columns.push(&SLO_ATTAINMENT);
    }
    columns.extend([&P50, &P99]);

    // Under a fault, the longer verdict takes the space of the cost column. With a database that
    // column would mislead, because it counts the order only for a row lock.
    let first = group.cells[0];
    if first.head.fault == "none"
        && !first.head.has_database()
        && !first.head.is_application()
        && first.deadlocks().is_none()
    {
        columns.push(&ROUND_TRIPS);
    }
    columns
}
