//! The controller's side of the relay: passes contender rounds between hosts, and decides which host reached a point first.

use std::cell::RefCell;
use std::convert::Infallible;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::sleep;

use crate::agent::relay::{Inbox, Outbox, Relay};
use crate::fleet::link::HostLink;

/// The pause between two polls of a host.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// What each host last said, and the last turn that it won.
struct Board(Vec<(Outbox, u64)>);

impl Board {
    fn decided(&self) -> u64 {
        self.0.iter().map(|(_, won)| *won).max().unwrap_or(0)
    }

    fn note(&mut self, host: usize, outbox: Outbox) {
        if outbox.reached > self.decided() {
            self.0[host].1 = outbox.reached;
        }
        self.0[host].0 = outbox;
    }

    fn inbox(&self, host: usize, controller: Outbox) -> Inbox {
        let others = || self.0.iter().enumerate().filter(|(other, _)| *other != host);
        let rounds = [0, 1].map(|keys| {
            controller.rounds[keys] + others().map(|(_, (it, _))| it.rounds[keys]).sum::<u64>()
        });
        Inbox { rounds, decided: self.decided(), won: self.0[host].1 }
    }
}

/// Polls `hosts` until it is cancelled. `own` is the relay of the controller's nemesis.
pub(crate) async fn run(hosts: &[&HostLink], own: &Relay) -> Infallible {
    let board = RefCell::new(Board(vec![Default::default(); hosts.len()]));
    let poll = async |(host, link): (usize, &&HostLink)| {
        loop {
            let inbox = board.borrow().inbox(host, own.outbox());
            if let Some(outbox) = link.exchange(inbox).await {
                board.borrow_mut().note(host, outbox);
            }
            if board.borrow().inbox(host, own.outbox()) == inbox {
                sleep(POLL_INTERVAL).await;
            }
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
        let mut board = Board(vec![Default::default(); 2]);
        board.note(1, Outbox { rounds: [0, 1], reached: 1 });
        board.note(0, Outbox { rounds: [0, 0], reached: 1 });
        let controller = Outbox { rounds: [2, 0], reached: 0 };
        assert_eq!(board.inbox(0, controller), Inbox { rounds: [2, 1], decided: 1, won: 0 });
        assert_eq!(board.inbox(1, controller), Inbox { rounds: [2, 0], decided: 1, won: 1 });
    }
}
