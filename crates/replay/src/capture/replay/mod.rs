//! Makes a recording of the locks in a capture.

mod requests;

use history::arrivals::earlier::Earlier;
use history::arrivals::profile::{Doubt, Misreading, NestedBy};
use history::arrivals::query::{Denied, Query};
use history::arrivals::recording::Recording;
use history::arrivals::service::Family;
use itertools::Itertools as _;
use text::message::text;

use self::requests::Requests;
use crate::bounds::{Bounds, Calendar};
use crate::capture::Capture;
use crate::capture::profile::{CALLS_PER_DOUBT, Kind, sum_up};
use crate::capture::retries::Rule;
use crate::census::Census;
use crate::description::Reading;
use crate::error::{LogError, Result, quoted};
use crate::grain::EXACT;
use crate::source::Source;
use crate::time::stamp::duration;
use crate::window::Extent;
use crate::{description, window};

/// The keys of a `replay` block that apply to a capture.
const KEYS: [&str; 8] = ["file", "key", "families", "denied", "busiest", "hardest", "from", "to"];
/// A capture has epoch times.
const UTC: Calendar = Calendar { order: None, clock: Some(0) };
const LIST_LOCKS: &str = "`lockbench profile` lists the locks of a capture";

/// Reads the capture `source` as `query` says.
pub(crate) fn read(source: &Source, query: &Query) -> Result<Reading> {
    check_keys(source, query)?;
    let capture = Capture::read(source, query.key.as_deref(), query.denied)?;
    let file = source.name.as_str();

    let (families, misreading) = select(&capture, query);
    if let Some(name) =
        query.families.iter().find(|it| families.iter().all(|own| own.1.name != **it))
    {
        let problem = format!("{file} has no family {}", quoted(name));
        return Err(LogError::new("families", problem, LIST_LOCKS));
    }
    let requests = Requests::of(&capture, families, query.denied == Some(Denied::Retries));
    let mut rows = requests.rows();
    if rows.is_empty() {
        return Err(no_locks(file, query));
    }
    let mut notes = Vec::from_iter(misreading.as_ref().map(Misreading::message));
    notes.extend(query.denied.map(|denied| match denied {
        Denied::Retries => text!("replay-denied-retries", file),
        Denied::Requests => text!("replay-denied-requests", file),
        Denied::Served => text!("replay-denied-served", file),
    }));

    let span = capture.coverage.span();
    let [first, last] = [span.start, span.end].map(|it| it.saturating_mul(1_000));
    let mut bounds = Bounds::of(query, UTC, first)?;
    for bound in bounds.from.iter_mut().chain(&mut bounds.to) {
        bound.time = capture.coverage.without_gaps(bound.time / 1_000) * 1_000;
    }
    let extent = Extent { file, query, calendar: UTC, bounds, first, last, has_keys: true };

    let mut census = Census::default();
    for row in &rows {
        census.add(row.key);
    }
    let total = rows.len();

    let (window, harder) = window::select(&extent, &rows, EXACT)?;
    rows.retain(|row| window.contains(&row.time));
    if rows.is_empty() {
        return Err(window::empty(&extent));
    }

    notes.extend(harder.as_ref().map(|it| it.note(file)));
    let visits = requests.visits(rows, window.start);
    let length = duration(window.end - window.start);
    let mut recording = Recording::new(query.clone(), length, visits, notes);
    recording.whole_log = Some(census.whole_log());
    recording.summary.has_harder_window = harder.is_some();
    recording.summary.misreading = misreading.map(Box::new);
    recording.earlier = (window.start <= extent.first).then(Earlier::default);
    recording.has_holds = recording.summary.has_work;

    let description = description::of_capture(&extent, &window, &recording, total);
    Ok(Reading { recording, description })
}

/// The families that `query` selects, each with its index in `capture` and the busiest first, and the
/// weightiest doubt about them.
fn select(capture: &Capture, query: &Query) -> (Vec<(u16, Family)>, Option<Misreading>) {
    let all = capture.requests.chunk_by(|one, next| one.family == next.family);
    let takes_all = query.families.is_empty();
    let named = all.filter(|requests| {
        let name = &capture.families[usize::from(requests[0].family)].pattern;
        takes_all || query.families.contains(name)
    });
    let named = named.map(|requests| (requests[0].family, sum_up(capture, requests)));
    let selected =
        named.filter(|(_, (_, kind))| *kind == Kind::Lock || !takes_all || query.key.is_some());
    let selected = selected.map(|(index, (family, _))| (index, family));
    let selected = selected.sorted_by(|(_, one), (_, other)| {
        let [one, other] = [one, other].map(|it| it.hottest_key_busy.unwrap_or(0.0));
        other.total_cmp(&one)
    });
    let selected = selected.collect_vec();

    let find = |index: u16| selected.iter().find(|it| it.0 == index).map(|it| &it.1);
    let unreplayable = capture.nestings().filter_map(|((outer, inner, by), count)| {
        let inner = find(outer).and(find(inner))?;
        let doubt = match by {
            NestedBy::Trace => Doubt::Nesting,
            NestedBy::Call if CALLS_PER_DOUBT * count > inner.requests => Doubt::AllOrNone,
            NestedBy::Call | NestedBy::Owner => return None,
        };
        Some(Misreading { doubt, check: inner.check.clone() })
    });
    let doubts = unreplayable.chain(selected.iter().filter_map(|(_, it)| it.misreading()));
    let misreading = doubts.max_by_key(|it| (it.check.calls, it.doubt == Doubt::AllOrNone));

    let families = selected.iter().map(|(index, it)| {
        let is_unjoined =
            matches!(capture.retries[usize::from(*index)].0, Rule::Never | Rule::Unknown);
        let tries_once = is_unjoined && it.requests > it.acquisitions;
        let is_optional = tries_once && query.denied == Some(Denied::Served);
        (*index, Family { name: it.key.clone(), tries_once, is_optional, ..Family::default() })
    });
    (families.collect(), misreading)
}

fn check_keys(source: &Source, query: &Query) -> Result<()> {
    let stated = serde_json::to_value(query).unwrap_or_default();
    let mut stated = stated.as_object().into_iter().flat_map(|block| block.keys());
    let Some(key) = stated.find(|key| !KEYS.contains(&key.as_str())) else { return Ok(()) };

    let file = &source.name;
    let problem = format!("`{key}` has no meaning for {file}, which is a capture of `MONITOR`");
    Err(LogError::new("file", problem, "remove it; `key` selects locks by their names"))
}

fn no_locks(file: &str, query: &Query) -> LogError {
    match &query.key {
        Some(key) => {
            let value = quoted(key);
            LogError::new("key", format!("no lock of {file} has a name like {value}"), LIST_LOCKS)
        }
        None => LogError::new(
            "file",
            format!("{file} has no lock of a known kind that was released"),
            LIST_LOCKS,
        ),
    }
}
