//! `text`: a summary for a terminal, and the details on request.

use std::fmt::Display;
use std::io;

use itertools::Itertools;
use textwrap::core::display_width;
use textwrap::{Options, WordSeparator, WordSplitter};

use crate::report::account::Accounts;
use crate::report::audit;
use crate::report::choice::Answer;
use crate::report::columns::ROUND_TRIPS;
use crate::report::conclusion::{self, Length};
use crate::report::decision::sentences;
use crate::report::gates::tally;
use crate::report::hosts;
use crate::report::model::{Note, Report};
use crate::report::reporter::{Entry, Readable};
use crate::report::summary::sheet::Sheet;
use crate::report::summary::{compact, tables};
use crate::run::decision::Decision;
use crate::text::escape::{SENTENCE_MAX, clipped, plain};
use crate::text::grid::{WIDTH, grid, rule, wrapped_row};
use crate::text::lang::tr;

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
/// With the three lines that `lockbench run` adds, a summary of this length has 60.
const SUMMARY_LINES_MAX: usize = 57;

/// How much a summary shows.
#[derive(Clone, Copy)]
struct Form {
    conclusion: Length,
    /// Whether the tables are condensed, and whatever repeats them is left out.
    is_compact: bool,
    warnings_max: usize,
}

const USUAL: Form =
    Form { conclusion: Length::Summary, is_compact: false, warnings_max: WARNINGS_MAX };
const COMPACT: Form = Form { is_compact: true, ..USUAL };
/// The forms that a long summary tries, in this order.
const SHORTER: [Form; 6] = [
    COMPACT,
    Form { conclusion: Length::Short { causes: 3 }, ..COMPACT },
    Form { conclusion: Length::Short { causes: 2 }, ..COMPACT },
    Form { conclusion: Length::Short { causes: 1 }, ..COMPACT },
    Form { conclusion: Length::Short { causes: 0 }, ..COMPACT },
    Form { conclusion: Length::Short { causes: 0 }, warnings_max: 2, ..COMPACT },
];

fn render(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    if report.details || report.run.is_audit() {
        return write_as(report, Form { conclusion: Length::Full, ..USUAL }, out);
    }

    for form in [USUAL].into_iter().chain(SHORTER) {
        let mut text = Vec::new();
        write_as(report, form, &mut text)?;
        if height(&String::from_utf8_lossy(&text)) <= SUMMARY_LINES_MAX {
            return out.write_all(&text);
        }
    }
    // The reader has to scroll anyway, so nothing is gained by leaving something out.
    write_as(report, USUAL, out)
}

/// The lines that `text` takes in a terminal, which wraps those that are too wide.
fn height(text: &str) -> usize {
    text.lines().map(|line| display_width(line).div_ceil(WIDTH).max(1)).sum()
}

fn write_as(report: &Report<'_>, form: Form, out: &mut dyn io::Write) -> io::Result<()> {
    writeln!(out, "{} ({})\n", plain(report.name), plain(&report.run.run))?;
    report.alerts.iter().try_for_each(|alert| paragraph(report, alert, out))?;
    if report.run.is_audit() {
        return audit(report, out);
    }
    if let Some(answer) = &report.answer {
        return choice(report, answer, out);
    }

    sentences_of(report, form.conclusion).iter().try_for_each(|it| sentence(report, it, out))?;
    summary(report, form, out)?;
    gates_and_warnings(report, form, out)?;

    if report.details {
        details(report, out)?;
    }
    report.decision.iter().try_for_each(|it| decision(report, it, form, out))
}

/// The conclusion of `report`, cut to `length`.
fn sentences_of(report: &Report<'_>, length: Length) -> Vec<String> {
    let Report { run, groups, lang, .. } = report;
    if length == Length::Full {
        return report.conclusion.clone();
    }
    let sentences = conclusion::of_length(run, groups, length, *lang);
    sentences.into_iter().chain(hosts::summary(run, *lang)).collect()
}

