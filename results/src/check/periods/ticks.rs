//! Counts the ticks for which no run of a job took effect.

use history::event::Outcome;
use history::paging::array::Paged;
use history::period::conditions::seconds_since;
use history::period::ticks::TickStaging;
use history::trial::TrialFacts;

use super::request::Request;
use crate::analysis::checker::History;

/// A request or a run for a tick.
#[derive(Clone, Copy)]
struct Attempt {
    job: u32,
    tick: u64,
    /// Whether it took effect, or still might have when the trial ended.
    counts: bool,
}

pub(super) struct Missed {
    pub(super) count: u64,
    /// Whether a job had not run again by the end.
    pub(super) includes_last: bool,
}

/// The ticks that were due and did not run. A tick was due if a node asked for its lock.
pub(super) fn missed(
    staging: &TickStaging,
    requests: &[Request],
    history: &History,
    facts: &TrialFacts,
) -> Missed {
    let jobs = history.aftermath.jobs.iter().flatten();
    let runs = jobs.flat_map(|job| {
        job.runs.iter().map(|run| Attempt {
            job: job.key,
            tick: run.tick,
            counts: run.ended.is_some(),
        })
    });

    let moment = |at| seconds_since(facts.window_start, at);
    let attempts = requests.iter().filter(|it| it.asked_for_lock()).map(|request| Attempt {
        job: request.key,
        tick: staging.tick_of(moment(request.intended), moment(request.taken)),
        counts: request.outcome == Outcome::Cancelled,
    });
    let attempts = attempts.chain(runs).collect::<Paged<_>>().sorted_by_key(|it| (it.job, it.tick));
    let ticks = || attempts.chunk_by(|one, other| (one.job, one.tick) == (other.job, other.tick));
    let run = ticks().filter(|attempts| attempts.iter().any(|it| it.counts)).count() as u64;

    // The nodes of a single job ask at every tick, unless all are busy or dead.
    let due = match attempts.first().zip(attempts.last()) {
        Some((first, last)) if facts.keys == 1 && !facts.open_load => {
            last.tick.saturating_sub(first.tick).saturating_add(1)
        }
        _ => ticks().count() as u64,
    };
    let includes_last = attempts.chunk_by(|one, other| one.job == other.job).any(|job| {
        job.iter().rfind(|it| it.counts).map(|it| it.tick) < job.last().map(|it| it.tick)
    });
    Missed { count: due.saturating_sub(run), includes_last }
}
