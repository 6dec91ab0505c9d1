//! The commands and replies around a violation, from the file that `run --trace-wire` saves.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, BufRead as _, BufReader, ErrorKind, Read as _};
use std::path::Path;

use history::fs::regular_file;
use history::http::record::HttpRecord;
use history::http::request::HttpRequest;
use history::timeline::wire::{Record, WIRE_FILE, WIRE_MAX};
use history::timeline::{Kind, Step};
use itertools::Itertools;
use results::audit::layout;
use results::audit::layout::Row;
use text::escape::plain;
use text::lang::Lang;
use text::message::text;
use text::order::Ordered;

use crate::trace::lane::letter;
use crate::trace::{Sign, Trace};

/// Up to this many requests are all shown.
const UNFILTERED_MAX: usize = 20;
/// The most requests that are shown.
const SHOWN_MAX: usize = 60;

/// The prefixes of what a server sends without a request: the messages of Redis and the
/// notifications of ZooKeeper.
const UNSOLICITED: [&str; 4] = ["[MESSAGE,", "[PMESSAGE,", "[SMESSAGE,", "(NODE"];

/// A command with its reply if one arrived, or a message that a server published.
struct Exchange {
    first: Step,
    reply: Option<Step>,
}

/// The traffic around a violation, ready to be shown.
pub struct Wire {
    pub(crate) rows: Vec<Row>,
    /// What is missing from the rows, and why.
    pub(crate) notes: Vec<String>,
    lang: Lang,
}

impl Wire {
    /// Reads the requests that mention a key of `trace` while its operations ran. `name` gives the
    /// end of a key's name. Returns `None` if the trial in `directory` was not recorded.
    pub fn read(
        trace: &Trace<'_>,
        directory: &Path,
        name: fn(u32) -> String,
    ) -> io::Result<Option<Self>> {
        let path = directory.join(WIRE_FILE);
        let file = match regular_file::open(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            file => file?,
        };

        let names = key_names(trace, directory, name);
        let marks = event_times_us(trace);
        let window = marks[0]..=marks[marks.len() - 1];
        let wanted = |step: &Step| {
            window.contains(&step.at_us) && names.iter().any(|name| mentions(&step.text, name))
        };

        let lines = BufReader::new(file.take(2 * WIRE_MAX)).split(b'\n');
        // The last line is incomplete if the run was killed.
        let (found, full_at_us) = lines.process_results(|lines| {
            exchanges(lines.filter_map(|line| serde_json::from_slice(&line).ok()), wanted)
        })?;
        let shown = worth_showing(&found, &marks);

        let lang = trace.lang();
        let truncated = full_at_us.filter(|at| at <= window.end()).map(|at| {
            let limit = WIRE_MAX >> 20;
            let at = trace.ruler.instant(at.saturating_mul(1_000));
            text!(lang, "wire-full", count = limit, at)
        });
        let empty = (found.is_empty() && truncated.is_none()).then(|| text!(lang, "wire-empty"));
        let omitted = (shown.len() < found.len()).then(|| {
            let path = plain(&path.to_string_lossy());
            text!(lang, "wire-omitted", count_shown = shown.len(), count = found.len(), path)
        });
        let notes = [truncated, empty, omitted].into_iter().flatten().collect();
        Ok(Some(Self { rows: rows(trace, &shown), notes, lang }))
    }

    /// The timeline and its notes, for a terminal.
    pub fn text(&self) -> String {
        let notes = self.notes.iter().map(|note| format!("  {note}\n")).join("");
        let title = self.lang.pick("on the wire:", "网络上的命令与响应：");
        format!("{title}\n{}{notes}", layout::text(&self.rows, usize::MAX))
    }
}

/// The names by which commands refer to the keys in the evidence of `trace`.
fn key_names(trace: &Trace<'_>, directory: &Path, name: fn(u32) -> String) -> Vec<String> {
    let evidence = &trace.subject.violation.evidence;
    match HttpRecord::of_trial(directory) {
        Some(record) => evidence
            .iter()
            .map(|event| record.subject(&HttpRequest::of_event(event)))
            .unique()
            .collect_vec(),
        None => evidence.iter().map(|event| event.key).unique().map(name).collect_vec(),
    }
}

