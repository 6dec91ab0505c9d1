//! What a server receives during a run, by its own counters.

use std::time::Instant;

use test_servers::{RedisServer, within};

use crate::support::{Ended, Running};

/// Samples of a server's counters. Each has the times before and after the reading, the number of
/// commands so far, and the number of open connections.
#[derive(Debug)]
pub(crate) struct Traffic(Vec<(Instant, Instant, u64, u64)>);

impl Traffic {
    /// Samples `read`, which returns commands and connections, until `running` has ended.
    pub(crate) fn during(
        mut running: Running,
        mut read: impl FnMut() -> (u64, u64),
    ) -> (Ended, Self) {
        let mut samples = Vec::new();
        within(std::time::Duration::from_mins(3), "the run ends", || {
            let ended = running.child.try_wait().unwrap().is_some();
            let before = Instant::now();
            let (commands, connections) = read();
            samples.push((before, Instant::now(), commands, connections));
            ended
        });
        (running.ends(), Self(samples))
    }

    /// A lower bound on the peak number of commands per second, from the samples.
    pub(crate) fn peak_rate(&self) -> u64 {
        let pairs = self.0.iter().enumerate().flat_map(|(at, first)| {
            self.0[at..]
                .iter()
                .map(|last| last.2.saturating_sub(first.2) / ((last.1 - first.0).as_secs() + 1))
        });
        pairs.max().unwrap()
    }

    /// Asserts that the traffic stayed within these limits. The rate may be 25 % higher, because a
    /// server that stalled executes its backlog together with the next commands.
    pub(crate) fn assert_within(&self, rate: u64, connections: u64) {
        let peak = (self.peak_rate(), self.0.iter().map(|it| it.3).max().unwrap());
        assert!(peak.0 <= rate + rate / 4 && peak.1 <= connections, "{peak:?}");
    }
}

/// The number of commands that `server` has executed and of its open connections, excluding `INFO`
/// and this query's own connection.
pub(crate) fn redis_traffic(server: &RedisServer) -> (u64, u64) {
    let info: String = server.ask(&["INFO", "everything"]);
    let numbers = |prefix: &'static str| {
        info.lines()
            .filter(move |line| line.starts_with(prefix))
            .filter(|line| !line.starts_with("cmdstat_info") && !line.contains("setinfo"))
            .filter_map(|line| {
                line.split(',').next()?.rsplit([':', '=']).next()?.parse::<u64>().ok()
            })
    };
    (numbers("cmdstat_").sum(), numbers("connected_clients").sum::<u64>() - 1)
}
