//! Coordinates faults, counts and `stop-on` between load hosts, by polling each during a trial.
//!
//! The controller forwards requests for *rounds*, in which an extra client in each agent tries to
//! acquire the locks in use. It also decides which host's client was first to reach an injection
//! point, the named step of an operation that triggers a fault.

use std::cell::RefCell;
use std::convert::Infallible;
use std::time::Duration;

use agents::agent::relay::{Inbox, Outbox, Relay, Standing};
use futures_util::future::join_all;
use history::instruments::responses::Responses;
use tokio::time::sleep;

use crate::fleet::link::HostLink;

/// The pause between two polls of a host.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The pause between two requests for the responses of a host.
const RESPONSES_INTERVAL: Duration = Duration::from_millis(200);

/// What the controller knows about one host.
#[derive(Clone, Default)]
struct HostState {
    /// The latest outbox that the host has sent.
    outbox: Outbox,
    /// The number of the last injection in which the host reached the injection point first.
    won: u64,
}

struct HostStates(Vec<HostState>);

impl HostStates {
    /// The number of the last injection that has a winner.
    fn decided(&self) -> u64 {
        self.0.iter().map(|state| state.won).max().unwrap_or(0)
    }

    /// Stores the `outbox` of `host`. The first host to report an injection point wins it.
    fn note(&mut self, host: usize, outbox: Outbox) {
        if outbox.reached > self.decided() {
            self.0[host].won = outbox.reached;
        }
        self.0[host].outbox = outbox;
    }

    /// What to tell `host` about the controller and the other hosts.
    fn inbox(&self, host: usize, controller: Outbox) -> Inbox {
        let others = || {
            let others = self.0.iter().enumerate().filter(|(other, _)| *other != host);
            others.map(|(_, state)| &state.outbox)
        };
        let rounds = [0, 1].map(|keys| {
            controller.rounds[keys] + others().map(|outbox| outbox.rounds[keys]).sum::<u64>()
        });

        let combined =
            others().map(|outbox| outbox.standing).fold(controller.standing, Standing::and);
        // Only the controller needs the count, and each change of an inbox causes another poll.
        let standing = Standing { served: 0, ..combined };
        Inbox { rounds, decided: self.decided(), won: self.0[host].won, standing }
    }

    fn controller_inbox(&self) -> Inbox {
        let standing = self.0.iter().map(|state| state.outbox.standing).reduce(Standing::and);
        Inbox { standing: standing.unwrap_or_default(), ..Inbox::default() }
    }
}

/// Polls `hosts` until the future is dropped. `own` carries the requests of the controller's own
/// fault injectors.
pub(crate) async fn run(hosts: &[&HostLink], own: &Relay) -> Infallible {
    let states = RefCell::new(HostStates(vec![HostState::default(); hosts.len()]));
    let poll = async |(host, link): (usize, &&HostLink)| {
        loop {
            let inbox = states.borrow().inbox(host, own.outbox());
            if let Some(outbox) = link.exchange(inbox).await {
                states.borrow_mut().note(host, outbox);
                own.exchange(states.borrow().controller_inbox());
            }

            // Poll again at once if there is news for this host.
            if states.borrow().inbox(host, own.outbox()) == inbox {
                sleep(POLL_INTERVAL).await;
            }
        }
    };
    join_all(hosts.iter().enumerate().map(poll)).await;
    std::future::pending().await
}

/// Collects the responses of `hosts` in `own`, and tells them once `own` has stopped the load. Runs
/// until the future is dropped.
pub(crate) async fn follow_responses(hosts: &[&HostLink], own: &Relay) -> Infallible {
    let latest = RefCell::new(vec![Responses::default(); hosts.len()]);
    let poll = async |(host, link): (usize, &&HostLink)| {
        loop {
            if let Some(responses) = link.responses(own.is_load_stopped()).await {
                latest.borrow_mut()[host] = responses;
                own.set_responses(Responses::sum(latest.borrow().iter()));
            }
            sleep(RESPONSES_INTERVAL).await;
        }
    };
    join_all(hosts.iter().enumerate().map(poll)).await;
    std::future::pending().await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_claim_wins_and_rounds_go_to_all_others() {
        let mut states = HostStates(vec![HostState::default(); 2]);
        let standing = Standing::default();
        states.note(1, Outbox { rounds: [0, 1], reached: 1, standing });
        states.note(0, Outbox { rounds: [0, 0], reached: 1, standing });
        let controller = Outbox { rounds: [2, 0], reached: 0, standing };
        assert_eq!(
            states.inbox(0, controller),
            Inbox { rounds: [2, 1], decided: 1, won: 0, standing }
        );
        assert_eq!(
            states.inbox(1, controller),
            Inbox { rounds: [2, 0], decided: 1, won: 1, standing }
        );
    }
}