/// The times of the events of `trace` and of both ends of its span, sorted and without duplicates.
fn event_times_us(trace: &Trace<'_>) -> Vec<u64> {
    let events = trace.lanes.iter().flat_map(|lane| &lane.events).map(|event| event.at);
    let (start, end) = trace.span;
    events.chain([start, end]).map(|at| at / 1_000).ordered().dedup().collect()
}

/// Whether `text` has `name`, and not just a name with a longer number.
fn mentions(text: &str, name: &str) -> bool {
    text.split(name).skip(1).any(|rest| !rest.starts_with(|it: char| it.is_ascii_digit()))
}

/// The state of one recorded connection while its replies are matched with its commands.
#[derive(Default)]
struct Connection {
    /// For each unanswered command, the index of its exchange, or `None` if it was not kept.
    unanswered: VecDeque<Option<usize>>,
    /// Whether the last command was kept.
    kept_last: bool,
}

/// The exchanges of `records` that start with a `wanted` step, and when the file became full.
fn exchanges(
    records: impl Iterator<Item = Record>,
    wanted: impl Fn(&Step) -> bool,
) -> (Vec<Exchange>, Option<u64>) {
    let mut found = Vec::<Exchange>::new();
    let mut connections = BTreeMap::<u64, Connection>::new();
    for record in records {
        let (number, step) = match record {
            Record::Step(number, step) => (number, step),
            Record::Full(at_us) => return (found, Some(at_us)),
        };
        let connection = connections.entry(number).or_default();

        let word = step.text.split(' ').next().unwrap_or_default().to_ascii_uppercase();
        if step.kind == Kind::Request {
            // `EXEC` and `WAIT` name no key, but report on the commands before them.
            let keep = wanted(&step) || connection.kept_last && matches!(&*word, "EXEC" | "WAIT");
            connection.kept_last = keep;
            if keep {
                connection.unanswered.push_back(Some(found.len()));
                found.push(Exchange { first: step, reply: None });
            } else {
                connection.unanswered.push_back(None);
            }
        } else if UNSOLICITED.iter().any(|prefix| word.starts_with(prefix)) {
            if wanted(&step) {
                found.push(Exchange { first: step, reply: None });
            }
        } else if let Some(place) = connection.unanswered.pop_front().flatten() {
            found[place].reply = Some(step);
        }
    }
    (found, None)
}

impl Exchange {
    /// The key by which similar exchanges are grouped: the server, the command or script, and the
    /// reply unless that is a value such as an owner or a time.
    fn shape(&self) -> (&str, Vec<&str>, Option<&str>) {
        let text = &self.first.text;
        let script = text.get(..4).is_some_and(|it| it.eq_ignore_ascii_case("EVAL"));
        let words = text.split(' ').take(if script { 2 } else { 1 }).collect();
        let is_value = |text: &str| text.len() > 2 && text.contains(|it: char| it.is_ascii_digit());
        let reply = self.reply.as_ref().map(|it| if is_value(&it.text) { "" } else { &*it.text });
        (&self.first.server, words, reply)
    }
}

/// The exchanges worth showing: between two `marks`, which are the times of the violation's events,
/// the first and the last of each shape. That leaves out polling and the cycles of other clients.
fn worth_showing<'e>(found: &'e [Exchange], marks: &[u64]) -> Vec<&'e Exchange> {
    if found.len() <= UNFILTERED_MAX {
        return found.iter().collect();
    }

    let at = |place: usize| found[place].first.at_us;
    let similar = (0..found.len()).into_grouping_map_by(|it| {
        (marks.partition_point(|mark| *mark <= at(*it)), found[*it].shape())
    });
    let ends = similar.minmax().into_values().filter_map(itertools::MinMaxResult::into_option);
    let places: BTreeSet<usize> = ends.flat_map(<[usize; 2]>::from).collect();

    let distance = |place: &usize| marks.iter().map(|mark| mark.abs_diff(at(*place))).min();
    let nearest = places.into_iter().ordered_by_key(distance).take(SHOWN_MAX);
    nearest.ordered().map(|place| &found[place]).collect()
}

