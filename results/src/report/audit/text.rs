//! An audit as text and as Markdown.

use std::io;

use itertools::Itertools;
use textwrap::core::display_width;

use super::{Entry, Lock, notable};
use crate::audit::{Outcome, layout};
use crate::text::escape::{code, markdown, plain};
use crate::text::grid::{WIDTH, hanging, markdown_grid, rule};
use crate::text::lang::{Lang, tr};

/// The summary shows the timelines of this many defects.
const TIMELINES_MAX: usize = 3;

/// The defects whose timelines are shown without `--details`. The locks take turns.
fn with_timelines(locks: &[Lock]) -> Vec<&Entry> {
    let ranked = locks.iter().flat_map(|lock| {
        lock.with(Outcome::Defect).filter(|it| !it.timeline.is_empty()).enumerate()
    });
    ranked.sorted_by_key(|(rank, _)| *rank).map(|(_, entry)| entry).take(TIMELINES_MAX).collect()
}

/// Writes the overview of each lock, and explains the findings. With `details`, every text stays on
/// one line, for grep.
pub(in crate::report) fn terminal(
    locks: &[Lock],
    lang: Lang,
    details: bool,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    let width = if details { usize::MAX } else { WIDTH };
    for lock in locks.iter().filter(|it| !it.entries.is_empty()) {
        writeln!(out, "\n{}", rule(&lock.name, WIDTH))?;
        for (area, results) in lock.overview(lang) {
            write!(out, "{}", hanging(&padded(&plain(area)), &plain(&results), width))?;
        }
    }
    let (mut shown, mut hidden) = (0, 0);
    let (blocked, explained): (Vec<_>, Vec<_>) =
        notable(locks).partition(|it| !details && it.is_blocked());
    let chosen = with_timelines(locks);
    for entry in explained {
        if entry.finding.result == Outcome::Pass && !details {
            hidden += 1;
            continue;
        }
        write!(out, "\n{}\n{}", rule(&entry.title(), WIDTH), facts(entry, width))?;
        if entry.timeline.is_empty() {
            continue;
        }
        if details || chosen.iter().any(|it| std::ptr::eq(*it, entry)) {
            shown += 1;
            write!(out, "\n{}", layout::text(&entry.timeline, width))?;
        } else {
            hidden += 1;
        }
    }
    let by_reason = blocked.iter().map(|it| ((&it.lock, it.finding.detail_in(lang)), it));
    for ((lock, reason), entries) in
        by_reason.into_group_map().into_iter().sorted_by_key(|it| it.0.clone())
    {
        let title = format!("{} ({lock})", entries[0].label);
        let properties = entries.iter().map(|it| &it.finding.property).join(", ");
        let lines = [reason, properties].map(|it| hanging("", &plain(&it), width));
        write!(out, "\n{}\n{}", rule(&title, WIDTH), lines.concat())?;
    }
    let untested = untested(locks).collect_vec();
    if details && !untested.is_empty() {
        writeln!(out, "\n{}", rule(untested[0].label, WIDTH))?;
        untested.iter().try_for_each(|it| writeln!(out, "{}", reason(it, plain, lang)))?;
    } else if hidden + untested.len() > 0 {
        let all = hidden + shown;
        let more = [
            (hidden > 0).then(|| tr!(lang, "all timelines ({all})", "全部时间线（{all} 条）")),
            (!untested.is_empty())
                .then(|| lang.pick("why properties are not applicable", "各项不适用的原因").into()),
        ];
        let more = more.into_iter().flatten().join(lang.pick(", and ", "和"));
        writeln!(out, "\n{}", tr!(lang, "--details shows {more}.", "--details 可显示{more}。"))?;
    }
    Ok(())
}

/// The labelled parts of `entry`, wrapped at `width`. A command stays on one line, so that it can
/// be copied.
pub(in crate::report) fn facts(entry: &Entry, width: usize) -> String {
    let lines = entry.facts.iter().flat_map(|fact| {
        let labels = [fact.label].into_iter().chain(std::iter::repeat(""));
        let width = if fact.is_command { usize::MAX } else { width };
        labels
            .zip(&fact.texts)
            .map(move |(label, text)| hanging(&padded(label), &plain(text), width))
    });
    lines.collect()
}

/// Writes the overview of each lock, and every explanation with its timeline.
pub(in crate::report) fn document(
    locks: &[Lock],
    lang: Lang,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    for lock in locks.iter().filter(|it| !it.entries.is_empty()) {
        let rows = lock.overview(lang).map(|(area, results)| vec![area.to_owned(), results]);
        let head = [lang.pick("area", "类别"), &lock.name];
        writeln!(out, "{}\n", markdown_grid(&head, &rows.collect_vec()))?;
    }
    for entry in notable(locks) {
        writeln!(out, "## {}\n", markdown(&entry.title()))?;
        for fact in &entry.facts {
            let escape = if fact.is_command { code } else { markdown };
            let text = fact.texts.iter().map(|it| escape(it)).join(" ");
            writeln!(out, "- **{}**{}{text}", fact.label, lang.pick(": ", "："))?;
        }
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
    let (property, lock) = (&entry.finding.property, &entry.lock);
    let name = tr!(lang, "{property} ({lock}):", "{property}（{lock}）：");
    [&name].into_iter().chain(entry.sentences()).map(|it| escape(it)).join(lang.pick(" ", ""))
}

/// `label` as the first column.
fn padded(label: &str) -> String {
    format!("{label}{}", " ".repeat(11_usize.saturating_sub(display_width(label)) + 2))
}
