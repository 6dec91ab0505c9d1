//! `markdown`: the summary and the details, for a pull request or a wiki.

use std::io;

use itertools::Itertools;
use results::gate::{Gate, is_metric};
use results::run::decision::Decision;
use text::escape::{SENTENCE_MAX, code, markdown, markdown_clipped};
use text::grid::markdown_grid;

use crate::account::Accounts;
use crate::body::Body;
use crate::decision::answer::answer;
use crate::decision::sentences;
use crate::decision::sentences::sections;
use crate::model::{Note, Report};
use crate::reporter::{Entry, Readable};
use crate::summary::sheet::Sheet;
use crate::summary::tables;
use crate::{audit, choice, review};

pub(super) const ENTRY: Entry = Entry {
    name: "markdown",
    summary: "the summary and all metrics, for a pull request or a wiki",
    extension: "md",
    reporter: &Readable(render),
};

fn render(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    let answer = sentence(&report.conclusion.answer);
    if report.body.is_review(report.run) {
        return comment(report, &answer, out);
    }
    writeln!(out, "# {} ({})\n\n{answer}\n", markdown(report.name), markdown(&report.run.run))?;
    after_answer(report, out)
}

/// The comment on a pull request. What is not folded fits one screen.
fn comment(report: &Report<'_>, answer: &str, out: &mut dyn io::Write) -> io::Result<()> {
    let Report { run, lang, .. } = *report;
    writeln!(out, "### {}\n\n{answer}\n", markdown(report.name))?;
    if let Some(commits) = review::table::commits(run, lang) {
        writeln!(out, "{}\n", markdown_clipped(&commits, SENTENCE_MAX))?;
    }
    if let [head, rows @ ..] = &review::table::rows(run, lang)[..]
        && !rows.is_empty()
    {
        writeln!(out, "{}\n", markdown_grid(head, rows))?;
    }

    let label = lang.pick("Findings, fixes and all metrics", "发现、修复方法和全部指标");
    writeln!(out, "<details><summary>{label}</summary>\n\n{}\n", markdown(&run.run))?;
    after_answer(report, out)?;
    writeln!(out, "\n</details>")
}

fn after_answer(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    let lang = report.lang;
    let conclusion = &report.conclusion;

    // Without its details, the answer of a choice can stand alone in a design review.
    let mut is_whole = true;
    match &report.body {
        Body::Audit(locks) => {
            audit::prose::document(report.run, locks, lang, out)?;
            if !report.warnings.is_empty() || !conclusion.findings.is_empty() {
                writeln!(out, "## {}\n", lang.pick("Notes and warnings", "说明与警告"))?;
            }
        }
        Body::Choice(facts) => {
            is_whole = report.details;
            choice_table(&choice::table::of(facts, is_whole), out)?;
        }
        Body::Load | Body::Search(_) => summary(report, out)?,
    }

    bullets(&conclusion.findings, out)?;
    if is_whole {
        gates_and_warnings(report, out)?;
    }
    if !conclusion.assumptions.is_empty() {
        writeln!(out, "\n{}\n", lang.pick("Assumed:", "前提："))?;
        bullets(&conclusion.assumptions, out)?;
    }

    if is_whole {
        if !conclusion.details.is_empty() {
            writeln!(out, "\n## {}\n", lang.pick("Further findings", "其他发现"))?;
            bullets(&conclusion.details, out)?;
        }
        report.decision.iter().try_for_each(|it| decision(report, it, out))?;
        details(report, out)?;
    }
    Ok(())
}

/// Escapes `text`, except for the backticks around a gate or a metric. Others may be those of a user.
fn sentence(text: &str) -> String {
    const ESCAPED: &str = "\\`";
    let escaped = markdown_clipped(text, SENTENCE_MAX);
    let is_code =
        |span: &&str| !span.contains(['\\', '&']) && (is_metric(span) || Gate::parse(span).is_ok());
    let spans = escaped.split(ESCAPED).skip(1).step_by(2).filter(is_code);
    spans.fold(escaped.clone(), |shown, span| {
        shown.replace(&[ESCAPED, span, ESCAPED].concat(), &code(span))
    })
}

fn bullets(sentences: &[String], out: &mut dyn io::Write) -> io::Result<()> {
    sentences.iter().try_for_each(|it| writeln!(out, "- {}", sentence(it)))
}

fn gates_and_warnings(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    let lang = report.lang;
    for gate in &report.gates {
        let label = lang.pick("Gate", "门禁");
        writeln!(out, "- {label} **{}**{}{}", gate.outcome, lang.colon(), markdown(gate.rule))?;
        notes(&gate.notes, out)?;
    }
    let label = lang.pick("warning: ", "警告：");
    report.warnings.iter().try_for_each(|warning| writeln!(out, "- {label}{}", markdown(warning)))
}

fn choice_table(table: &Sheet, out: &mut dyn io::Write) -> io::Result<()> {
    writeln!(out, "{}", markdown_grid(&table.head, &[]))?;
    for (title, rows) in &table.groups {
        if !title.is_empty() {
            writeln!(out, "| **{}**{}", markdown(title), " |".repeat(table.head.len()))?;
        }
        for row in rows {
            writeln!(out, "| {} |", row.iter().map(|entry| markdown(entry)).join(" | "))?;
        }
    }
    writeln!(out)
}

fn summary(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    for table in tables(report) {
        let head = [vec![report.lang.pick("workload", "负载").to_owned()], table.head].concat();
        let rows = table.groups.into_iter().flat_map(|(title, rows)| {
            rows.into_iter().map(move |row| [vec![title.clone()], row].concat())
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
    bullets(&answer(decision, report.run, lang), out)?;

    let head =
        [""].into_iter().chain(decision.strategies.iter().map(|it| &*it.strategy)).collect_vec();
    writeln!(out, "\n{}", markdown_grid(&head, &[]))?;
    for (heading, rows) in sections(decision, lang) {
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
