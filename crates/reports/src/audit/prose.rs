//! An audit as text and as Markdown.

use std::io;

use history::timeline::{Step, essentials};
use itertools::Itertools;
use results::audit::{Outcome, layout};
use results::run::RunResult;
use text::audit::Code;
use text::escape::{SENTENCE_MAX, clipped, code, markdown, markdown_clipped, plain};
use text::grid::{WIDTH, hanging, markdown_grid, rule};
use text::lang::{Lang, tr};
use text::order::Ordered;
use textwrap::core::display_width;

use super::conclusion::{gate, heading, sentence};
use super::entry::{Entry, Fact};
use super::{Lock, OUTCOMES, locks, others};

/// The summary shows the timelines of this many causes.
const TIMELINES_MAX: usize = 3;
/// A timeline in the summary has about this many steps, so that one cause fits in 60 lines.
const STEPS: usize = 20;
/// The width of the column of labels, without the gap after it.
const LABEL_WIDTH: usize = 11;

/// The causes of each of `locks`.
pub(crate) fn causes(run: &RunResult, locks: &[Lock], lang: Lang, width: usize) -> String {
    let paragraph = |text: &str| {
        hanging("", &clipped(text, SENTENCE_MAX), width.saturating_sub(2))
            .trim_end()
            .replace('\n', "\n  ")
            + "\n"
    };

    let mut text = String::new();
    for lock in locks {
        text.extend(heading(run, locks, lock, lang).map(|it| format!("\n{}", paragraph(&it))));
        for (number, cause) in (1..).zip(&lock.causes) {
            text.extend([format!("\n{number}. {}\n", cause.title), facts(&cause.facts, width)]);
        }
    }
    text
}

/// The conclusion of `run`, and each finding that fails it with its command; nothing unless it is
/// an audit.
pub fn verdict(run: &RunResult, lang: Lang) -> String {
    let locks = locks(run, lang);
    let entries = locks.iter().flat_map(|lock| &lock.entries);
    let lines = entries.filter(|entry| entry.finding.fails()).flat_map(
        |Entry { finding, label, .. }| {
            let label = label.to_lowercase();
            let detail = finding.detail_in(lang);
            let line = format!(
                "{label} {} ({}){}{detail}",
                finding.property,
                finding.strategy,
                lang.colon()
            );
            [line].into_iter().chain(finding.command.iter().map(|command| format!("  {command}")))
        },
    );

    let line = |text: String| clipped(&text, SENTENCE_MAX) + "\n";
    let only = locks.iter().exactly_one().ok().map(|lock| line(sentence(run, lock, lang)));
    let head = only.unwrap_or_default() + &causes(run, &locks, lang, usize::MAX);
    head.trim_start().to_owned() + &gate(run, lang).into_iter().chain(lines).map(line).join("")
}

/// Writes the overview of each lock, and explains the findings. With `details`, every text stays on
/// one line, for grep.
pub(crate) fn terminal(
    locks: &[Lock],
    lang: Lang,
    details: bool,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    let width = if details { usize::MAX } else { WIDTH };
    for lock in locks.iter().filter(|lock| !lock.entries.is_empty()) {
        writeln!(out, "\n{}", rule(&lock.name, WIDTH))?;

        // The summary of a lock with defects omits the last outcome, "not applicable".
        let results =
            if details || lock.causes.is_empty() { &OUTCOMES[..] } else { &OUTCOMES[..4] };
        for (area, results) in lock.overview(results, lang) {
            write!(out, "{}", hanging(&padded(&plain(area)), &plain(&results), width))?;
        }
    }

    if !details {
        return summary(locks, lang, out);
    }

    let caused = locks.iter().flat_map(|lock| {
        lock.causes.iter().flat_map(|cause| lock.at(&cause.failed).chain(lock.at(&cause.skipped)))
    });
    for entry in caused.chain(others(locks)) {
        write!(out, "\n{}\n{}", rule(&entry.title(), WIDTH), facts(&entry.facts, width))?;
        if !entry.timeline.is_empty() {
            write!(out, "\n{}", layout::text(&entry.timeline, width))?;
        }
    }

    let untested = untested(locks).collect_vec();
    if let Some(first) = untested.first() {
        writeln!(out, "\n{}", rule(first.label, WIDTH))?;
    }
    untested.iter().try_for_each(|entry| writeln!(out, "{}", reason(entry, plain, lang)))
}

