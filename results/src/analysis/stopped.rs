//! Verifies reported pauses, host stalls and kills against the histories: a stopped process records
//! no events.

use history::event::{Event, Nanos};
use history::host::HostFacts;
use history::injection::Injection;
use history::injection::property::Property;
use history::trial::AgentFacts;
use text::message::text;

use crate::stats::intervals::union;

/// How long a process may still record events after it was seen to stop, because its threads stop
/// one at a time.
const SLACK: Nanos = 1_000_000;

/// Whether any of `injections` paused clients.
pub(crate) fn any_pause(injections: &[Injection]) -> bool {
    injections.iter().any(|injection| injection.has(Property::PausesClient))
}

/// Marks a pause as unconfirmed if a supposedly paused worker recorded one of `events` during it.
/// The pause may then have hit a different process, so every worker is treated as possibly paused.
pub(crate) fn verify_pauses(events: &[Event], injections: &mut [Injection]) {
    let times = || events.iter().map(|event| event.at);
    let Some(first) = times().min() else { return };
    let Some(last) = times().max() else { return };

    for injection in injections.iter_mut().filter(|injection| injection.has(Property::PausesClient))
    {
        let Some((begun, ended)) = injection.active_interval() else { continue };
        let begun = begun.saturating_add(SLACK);
        let recorded_in_pause = |event: &Event| {
            begun < event.at && event.at < ended && injection.concerns(event.op.worker())
        };
        if begun < last && first < ended && events.iter().any(recorded_in_pause) {
            injection.unproved = Some(text!("unconfirmed-pause", what = injection.target));
            injection.workers = Some(vec![(0, u32::MAX)]);
        }
    }
}

/// Ends each host stall at the first of `events` inside it, because that event shows that the host
/// was running.
pub(crate) fn trim_stalls(events: &[Event], standstills: &mut [(Nanos, Nanos)]) {
    for (begun, ended) in standstills {
        let inside = begun.saturating_add(SLACK)..*ended;
        let first_event =
            events.iter().map(|event| event.at).filter(|at| inside.contains(at)).min();
        *ended = first_event.unwrap_or(*ended);
    }
}

/// The times in which a host or any client did not run, on the controller's clock, in order and
/// without overlaps. A pause that was injected is left out, because it excuses only its own clients.
pub(crate) fn all_stalls(
    agents: &[AgentFacts],
    host: &HostFacts,
    injections: &[Injection],
) -> Vec<(Nanos, Nanos)> {
    let is_injected = |worker: u32, (from, to): (Nanos, Nanos)| {
        let pauses =
            injections.iter().filter(|it| it.has(Property::PausesClient) && it.concerns(worker));
        pauses
            .filter_map(Injection::active_interval)
            .any(|(begun, ended)| begun < to && from < ended)
    };

    let mut stalls = host.standstills.clone();
    for agent in agents {
        let clock = host.of_agent(agent.agent).map(|index| host.remote[index].clock());
        let convert = |at| clock.as_ref().map_or(at, |clock| clock.convert(at));
        for stall in &agent.stalls {
            let time = (convert(stall.from), convert(stall.to));
            if !is_injected(stall.worker, time) {
                stalls.push(time);
            }
        }
    }
    stalls.sort_unstable();
    union(stalls.into_iter()).collect()
}

/// Whether the process of `workers` recorded its `last` event after it was seen to be dead.
///
/// The last fault that affected the process is taken to be the kill. Returns `false` if the effect
/// of any fault on the process is unconfirmed.
pub(crate) fn recorded_after_death(injections: &[Injection], workers: &[u32], last: Nanos) -> bool {
    let affects_process = |injection: &&Injection| {
        injection.workers.is_some() && workers.iter().any(|worker| injection.concerns(*worker))
    };
    let times: Option<Vec<Nanos>> =
        injections.iter().filter(affects_process).map(Injection::effective_at).collect();
    let died = times.and_then(|times| times.into_iter().max());
    died.is_some_and(|died| last > died.saturating_add(SLACK))
}

#[cfg(test)]
mod tests {
    use history::event::{EventKind, OpId, StepOutcome};
    use history::host::ClientStall;
    use history::injection::sample::pause;

    use super::*;

    const MS: Nanos = 1_000_000;

    fn event(worker: u32, at: Nanos) -> Event {
        let op = OpId::new(worker, 0);
        let kind = EventKind::Start;
        let outcome = StepOutcome::Ok;
        Event { at, op, key: 0, kind, outcome, flags: 0, arg: 0, seq: 0 }
    }

    /// Pauses workers 0 and 1 from 100 to 200 ms.
    fn paused() -> Injection {
        Injection { ended: Some(200 * MS), ..pause(100 * MS, Some(vec![(0, 1)])) }
    }

    #[test]
    fn event_during_a_pause_makes_it_unconfirmed() {
        let confirmed = |events: &[Event]| {
            let mut injections = [paused()];
            verify_pauses(events, &mut injections);
            assert_eq!(injections[0].unproved.is_some(), injections[0].concerns(7));
            injections[0].unproved.is_none()
        };
        assert!(confirmed(&[event(0, 99 * MS), event(1, 201 * MS)]), "before and after");
        assert!(confirmed(&[event(0, 99 * MS), event(2, 150 * MS)]), "somebody else");
        assert!(confirmed(&[event(1, 100 * MS + 900)]), "its last thread was about to stop");
        assert!(!confirmed(&[event(2, 90 * MS), event(1, 150 * MS), event(1, 300 * MS)]));
    }

    #[test]
    fn a_client_stall_counts_unless_it_is_an_injected_pause() {
        let stall = |worker, from, to| ClientStall { worker, from: from * MS, to: to * MS };
        let stalls = vec![stall(0, 120, 205), stall(2, 150, 260), stall(0, 250, 300)];
        let agents = [AgentFacts { stalls, ..AgentFacts::default() }];
        let host = HostFacts { standstills: vec![(10 * MS, 20 * MS)], ..HostFacts::default() };
        let all = all_stalls(&agents, &host, &[paused()]);
        assert_eq!(all, [(10 * MS, 20 * MS), (150 * MS, 300 * MS)]);
    }

    #[test]
    fn event_ends_a_host_stall() {
        let mut standstills = [(100 * MS, 200 * MS), (300 * MS, 400 * MS)];
        trim_stalls(
            &[event(0, 100 * MS + 900), event(2, 350 * MS), event(1, 320 * MS)],
            &mut standstills,
        );
        assert_eq!(standstills, [(100 * MS, 200 * MS), (300 * MS, 320 * MS)]);
    }

    #[test]
    fn events_after_a_confirmed_kill_are_detected() {
        let killed =
            Injection { fault: "kill-client".into(), ..pause(300 * MS, Some(vec![(0, 1)])) };
        let injections = [paused(), killed];
        assert!(!recorded_after_death(&injections, &[1], 299 * MS));
        assert!(recorded_after_death(&injections, &[1], 400 * MS));
        assert!(!recorded_after_death(&injections, &[2], 400 * MS), "nothing is known of that one");
        let doubtful = Injection { proof: None, ..paused() };
        assert!(!recorded_after_death(&[doubtful, injections[0].clone()], &[1], 400 * MS));
    }
}
