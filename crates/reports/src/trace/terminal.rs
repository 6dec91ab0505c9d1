//! A trace as text, for a terminal: at most 25 lines for two operations, and a few more for each
//! further one.

use history::event::Nanos;
use history::verdict::Violation;
use results::analysis::tally::named;
use text::escape::plain;
use text::lang::{Lang, tr};
use text::message::text;
use text::order::{Order, Ordered};

use crate::trace::lane::letter;
use crate::trace::{Moment, Sign, Trace};

/// The line limit of a trace with two operations. Each further one adds `LINES_PER_LANE`.
const LINES_MAX: usize = 25;
const LINES_PER_LANE: usize = 4;
/// The most faults shown.
const FAULTS_MAX: usize = 3;

/// Renders the trace as text: the operations, the timeline, and why it is a violation.
pub fn text(trace: &Trace<'_>) -> String {
    let subject = &trace.subject;
    let lang = trace.lang();
    let what = plain(&lang.show(&subject.violation.what));
    let mut lines = vec![trace.title(), trace.place(), what, String::new()];
    lines.extend(participants(trace));

    let replay = subject.replay.map(plain).map(|it| tr!(lang, "replay: {it}", "重放：{it}"));
    let why = &trace.why;
    let closing: Vec<String> =
        [String::new(), tr!(lang, "why: {why}", "原因：{why}")].into_iter().chain(replay).collect();

    // The timeline gets the lines that remain, less a margin for its blank line and its count of
    // omitted events.
    let most = LINES_MAX + LINES_PER_LANE * trace.lanes.len().saturating_sub(2);
    let room = most - lines.len() - closing.len() - 2;
    lines.extend(timeline(trace, room));
    lines.extend(closing);
    lines.join("\n") + "\n"
}

/// A violation in one line, for a list.
pub fn headline(violation: &Violation, lang: Lang) -> String {
    let kind = violation.kind.name();
    let what = plain(&lang.show(&violation.what));
    tr!(lang, "{kind}: {what}", "{kind}：{what}")
}

/// One line for each operation involved.
fn participants(trace: &Trace<'_>) -> Vec<String> {
    let lang = trace.lang();
    let mut lines: Vec<String> = (0..)
        .zip(&trace.lanes)
        .map(|(place, lane)| {
            let who = text!(
                lang,
                "trace-participant",
                what = named(lane.op),
                count_agent = lane.agent,
                count_instance = lane.instance
            );
            let role = trace.role(lane).map(|role| tr!(lang, ", which {role}", "，{role}"));
            format!("{}  {who}{}", letter(place), role.unwrap_or_default())
        })
        .collect();
    if lines.is_empty() {
        lines.push(text!(lang, "trace-no-operation"));
    }
    lines
}

/// A line of the timeline.
struct TimelineRow {
    at: Nanos,
    who: String,
    words: String,
}

/// The timeline in at most `room` lines, plus one that counts the omitted events.
fn timeline(trace: &Trace<'_>, room: usize) -> Vec<String> {
    if trace.moments.is_empty() {
        return Vec::new();
    }
    let lang = trace.lang();

    let mut rows = faults(trace);
    let shown = most_relevant(trace, room - 1 - rows.len());
    let omitted = trace.moments.len() - shown.len();
    let marked = shown.iter().position(|moment| is_violation(trace, moment));
    rows.extend(shown.iter().enumerate().map(|(place, moment)| {
        let mark = match trace.breach {
            Some(breach) if marked == Some(place) => format!("   <-- {}", lang.show(breach.words)),
            _ => String::new(),
        };
        let words = format!("{}{mark}", moment.words);
        TimelineRow { at: moment.at, who: letter(moment.lane), words }
    }));
    rows.order_by_key(|line| line.at);

    let instants: Vec<String> = rows.iter().map(|line| trace.ruler.instant(line.at)).collect();
    let width = instants.iter().map(|instant| instant.chars().count()).max().unwrap_or(0);
    let lines = rows.iter().zip(&instants);
    let lines = lines.map(|(line, at)| format!("  {at:>width$}  {}  {}", line.who, line.words));
    let mut lines: Vec<String> = std::iter::once(String::new()).chain(lines).collect();

    if omitted > 0 {
        lines.push(format!("  {}", text!(lang, "trace-events-omitted", count = omitted)));
    }
    lines
}

/// The lines for the start and end of each fault.
fn faults(trace: &Trace<'_>) -> Vec<TimelineRow> {
    // Prefer the faults that began most recently before the violation.
    let at = trace.breach.map_or(trace.span.1, |breach| breach.from);
    let nearest = trace.faults.iter().ordered_by_key(|it| (it.from > at, it.from.abs_diff(at)));
    let rows = nearest.take(FAULTS_MAX).flat_map(|window| {
        let line = |at, words| TimelineRow { at, who: "!".to_owned(), words };
        let lang = trace.lang();
        let fault = &window.fault;
        let healed = if window.is_instant() { None } else { window.to };
        let over = healed.map(|at| line(at, tr!(lang, "{fault} ends", "{fault} 结束")));
        let target = plain(&lang.show(&window.target));
        let words = tr!(lang, "{fault} affects {target}", "{fault} 命中：{target}");
        std::iter::once(line(window.from, words)).chain(over)
    });
    rows.collect()
}

/// The `most` entries that are most relevant, in time order.
fn most_relevant<'t>(trace: &'t Trace<'_>, most: usize) -> Vec<&'t Moment> {
    let mut places: Vec<usize> = (0..trace.moments.len()).collect();

    // The violation comes first. Of an operation that the evidence does not name, only the
    // acquisition and the expiry rank with the rest.
    places.order_by_key(|&place| {
        let moment = &trace.moments[place];
        let aside = !trace.lanes[moment.lane].named
            && !matches!(moment.sign, Sign::Granted | Sign::LeaseEnd);
        (!is_violation(trace, moment), aside, u8::MAX - moment.weight)
    });

    places.truncate(most);
    places.sort_unstable();
    places.into_iter().map(|place| &trace.moments[place]).collect()
}

fn is_violation(trace: &Trace<'_>, moment: &Moment) -> bool {
    trace.breach.is_some_and(|breach| breach.is(moment.at, moment.lane))
}