/// Merges `exchanges` with the violation, the acquisitions and the expiries of `trace`, with times
/// relative to its origin. A reply follows its command directly, even if other commands were sent
/// between them.
fn rows(trace: &Trace<'_>, exchanges: &[&Exchange]) -> Vec<Row> {
    let moments = trace.moments.iter().filter(|it| {
        let violates = trace.breach.is_some_and(|breach| breach.is(it.at, it.lane));
        !exchanges.is_empty() && (violates || matches!(it.sign, Sign::Granted | Sign::LeaseEnd))
    });
    let moments = moments.map(|it| {
        let agent = trace.lanes[it.lane].agent;
        let words = format!("{} {}", letter(it.lane), it.words);
        vec![Step::new(it.at / 1_000, Kind::Event, &agent_name(agent), words)]
    });

    let traffic =
        exchanges.iter().map(|it| [&it.first].into_iter().chain(&it.reply).cloned().collect_vec());
    let steps = traffic.chain(moments).ordered_by_key(|it| it[0].at_us).flatten().collect_vec();
    let timed = |(row, step): (Row, &Step)| Row {
        time: trace.ruler.instant(step.at_us.saturating_mul(1_000)),
        ..row
    };
    layout::rows(&steps, trace.lang()).into_iter().zip(&steps).map(timed).collect()
}

/// The name under which the steps of `agent` are shown.
pub fn agent_name(agent: u32) -> String {
    format!("agent {agent}")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses lines such as `1 > GET k` and `1 < OK`, whose times are their positions.
    fn records(lines: &[&str]) -> Vec<Record> {
        let record = |(at, line): (u64, &&str)| {
            let kind = if &line[2..3] == ">" { Kind::Request } else { Kind::Reply };
            Record::Step(line[..1].parse().unwrap(), Step::new(at, kind, "", line[4..].to_owned()))
        };
        (0..).zip(lines).map(record).collect()
    }

    fn text(exchange: &Exchange) -> String {
        [&exchange.first].into_iter().chain(&exchange.reply).map(|it| &it.text).join(" = ")
    }

    #[test]
    fn replies_go_to_the_commands_of_their_connection_until_the_file_is_full() {
        let mut records = records(&[
            "1 > GET k:10",
            "1 > GET k:1",
            "2 > DEL {k:1}",
            "2 > WAIT 1 5",
            "1 < ten",
            "1 < [message, k:1, free]",
            "2 < 1",
            "2 < 0",
            "1 < one",
            "1 > SET k:1 lost",
        ]);
        records.push(Record::Full(99));
        let (found, full) = exchanges(records.into_iter(), |it| mentions(&it.text, "k:1"));
        let expected = [
            "GET k:1 = one",
            "DEL {k:1} = 1",
            "WAIT 1 5 = 0",
            "[message, k:1, free]",
            "SET k:1 lost",
        ];
        assert_eq!(
            (found.iter().map(text).collect_vec(), full),
            (expected.map(String::from).into(), Some(99))
        );
    }

    #[test]
    fn polling_does_not_hide_a_single_command() {
        let polls = ["1 > SET k", "1 < (nil)"].repeat(500);
        let lines = [&polls[..], &["2 > DEL k", "2 < 1"], &polls].concat();
        let (found, _) = exchanges(records(&lines).into_iter(), |_| true);
        let shown = worth_showing(&found, &[0, 9_999]).into_iter().map(text).collect_vec();
        assert_eq!(shown, ["SET k = (nil)", "DEL k = 1", "SET k = (nil)"]);
        assert_eq!(worth_showing(&found, &(0..2_000).collect_vec()).len(), SHOWN_MAX);
    }
}
