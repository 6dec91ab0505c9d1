//! `text`: a summary for a terminal, and the details on request.

use std::fmt::Display;
use std::io;

use itertools::Itertools;
use results::run::decision::Decision;
use text::escape::{SENTENCE_MAX, clipped, plain};
use text::grid::{WIDTH, grid, rule, wrapped_row};
use text::lang::tr;
use textwrap::core::Word;
use textwrap::{Options, WordSeparator, WordSplitter};

use crate::account::Accounts;
use crate::audit::Lock;
use crate::body::Body;
use crate::decision::answer::answer;
use crate::decision::sentences;
use crate::decision::sentences::sections;
use crate::gates::tally;
use crate::model::{Note, Report};
use crate::reporter::{Entry, Readable};
use crate::summary::sheet::Sheet;
use crate::{audit, choice, summary};

pub(super) const ENTRY: Entry = Entry {
    name: "text",
    summary: "a summary for the terminal; --details adds every metric",
    extension: "txt",
    reporter: &Readable(render),
};

/// Without `--details`, at most `WARNINGS_MAX` warnings are shown, and `GATE_CELLS_MAX` cells for
/// each gate (a pass/fail rule of the scenario).
const WARNINGS_MAX: usize = 8;
const GATE_CELLS_MAX: usize = 3;
/// The maximum number of strategies in one table of the details.
const SIDE_BY_SIDE: usize = 4;
/// Begins the further lines of a sentence in a list.
const INDENT: &str = "  ";

fn render(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    let conclusion = &report.conclusion;
    writeln!(out, "{} ({})\n", plain(report.name), plain(&report.run.run))?;
    wrap(report, &clipped(&conclusion.answer, SENTENCE_MAX), "", out)?;

    match &report.body {
        Body::Audit(locks) => return audit(report, locks, out),
        Body::Choice(facts) => {
            table(&choice::table::of(facts, report.details), out)?;
            section(report, &conclusion.findings, out)?;
            // The answer has applied the gates to each lock.
            if report.details {
                gates_and_warnings(report, out)?;
            }
        }
        Body::Load | Body::Search(_) => {
            summary::tables(report).iter().try_for_each(|sheet| table(sheet, out))?;
            sentence(report, &summary::legend(report), out)?;
            section(report, &conclusion.findings, out)?;
            gates_and_warnings(report, out)?;
        }
    }
    // Those of a choice begin with a label of their own.
    let needs_label = !conclusion.assumptions.is_empty() && !matches!(report.body, Body::Choice(_));
    let label = needs_label.then(|| tr!(report.lang, "Assumed:", "前提："));
    section(report, &[label.as_slice(), &conclusion.assumptions].concat(), out)?;

    if report.details {
        section(report, &conclusion.details, out)?;
        report.decision.iter().try_for_each(|it| decision(report, it, out))?;
        details(report, out)?;
    }
    Ok(())
}

fn table(sheet: &Sheet, out: &mut dyn io::Write) -> io::Result<()> {
    sheet.parts().iter().try_for_each(|part| writeln!(out, "\n{part}"))
}

/// Writes `sentences` after a blank line, if there are any.
fn section(report: &Report<'_>, sentences: &[String], out: &mut dyn io::Write) -> io::Result<()> {
    if !sentences.is_empty() {
        writeln!(out)?;
    }
    sentences.iter().try_for_each(|text| sentence(report, text, out))
}

/// Writes the gates that need attention and the warnings, and counts the lines that are left out.
fn gates_and_warnings(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    let lang = report.lang;
    let limit = |most| if report.details { usize::MAX } else { most };
    let mut hidden = 0;

    writeln!(out, "\n{}", tally(&report.gates, lang))?;
    for gate in
        report.gates.iter().filter(|gate| report.details || !gate.passed || !gate.notes.is_empty())
    {
        paragraph(report, &[gate.outcome, gate.rule].join(lang.colon()), out)?;
        gate.notes.iter().take(limit(GATE_CELLS_MAX)).try_for_each(|it| note(report, it, out))?;
        hidden += gate.notes.len().saturating_sub(limit(GATE_CELLS_MAX));
    }

    warnings(report, report.warnings.iter().take(limit(WARNINGS_MAX)), out)?;
    hidden += report.warnings.len().saturating_sub(limit(WARNINGS_MAX));

    if hidden > 0 {
        let hint = tr!(
            lang,
            "{hidden} more not shown; use --details",
            "另有 {hidden} 条未显示，请使用 --details"
        );
        writeln!(out, "{hint}")?;
    }
    Ok(())
}

/// The findings of an audit. Its contended load is among the details.
fn audit(report: &Report<'_>, locks: &[Lock], out: &mut dyn io::Write) -> io::Result<()> {
    let width = if report.details { usize::MAX } else { WIDTH };
    write!(out, "{}", audit::prose::causes(report.run, locks, report.lang, width))?;
    section(report, &[&report.conclusion.details[..], &report.conclusion.findings].concat(), out)?;
    if !report.details {
        warnings(report, audit::warnings(report.run).map(|it| report.lang.show(it)), out)?;
    }

    audit::prose::terminal(locks, report.lang, report.details, out)?;
    if report.details {
        writeln!(out)?;
        warnings(report, report.warnings.iter(), out)?;
        details(report, out)?;
    }
    Ok(())
}

