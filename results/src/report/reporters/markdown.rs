//! `markdown`: the summary and the details, for a pull request or a wiki.

use std::io;

use itertools::Itertools;

use crate::report::account::Accounts;
use crate::report::audit;
use crate::report::choice::Answer;
use crate::report::decision::sentences;
use crate::report::model::{Note, Report};
use crate::report::reporter::{Entry, Readable};
use crate::report::summary::tables;
use crate::run::decision::Decision;
use crate::text::escape::{SENTENCE_MAX, code, markdown, markdown_clipped};
use crate::text::grid::markdown_grid;

pub(super) const ENTRY: Entry = Entry {
    name: "markdown",
    summary: "the summary and all metrics, for a pull request or a wiki",
    extension: "md",
    reporter: &Readable(render),
};

fn render(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    let lang = report.lang;
    let colon = report.lang.colon();
    writeln!(out, "# {} ({})\n", markdown(report.name), markdown(&report.run.run))?;
    for alert in &report.alerts {
        writeln!(out, "**{}**\n", markdown(alert))?;
    }

    if let Some(answer) = &report.answer {
        choice(answer, out)?;
        if !report.details {
            return Ok(());
        }
        writeln!(out)?;
    } else if report.run.is_audit() {
        audit::text::document(report.run, &report.locks, lang, out)?;
        if !report.warnings.is_empty() {
            writeln!(out, "## {}\n", lang.pick("Warnings", "警告"))?;
        }
    } else {
        summary(report, out)?;
    }

    for gate in &report.gates {
        writeln!(
            out,
            "- {} **{}**{colon}{}",
            lang.pick("Gate", "门禁"),
            gate.outcome,
            markdown(gate.rule)
        )?;
        notes(&gate.notes, out)?;
    }
    for warning in &report.warnings {
        writeln!(out, "- {}{}", lang.pick("warning: ", "警告："), markdown(warning))?;
    }

    report.decision.iter().try_for_each(|it| decision(report, it, out))?;
    details(report, out)
}

/// Writes the answer of a choice, which can stand alone in a design review.
fn choice(answer: &Answer, out: &mut dyn io::Write) -> io::Result<()> {
    for sentence in &answer.sentences {
        writeln!(out, "- {}", markdown_clipped(sentence, SENTENCE_MAX))?;
    }
    for (title, rows) in &answer.table.groups {
        if !title.is_empty() {
            writeln!(out, "\n**{}**", markdown(title))?;
        }
        writeln!(out, "\n{}", markdown_grid(&answer.table.head, rows))?;
    }
    answer
        .notes
        .iter()
        .try_for_each(|note| writeln!(out, "\n{}", markdown_clipped(note, SENTENCE_MAX)))
}

/// Writes the conclusion and the summary tables.
fn summary(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    for sentence in &report.conclusion {
        writeln!(out, "- {}", markdown_clipped(sentence, SENTENCE_MAX))?;
    }
    writeln!(out)?;

    for table in tables(report) {
        let head = [vec![report.lang.pick("workload", "负载")], table.head].concat();
        let rows = table.groups.into_iter().flat_map(|(title, rows)| {
            rows.into_iter().map(move |row| [vec![title.to_owned()], row].concat())
        });
        writeln!(out, "{}\n", markdown_grid(&head, &rows.collect_vec()))?;
    }
    Ok(())
}

/// Writes every metric and note of each group, the environment, and the definitions.
fn details(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    let lang = report.lang;
    let colon = lang.colon();
    for group in &report.groups {
        let rows = report.metric_rows(group, &group.cells);
        writeln!(
            out,
            "\n## {}\n\n{}\n",
            markdown(&group.title),
            markdown_grid(&rows[0], &rows[1..])
        )?;

        let accounts = Accounts::of(report.run, &group.cells, lang).rows();
        if let Some((head, rows)) = accounts.split_first() {
            writeln!(out, "{}\n", markdown_grid(head, rows))?;
        }

        for cell in &group.cells {
            writeln!(out, "- {}", markdown(cell.head.strategy_label()))?;
            notes(&report.notes(cell), out)?;
        }
    }

    writeln!(out, "\n## {}\n", lang.pick("Environment", "环境"))?;
    for (label, fact) in &report.environment {
        writeln!(out, "- {label}{colon}{}", markdown(fact))?;
    }

    writeln!(out, "\n## {}\n", lang.pick("Definitions", "指标定义"))?;
    report.legend().iter().try_for_each(|(name, meaning)| writeln!(out, "- {name}{colon}{meaning}"))
}

fn decision(report: &Report<'_>, decision: &Decision, out: &mut dyn io::Write) -> io::Result<()> {
    let lang = report.lang;
    writeln!(out, "\n## {}\n", sentences::title(lang))?;
    for sentence in decision.answer(report.run, lang) {
        writeln!(out, "- {}", markdown_clipped(&sentence, SENTENCE_MAX))?;
    }

    let head =
        [""].into_iter().chain(decision.strategies.iter().map(|it| &*it.strategy)).collect_vec();
    writeln!(out, "\n{}", markdown_grid(&head, &[]))?;
    for (heading, rows) in decision.sections(lang) {
        writeln!(out, "| **{}**{}", markdown(&heading), " |".repeat(head.len()))?;
        for (label, row) in rows {
            writeln!(
                out,
                "| {} | {} |",
                markdown(&label),
                row.entries.iter().map(|it| markdown(&it.text)).join(" | ")
            )?;
        }
    }
    writeln!(out, "\n{}", sentences::legend(lang))
}

fn notes(notes: &[Note], out: &mut dyn io::Write) -> io::Result<()> {
    for Note { text, command } in notes {
        writeln!(
            out,
            "  - {}",
            [markdown_clipped(text, SENTENCE_MAX)]
                .into_iter()
                .chain(command.as_deref().map(code))
                .join(" ")
        )?;
    }
    Ok(())
}
