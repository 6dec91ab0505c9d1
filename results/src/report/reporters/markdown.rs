//! `markdown`: the summary and the details, for a pull request or a wiki.

use std::io;

use itertools::Itertools;

use crate::report::model::{Note, Report};
use crate::report::reporter::{Entry, Readable};
use crate::text::escape::{code, markdown};
use crate::text::grid::markdown_grid;

pub(super) const ENTRY: Entry = Entry {
    name: "markdown",
    summary: "the summary and all metrics, for a pull request or a wiki",
    extension: "md",
    reporter: &Readable(render),
};

fn render(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    let lang = report.lang;
    writeln!(out, "# {} ({})\n", markdown(report.name), markdown(&report.run.run))?;
    for alert in &report.alerts {
        writeln!(out, "**{}**\n", markdown(alert))?;
    }
    for sentence in &report.conclusion {
        writeln!(out, "- {}", markdown(sentence))?;
    }
    let head = [vec![lang.pick("workload", "负载")], report.summary_head()].concat();
    let rows = report.groups.iter().flat_map(|group| {
        group
            .cells
            .iter()
            .map(|cell| [vec![group.title.clone()], report.summary_row(cell)].concat())
    });
    writeln!(out, "\n{}\n", markdown_grid(&head, &rows.collect_vec()))?;
    for gate in &report.gates {
        writeln!(
            out,
            "- {} **{}**: {}",
            lang.pick("Gate", "门禁"),
            gate.outcome,
            markdown(gate.rule)
        )?;
        notes(&gate.notes, out)?;
    }
    for warning in &report.warnings {
        writeln!(out, "- {}{}", lang.pick("warning: ", "警告："), markdown(warning))?;
    }
    for group in &report.groups {
        let rows = report.metric_rows(group, &group.cells);
        writeln!(
            out,
            "\n## {}\n\n{}\n",
            markdown(&group.title),
            markdown_grid(&rows[0], &rows[1..])
        )?;
        for cell in &group.cells {
            writeln!(out, "- {}", markdown(cell.head.strategy_label()))?;
            notes(&report.notes(cell), out)?;
        }
    }
    writeln!(out, "\n## {}\n", lang.pick("Environment", "环境"))?;
    for (label, fact) in &report.environment {
        writeln!(out, "- {label}: {}", markdown(fact))?;
    }
    writeln!(out, "\n## {}\n", lang.pick("Definitions", "指标定义"))?;
    report.legend().iter().try_for_each(|(name, meaning)| writeln!(out, "- {name}: {meaning}"))
}

fn notes(notes: &[Note], out: &mut dyn io::Write) -> io::Result<()> {
    for Note { text, command } in notes {
        writeln!(
            out,
            "  - {}",
            [markdown(text)].into_iter().chain(command.as_deref().map(code)).join(" ")
        )?;
    }
    Ok(())
}
