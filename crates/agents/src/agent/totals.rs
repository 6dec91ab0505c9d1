//! Sums the instances of an agent for its final report.

use generator::instance::Ended;
use history::event::Outcome;

use crate::agent::protocol::Done;

/// Adds the totals of one instance to the agent's final report.
pub(super) fn add(done: &mut Done, ended: Ended) {
    done.histories.push(ended.history);
    for (outcome, count) in Outcome::ALL.into_iter().zip(ended.tally.outcomes) {
        *done.outcomes.entry(name(outcome).to_owned()).or_default() += count;
    }
    for (class, count) in ended.tally.errors {
        *done.errors.entry(class.to_owned()).or_default() += count;
    }
    done.request_errors.merge(&ended.tally.request_errors);
    *done.requests.get_or_insert(0) += ended.tally.requests;
    done.scripts_reloaded += ended.tally.scripts_reloaded;
    done.wake_ups = done.wake_ups.plus(ended.tally.wake_ups);
    done.recording_stopped = done.recording_stopped.take().or(ended.recording_stopped);
    done.stalls.extend(ended.stalls);
    if let Some(scheduled) = ended.scheduled {
        *done.scheduled.get_or_insert(0) += scheduled;
    }
}

const fn name(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::Granted => "granted",
        Outcome::Denied => "denied",
        Outcome::Refused => "refused",
        Outcome::Error => "error",
        Outcome::Unknown => "unknown",
        Outcome::Cancelled => "cancelled",
    }
}