/// Writes the gates that need attention and the warnings, and counts the lines that are left out.
fn gates_and_warnings(report: &Report<'_>, form: Form, out: &mut dyn io::Write) -> io::Result<()> {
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

    warnings(report, report.warnings.iter().take(limit(form.warnings_max)), out)?;
    hidden += report.warnings.len().saturating_sub(limit(form.warnings_max));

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

/// The answer of a choice. Its gates, warnings and cells are among the details.
fn choice(report: &Report<'_>, answer: &Answer, out: &mut dyn io::Write) -> io::Result<()> {
    answer.sentences.iter().try_for_each(|text| sentence(report, text, out))?;
    writeln!(out, "\n{}", answer.table.parts().join("\n\n"))?;
    answer.notes.iter().try_for_each(|text| sentence(report, text, out))?;

    if report.details {
        gates_and_warnings(report, USUAL, out)?;
        details(report, out)?;
    }
    Ok(())
}

/// The findings of an audit. Its contended load is among the details.
fn audit(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    let width = if report.details { usize::MAX } else { WIDTH };
    write!(out, "{}", audit::text::conclusion(report.run, &report.locks, report.lang, width))?;
    if !report.details {
        warnings(report, audit::warnings(report.run).map(|it| report.lang.show(it)), out)?;
    }

    audit::text::terminal(&report.locks, report.lang, report.details, out)?;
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

fn decision(
    report: &Report<'_>,
    decision: &Decision,
    form: Form,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    const COLUMNS_MAX: usize = 5;
    let lang = report.lang;

    // If most cells ran without faults, show the fault-free rows only with `--details`.
    let healthy = report.run.cells.iter().filter(|cell| cell.head.fault == "none").count();
    let mut decision = decision.clone();
    if !report.details && 2 * healthy > report.run.cells.len() {
        // What remains for a single fault repeats the table of that fault.
        let faulted = report.groups.iter().filter(|group| group.cells[0].head.fault != "none");
        if form.is_compact && faulted.count() == 1 {
            let exclusions = decision.exclusions(report.run, lang);
            return exclusions.iter().try_for_each(|text| sentence(report, text, out));
        }
        decision.rows.retain(|row| row.topic == "settings" || !row.is_fault_free(report.run));
    }
    // Round trips are already in the summary.
    decision.rows.retain(|row| row.metric != ROUND_TRIPS.name(lang));

    writeln!(out, "\n{}", sentences::title(lang))?;
    for (index, strategies) in decision.strategies.chunks(COLUMNS_MAX).enumerate() {
        let head = [""].into_iter().chain(strategies.iter().map(|it| &*it.strategy));
        writeln!(out, "\n{}", wrapped_row(&head.collect_vec(), WIDTH))?;
        for (heading, rows) in decision.sections(lang) {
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
    decision.answer(report.run, lang).iter().try_for_each(|text| sentence(report, text, out))
}

fn paragraph(report: &Report<'_>, text: &str, out: &mut dyn io::Write) -> io::Result<()> {
    wrap(report, &plain(text), out)
}

fn sentence(report: &Report<'_>, text: &str, out: &mut dyn io::Write) -> io::Result<()> {
    wrap(report, &clipped(text, SENTENCE_MAX), out)
}

/// Writes the escaped `text`, wrapped in the summary. With `--details` it stays on one line, for
/// grep.
fn wrap(report: &Report<'_>, text: &str, out: &mut dyn io::Write) -> io::Result<()> {
    if report.details {
        return writeln!(out, "{text}");
    }

    let options = Options::new(WIDTH)
        .subsequent_indent("  ")
        .break_words(false)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation);

    // Keep a command in backticks on one line, so that it can be copied: replace its spaces with
    // U+001F while wrapping. That character cannot otherwise occur, because `plain` escapes it.
    let mut parts = (text.split('`').enumerate())
        .map(|(index, part)| part.replace(' ', if index % 2 == 1 { "\x1f" } else { " " }));
    let closed = text.matches('`').count().is_multiple_of(2);
    let joined = if closed { parts.join("`") } else { text.to_owned() };
    writeln!(out, "{}", textwrap::fill(&joined, options).replace('\x1f', " "))
}

fn note(report: &Report<'_>, note: &Note, out: &mut dyn io::Write) -> io::Result<()> {
    sentence(report, &format!("  {}", note.text), out)?;
    note.command.iter().try_for_each(|command| writeln!(out, "    {}", plain(command)))
}

/// Writes the summary tables, and how to read them.
fn summary(report: &Report<'_>, form: Form, out: &mut dyn io::Write) -> io::Result<()> {
    let lang = report.lang;
    let queueing = report.run.cells.iter().any(|cell| cell.head.load == "closed").then(|| {
        lang.pick(
            "Under closed-loop load, latency is service time, without queueing.",
            "闭环负载下的延迟是服务时间，不含排队。",
        )
    });

    if form.is_compact {
        for lines in compact::sheets(report).iter().flat_map(Sheet::compact_parts) {
            writeln!(out, "\n{lines}")?;
        }
        let shortened = lang.pick(
            "This summary is shortened; --details has every metric, definition and cause.",
            "本摘要有所精简；全部指标、定义和原因见 --details。",
        );
        return writeln!(out, "\n{}", queueing.into_iter().chain([shortened]).join("\n"));
    }

    let tables = tables(report);
    for lines in tables.iter().flat_map(|table| table.sheet().parts()) {
        writeln!(out, "\n{lines}")?;
    }

    let legend = if report.run.cells.iter().all(|cell| cell.head.has_database()) {
        report.lang.pick(
            "Latency covers committed orders. Counts include unmeasured load, such as warm-up.",
            "延迟只统计已提交的订单。计数包含预热等不计入测量的负载。",
        )
    } else if report.run.cells.iter().all(|cell| cell.head.is_application()) {
        report.lang.pick(
            "served/s includes rejections. Latency covers successful requests.\n\
             Counts include unmeasured load, such as warm-up.",
            "处理请求/秒含业务拒绝。延迟只统计成功的请求。计数包含预热等不计入测量的负载。",
        )
    } else {
        report.lang.pick(
            "served/s includes business rejections and cache hits. \
             Latency covers successful requests.\nRound trips are per acquisition. \
             Counts include unmeasured load, such as warm-up.",
            "处理请求/秒含业务拒绝和缓存命中。延迟只统计成功的请求。\n\
             网络往返按每次加锁计。计数包含预热等不计入测量的负载。",
        )
    };
    writeln!(out, "\n{legend}")?;
    queueing.iter().try_for_each(|line| writeln!(out, "{line}"))?;

    // The details end with every definition.
    if !report.details {
        for (name, meaning) in tables.iter().flat_map(|table| &table.legend).unique() {
            paragraph(report, &[*name, *meaning].join(report.lang.colon()), out)?;
        }
    }
    Ok(())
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
