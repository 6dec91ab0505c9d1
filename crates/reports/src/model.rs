//! The format-independent content of a report.
//!
//! A group is a set of cells that differ only in their strategy.

use history::verdict::ViolationKind;
use itertools::Itertools;
use results::metrics::finding_summary::Place;
use results::run::decision::Decision;
use results::run::{CellResult, RunResult, wording};
use text::lang::{Lang, tr};

use crate::body::Body;
use crate::capacity::answer::Answer;
use crate::column::Column;
use crate::columns::{safety_word, slo_word};
use crate::findings::findings;
use crate::gates::{Gate, gate};
use crate::group::Group;
use crate::remarks::remarks;
use crate::statement::scope::Scope;
use crate::statement::selection::Conclusion;
use crate::summary::slo::SloResult;
use crate::trace::wire::Wire;
use crate::trace::{Trace, swim_lanes};
pub(crate) use crate::value::Note;
use crate::{capacity, commands, decision, environment, group, hosts, review, warnings};

/// How a report is presented.
#[derive(Debug, Clone, Copy, Default)]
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
    pub(crate) conclusion: Conclusion,
    pub(crate) body: Body<'r>,
    pub(crate) warnings: Vec<String>,
    pub(crate) gates: Vec<Gate<'r>>,
    pub(crate) groups: Vec<Group<'r>>,
    pub(crate) environment: Vec<(&'static str, String)>,
    pub(crate) timelines: Vec<Timeline>,
    pub(crate) decision: Option<Decision>,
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

impl<'r> Report<'r> {
    /// The report of `run`, without timelines.
    pub fn new(run: &'r RunResult, View { lang, details }: View) -> Self {
        let mut groups = Group::all(&run.cells);
        let body = Body::of(run, lang);
        if matches!(body, Body::Audit(_)) {
            // The cells of an audit are its contended load, which `--only` can exclude.
            groups.retain(|group| group.cells.iter().any(|cell| cell.trials > 0));
        }

        let decision = decision::shown(run, &groups, lang);
        let scope = Scope::new(run, &groups, lang);
        let statements = body.statements(&scope, decision.as_ref());
        let conclusion = if body.is_review(run) {
            review::conclusion(statements, &scope)
        } else {
            Conclusion::of(statements, &scope)
        };
        Self {
            run,
            lang,
            details,
            name: run.scenario.keys["name"].as_str().unwrap_or(&run.run),
            conclusion,
            warnings: warnings::warnings(run, &groups, lang),
            gates: run.gates.iter().map(|result| gate(run, result, lang)).collect(),
            decision,
            environment: environment::facts(run, lang),
            groups,
            timelines: Vec::new(),
            body,
        }
    }

    /// Adds a timeline for the first violation of each kind that decided a verdict. `draw` receives
    /// the id of the cell and the location of the violation.
    pub fn add_timelines(&mut self, draw: impl Fn(&str, Place) -> Result<Picture, String>) {
        for kind in ViolationKind::ALL {
            let mut cells = self.run.cells.iter().filter(|cell| cell.counted.contains(&kind));
            if let Some((id, place)) =
                cells.find_map(|cell| Some((&cell.head.id, *cell.finding(kind)?.places.first()?)))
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

    /// The finished capacity search of `cell`, if it has one.
    pub(crate) fn search_of(&self, cell: &CellResult) -> Option<&Answer<'r>> {
        let Body::Search(answers) = &self.body else { return None };
        answers.iter().find(|answer| answer.found.cell == cell.head.id)
    }

    /// The verdict of `cell`, with a star if a warning concerns its metrics.
    pub(crate) fn verdict(&self, cell: &CellResult) -> String {
        group::verdict(cell, self.lang)
            + if warnings::caveats(cell, self.lang).is_empty() { "" } else { " *" }
    }

    /// Whether `cell` met the SLO, as an entry of a table.
    pub(crate) fn slo_result(&self, cell: &CellResult) -> &'static str {
        SloResult::of(self.run, cell).map_or(wording::DASH, |result| result.show(self.lang))
    }

    /// Whether any of `cells` met or missed the SLO.
    fn has_slo_result(&self, cells: &[&CellResult]) -> bool {
        cells.iter().any(|cell| SloResult::of(self.run, cell).is_some())
    }

    /// A heading row, and a row for each metric of `group` with the values of these `cells`.
    pub(crate) fn metric_rows(&self, group: &Group<'_>, cells: &[&CellResult]) -> Vec<Vec<String>> {
        let row = |name: &str, value: &dyn Fn(&CellResult) -> String| {
            [name.to_owned()].into_iter().chain(cells.iter().map(|cell| value(cell))).collect()
        };
        let lang = self.lang;
        let mut rows = vec![
            row(lang.pick("metric", "指标"), &|cell| cell.head.strategy_label().to_owned()),
            row(safety_word(lang).0, &|cell| self.verdict(cell)),
        ];
        if self.has_slo_result(&group.cells) {
            rows.push(row(slo_word(lang).0, &|cell| self.slo_result(cell).to_owned()));
        }

        let columns = group.topics(lang).into_iter().flat_map(|(_, columns)| columns);
        rows.extend(columns.map(|it| row(it.name(lang), &|cell| it.value(cell).show(lang))));
        rows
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
            super::growth::notes(cell, lang),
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

        let mut legend = vec![safety_word(lang)];
        if self.groups.iter().any(|group| self.has_slo_result(&group.cells)) {
            legend.push(slo_word(lang));
        }
        legend.extend(columns.map(|it: &Column| (it.name(lang), it.meaning(lang))).unique());
        legend.extend(marks);
        legend
    }
}