/// Writes the evidence for each cause that fails the audit, and what could not be decided. Inherent
/// limits are explained for a lock without defects.
fn summary(locks: &[Lock], lang: Lang, out: &mut dyn io::Write) -> io::Result<()> {
    failing_causes(locks, lang, out)?;

    let has_defects =
        |entry: &Entry| locks.iter().any(|lock| lock.name == entry.lock && !lock.causes.is_empty());
    let (skipped, others): (Vec<_>, Vec<_>) =
        others(locks).partition(|entry| entry.obstacle().is_some());
    for entry in others {
        let result = entry.finding.result;
        if result == Outcome::Inconclusive || result == Outcome::Inherent && !has_defects(entry) {
            write!(out, "\n{}\n{}", rule(&entry.title(), WIDTH), facts(&entry.facts, WIDTH))?;
        }
    }

    for entry in locks.iter().flat_map(|lock| &lock.entries).filter(|entry| entry.has_gap()) {
        write!(out, "\n{}\n{}", rule(&entry.title(), WIDTH), facts(&entry.facts, WIDTH))?;
    }

    skipped_by_reason(&skipped, lang, out)?;

    let mut entries = locks.iter().flat_map(|lock| &lock.entries);
    if entries.any(|entry| !entry.facts.is_empty()) {
        let hint = lang.pick(
            "--details explains every result, and has the whole timelines.",
            "--details 可显示每项结果的说明和完整的时间线。",
        );
        writeln!(out, "\n{hint}")?;
    }
    Ok(())
}

/// Writes the worst entry of each cause that fails the audit, and the timelines of a few of them.
fn failing_causes(locks: &[Lock], lang: Lang, out: &mut dyn io::Write) -> io::Result<()> {
    let by_lock = locks.iter().map(|lock| {
        let failing = lock.causes.iter().filter(|cause| cause.fails);
        failing.map(|cause| lock.worst(cause)).collect_vec()
    });
    let by_lock = by_lock.collect_vec();

    // Choose the first timeline of every lock before the second of any.
    let ranked = by_lock
        .iter()
        .flat_map(|entries| entries.iter().filter(|entry| !entry.timeline.is_empty()).enumerate());
    let chosen = ranked.ordered_by_key(|(rank, _)| *rank).map(|(_, entry)| entry.number);
    let chosen = chosen.take(TIMELINES_MAX).collect_vec();

    for entry in by_lock.iter().flatten() {
        let not_yet_shown = entry.facts.iter().filter(|fact| !fact.is_in_conclusion);
        write!(out, "\n{}\n{}", rule(&entry.title(), WIDTH), facts(not_yet_shown, WIDTH))?;
        if chosen.contains(&entry.number) {
            write!(out, "\n{}", short_timeline(&entry.finding.timeline, lang))?;
        }
    }
    Ok(())
}

/// Lists the `skipped` properties, with one section for each lock and reason.
fn skipped_by_reason(skipped: &[&Entry], lang: Lang, out: &mut dyn io::Write) -> io::Result<()> {
    let by_reason =
        skipped.iter().into_group_map_by(|entry| (&entry.lock, entry.finding.detail_in(lang)));
    for ((lock, reason), entries) in by_reason.into_iter().ordered_by_key(|(key, _)| key.clone()) {
        let title = format!("{} ({lock})", entries[0].label);
        let properties = entries.iter().map(|entry| &entry.finding.property).join(", ");
        let lines = [reason, properties].map(|line| hanging("", &plain(&line), WIDTH));
        write!(out, "\n{}\n{}", rule(&title, WIDTH), lines.concat())?;
    }
    Ok(())
}

