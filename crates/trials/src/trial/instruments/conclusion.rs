//! Turns the measurements of a trial into its `Instruments`, and corrects the lock's cost for the
//! controller's own requests.

use std::ops::Range;

use history::instruments::{Instruments, Pings, ServerReadings};
use history::trial::{ServerFacts, TrialFacts};
use servers::backends::redis::statistics::{Commands, Usage};
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use workloads::http::terms::nanos;

use super::Gauges;
use crate::trial::instruments::pings::PingLog;
use crate::trial::instruments::readings::Span;
use crate::trial::instruments::target::Target;

impl Gauges {
    /// Returns what was measured, and corrects the server counters in `facts`. The gauges must have
    /// been stopped.
    pub(in crate::trial) fn conclude(&self, facts: &mut TrialFacts) -> Instruments {
        let servers = self
            .targets
            .iter()
            .map(|target| (target.kind.name().to_owned(), self.conclude_target(target, facts)));
        let servers = servers.collect();

        // The load of an application is never sliced, so it has one span.
        let window = self.readings.spans().first();
        let application_cpu_us = window.and_then(|span| span.application_cpu_us.clone());
        Instruments {
            servers,
            application_cpu_us: application_cpu_us.unwrap_or_default(),
            ceiling_delayed: self.ceiling_delayed,
            database: self.database.map(|kind| kind.name().to_owned()),
        }
    }

    fn conclude_target(&self, target: &Target, facts: &mut TrialFacts) -> ServerReadings {
        // The neighbour probe visits the first server of the lock.
        let is_visited = matches!(target.kind, BackendKind::Redis | BackendKind::RedisQuorum);
        let mut visits = if is_visited { self.neighbour_visits(facts) } else { 0 };

        let mut usages = Vec::new();
        for name in &target.servers {
            let mut unsaved = ServerFacts::default();
            let server = facts.servers.get_mut(name).unwrap_or(&mut unsaved);
            let usage = self.usage_by_clients(name, server, std::mem::take(&mut visits));

            if self.shares_connections && target.counts_reads() {
                let counted = usage.commands.as_ref().zip(server.requests);
                server.requests =
                    counted.and_then(|(commands, reads)| self.origins.requests(commands, reads));
            }
            usages.push(usage);
        }

        let cpu_us: Option<Vec<_>> = usages.iter().map(|usage| usage.cpu_us).collect();
        let row_lock_wait_us = usages.iter().filter_map(|usage| usage.row_lock_wait_us).max();
        let commands: Option<Vec<_>> = usages.into_iter().map(|usage| usage.commands).collect();
        let commands = commands.and_then(|all| all.into_iter().reduce(Commands::plus));

        let logs = target.nodes.iter().filter_map(|node| self.pings.get(&node.name));
        let pings = logs.filter(|log| !log.idle.is_empty());
        ServerReadings {
            pings: pings.map(|log| round_trips(log, Moment(facts.window_end))).collect(),
            busiest_cpu_us: cpu_us.and_then(|all| all.into_iter().max()),
            commands: commands.map(|commands| commands.0),
            external: target.is_external,
            row_lock_wait_us,
            slow_commands: self.slow_commands.get(&target.kind).cloned().unwrap_or_default(),
        }
    }

    /// The usage of the server `name` without the pings, the samples and the neighbour's `visits`,
    /// which are also taken out of its counters in `server`.
    fn usage_by_clients(&self, name: &str, server: &mut ServerFacts, visits: u64) -> Usage {
        let spans = self.readings.spans();
        let parts = spans.iter().map(|span| span.usage.get(name).cloned().unwrap_or_default());
        let mut usage = parts.reduce(Usage::plus).unwrap_or_default();
        usage.cpu_us = usage.cpu_us.or(server.cpu_us);

        if let Some(log) = self.pings.get(name) {
            deduct_requests("PING", log, spans, usage.commands.as_mut(), server);
        }
        if let Some(log) = self.sampling.requests_to(name) {
            deduct_requests("INFO", &log, spans, usage.commands.as_mut(), server);
        }
        // The check of the trial deducts the visits from the total of the commands.
        if let Some(commands) = &mut usage.commands {
            deduct(&mut server.requests, commands.remove("GET", visits));
        }
        usage
    }