fn warnings(
    report: &Report<'_>,
    mut all: impl Iterator<Item = impl Display>,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    all.try_for_each(|it| paragraph(report, &tr!(report.lang, "warning: {it}", "警告：{it}"), out))
}

fn decision(report: &Report<'_>, decision: &Decision, out: &mut dyn io::Write) -> io::Result<()> {
    const COLUMNS_MAX: usize = 5;
    let lang = report.lang;

    writeln!(out, "\n{}", sentences::title(lang))?;
    for (index, strategies) in decision.strategies.chunks(COLUMNS_MAX).enumerate() {
        let head = [""].into_iter().chain(strategies.iter().map(|it| &*it.strategy));
        writeln!(out, "\n{}", wrapped_row(&head.collect_vec(), WIDTH))?;
        for (heading, rows) in sections(decision, lang) {
            writeln!(out, "{}", rule(&heading, WIDTH))?;
            for (label, row) in rows {
                let entries = row.entries.iter().skip(index * COLUMNS_MAX).take(COLUMNS_MAX);
                let texts = [&*label].into_iter().chain(entries.map(|it| &*it.text));
                writeln!(out, "{}", wrapped_row(&texts.collect_vec(), WIDTH))?;
            }
        }
    }

    writeln!(out)?;
    paragraph(report, sentences::legend(lang), out)?;
    writeln!(out)?;
    answer(decision, report.run, lang).iter().try_for_each(|text| sentence(report, text, out))
}

fn paragraph(report: &Report<'_>, text: &str, out: &mut dyn io::Write) -> io::Result<()> {
    wrap(report, &plain(text), INDENT, out)
}

fn sentence(report: &Report<'_>, text: &str, out: &mut dyn io::Write) -> io::Result<()> {
    wrap(report, &clipped(text, SENTENCE_MAX), INDENT, out)
}

/// Writes the escaped `text`, wrapped in the summary. With `--details` it stays on one line, for
/// grep.
fn wrap(report: &Report<'_>, text: &str, indent: &str, out: &mut dyn io::Write) -> io::Result<()> {
    if report.details {
        return writeln!(out, "{text}");
    }

    let options = Options::new(WIDTH)
        .subsequent_indent(indent)
        .break_words(false)
        .word_separator(WordSeparator::Custom(unbreakable_parts))
        .word_splitter(WordSplitter::NoHyphenation)
        .wrap_algorithm(textwrap::WrapAlgorithm::FirstFit);
    writeln!(out, "{}", textwrap::fill(text, options))
}

/// Splits `text` after spaces and Chinese punctuation. A command in backticks stays whole, so that it
/// can be copied.
fn unbreakable_parts(text: &str) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    let is_closed = text.matches('`').count().is_multiple_of(2);
    let mut is_quoted = false;
    let parts = text.split_inclusive(move |sign| {
        is_quoted ^= is_closed && sign == '`';
        !is_quoted && " ，。；：、".contains(sign)
    });
    Box::new(parts.map(Word::from))
}

fn note(report: &Report<'_>, note: &Note, out: &mut dyn io::Write) -> io::Result<()> {
    sentence(report, &format!("  {}", note.text), out)?;
    note.command.iter().try_for_each(|command| writeln!(out, "    {}", plain(command)))
}

fn details(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    for group in &report.groups {
        writeln!(out, "\n── {}\n", plain(&group.title))?;
        for cells in
            group.cells.chunks(SIDE_BY_SIDE).filter(|it| it.iter().any(|cell| cell.trials > 0))
        {
            let rows = report.metric_rows(group, cells);
            writeln!(out, "{}\n", grid(&rows[0], &rows[1..], 1))?;

            // A search has two accounts for each cell, so each cell gets its own table.
            let side_by_side = if report.run.capacity.is_empty() { SIDE_BY_SIDE } else { 1 };
            for cells in cells.chunks(side_by_side) {
                let rows = Accounts::of(report.run, cells, report.lang).rows();
                if let Some((head, rows)) = rows.split_first() {
                    writeln!(out, "{}\n", grid(head, rows, 1))?;
                }
            }
        }
        for cell in &group.cells {
            writeln!(out, "{}", plain(&cell.head.id))?;
            report.notes(cell).iter().try_for_each(|it| note(report, it, out))?;
        }
    }

    writeln!(out)?;
    let colon = report.lang.colon();
    for (label, fact) in &report.environment {
        writeln!(out, "{label}{colon}{}", plain(fact))?;
    }
    writeln!(out)?;
    report.legend().iter().try_for_each(|(name, meaning)| writeln!(out, "{name}{colon}{meaning}"))
}