/// The steps of `timeline` that explain the most, each on one line.
fn short_timeline(timeline: &[Step], lang: Lang) -> String {
    let mut steps = essentials(timeline, STEPS).into_iter().map(|(step, _)| step).collect_vec();
    if let Some(last) = timeline.last()
        && steps.len() < timeline.len()
    {
        steps.push(Step::event(last.at_us, "", Code::OnlyMainSteps.into()));
    }
    layout::lines(&layout::rows(&steps, lang), WIDTH)
}

/// `facts` in two columns, wrapped at `width`. A command stays on one line, so that it can be
/// copied.
pub(crate) fn facts<'a>(facts: impl IntoIterator<Item = &'a Fact>, width: usize) -> String {
    let lines = facts.into_iter().flat_map(|fact| {
        let labels = [fact.label].into_iter().chain(std::iter::repeat(""));
        let width = if fact.is_command { usize::MAX } else { width };
        labels
            .zip(&fact.texts)
            .map(move |(label, text)| hanging(&padded(label), &plain(text), width))
    });
    lines.collect()
}

/// `facts` as a list, whose items start with `indent`.
fn items(facts: &[Fact], indent: &str, lang: Lang) -> String {
    let item = |fact: &Fact| {
        let escape = if fact.is_command { code } else { markdown };
        let text = fact.texts.iter().map(|text| escape(text)).join(" ");
        format!("{indent}- **{}**{}{text}\n", fact.label, lang.colon())
    };
    facts.iter().map(item).collect()
}

/// Writes the conclusion with its causes, the overview of each lock, and every explanation with its
/// timeline.
pub(crate) fn document(
    run: &RunResult,
    locks: &[Lock],
    lang: Lang,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    for lock in locks {
        if let Some(heading) = heading(run, locks, lock, lang) {
            writeln!(out, "{}\n", markdown_clipped(&heading, SENTENCE_MAX))?;
        }
        for (number, cause) in (1..).zip(&lock.causes) {
            writeln!(out, "{number}. **{}**\n{}", cause.title, items(&cause.facts, "    ", lang))?;
        }
    }

    for lock in locks.iter().filter(|lock| !lock.entries.is_empty()) {
        let rows = lock
            .overview(&OUTCOMES, lang)
            .into_iter()
            .map(|(area, results)| vec![area.to_owned(), results]);
        let head = [lang.pick("area", "类别"), &lock.name];
        writeln!(out, "{}\n", markdown_grid(&head, &rows.collect_vec()))?;
    }

    // The worst entry of a cause heads a section, and its other entries are subsections.
    let caused = locks
        .iter()
        .flat_map(|lock| lock.causes.iter().flat_map(|cause| lock.at(&cause.failed).enumerate()));
    for (rank, entry) in caused.chain(others(locks).map(|entry| (0, entry))) {
        let level = if rank == 0 { "##" } else { "###" };
        write!(out, "{level} {}\n\n{}", markdown(&entry.title()), items(&entry.facts, "", lang))?;
        if !entry.timeline.is_empty() {
            // Each line starts with a time, so none can close the block.
            writeln!(out, "\n```text\n{}```", layout::text(&entry.timeline, usize::MAX))?;
        }
        writeln!(out)?;
    }

    let untested = untested(locks).collect_vec();
    if let Some(first) = untested.first() {
        let reasons =
            untested.iter().map(|it| format!("- {}", reason(it, markdown, lang))).join("\n");
        writeln!(out, "## {}\n\n{reasons}\n", first.label)?;
    }
    Ok(())
}

fn untested(locks: &[Lock]) -> impl Iterator<Item = &Entry> {
    locks.iter().flat_map(|lock| lock.with(Outcome::NotApplicable))
}

/// Why the property of `entry` was not tested.
fn reason(entry: &Entry, escape: fn(&str) -> String, lang: Lang) -> String {
    let property = &entry.finding.property;
    let lock = &entry.lock;
    let name = tr!(lang, "{property} ({lock}):", "{property}（{lock}）：");
    [&name].into_iter().chain(entry.sentences()).map(|it| escape(it)).join(lang.pick(" ", ""))
}

/// `label` as the first column.
fn padded(label: &str) -> String {
    format!("{label}{}", " ".repeat(LABEL_WIDTH.saturating_sub(display_width(label)) + 2))
}