    /// The requests of the neighbour probe between the two samples of the counters. It sends them
    /// at a constant rate throughout the window.
    fn neighbour_visits(&self, facts: &TrialFacts) -> u64 {
        let Some((first, last)) = facts.servers_seen else { return 0 };
        let overlap = last.min(facts.window_end).saturating_sub(first.max(facts.window_start));
        let window = facts.window_end.saturating_sub(facts.window_start).max(1);

        let visits = u128::from(self.neighbour_requests) * u128::from(overlap);
        u64::try_from(visits.div_ceil(window.into())).unwrap_or(u64::MAX)
    }
}

/// The times of the pings in `log`. A window that ends by count may end before the last of them.
fn round_trips(log: &PingLog, window_end: Moment) -> Pings {
    let length = |ping: &Range<Moment>| nanos(ping.end.since(ping.start));
    let loaded = log.loaded.iter().filter(|ping| ping.start < window_end);
    Pings {
        idle_ns: log.idle.iter().map(length).collect(),
        loaded_ns: loaded.clone().map(length).collect(),
        sent_at: loaded.map(|ping| ping.start.0).collect(),
    }
}

/// Takes the pings or samples that fell within `spans` out of the counters of their `server`. If it
/// counts its `commands` by name, they are listed there as `command`.
fn deduct_requests(
    command: &str,
    log: &PingLog,
    spans: &[Span],
    commands: Option<&mut Commands>,
    server: &mut ServerFacts,
) {
    let count = |is_within: fn(&Range<Moment>, &Span) -> bool| {
        let pings = log.loaded.iter();
        pings.filter(|ping| spans.iter().any(|span| is_within(ping, span))).count() as u64
    };

    // A ping that overlaps a reading may be on either side of it. The server's own count of pings
    // settles that. Without one, the time of the reply decides.
    let pings = if let Some(commands) = commands {
        let most = count(|ping, span| span.first.start < ping.end && ping.start < span.end);
        commands.remove(command, most)
    } else {
        count(|ping, span| span.first.end < ping.end && ping.end <= span.end)
    };

    deduct(&mut server.commands, pings * log.cost.commands);
    deduct(&mut server.requests, pings * log.cost.commands);
    deduct(&mut server.bytes, pings * log.cost.bytes);
}

fn deduct(counter: &mut Option<u64>, amount: u64) {
    *counter = counter.map(|total| total.saturating_sub(amount));
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use servers::network::ping::PingCost;

    use super::*;

    /// The counters that remain of 100 each, after pings before, during and after the readings.
    fn remaining(commands: Option<&mut Commands>) -> [Option<u64>; 3] {
        let loaded = [1, 11, 30, 50, 99].map(|sent| Moment(sent)..Moment(sent + 2)).into();
        let cost = PingCost { commands: 1, bytes: 10 };
        let span = Span {
            first: Moment(10)..Moment(20),
            end: Moment(90),
            usage: BTreeMap::new(),
            application_cpu_us: None,
        };

        let all = Some(100);
        let mut server =
            ServerFacts { commands: all, requests: all, bytes: all, ..ServerFacts::default() };
        let log = PingLog { idle: Vec::new(), loaded, cost };
        deduct_requests("PING", &log, &[span], commands, &mut server);
        [server.commands, server.requests, server.bytes]
    }

    #[test]
    fn pings_between_the_readings_are_no_cost_of_the_lock() {
        assert_eq!(remaining(None), [98, 98, 80].map(Some));
    }

    #[test]
    fn the_count_of_the_server_decides_on_a_ping_during_a_reading() {
        for (counted, ours) in [(2, 2), (3, 3), (40, 3)] {
            let mut commands = Commands([("PING".to_owned(), counted)].into());
            let left = remaining(Some(&mut commands));
            assert_eq!(left, [100 - ours, 100 - ours, 100 - 10 * ours].map(Some));
            assert_eq!(commands.0.values().sum::<u64>(), counted - ours);
        }
    }
}
