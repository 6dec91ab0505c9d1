//! Counts the requests that a managed Redis gets over shared connections.
//!
//! Redis has no counter for that. Its reads from sockets are too few, because one read can hold the
//! requests of several workers. Its commands are too many, because they include those in scripts.
//! So `MONITOR` shows, before the measured window, which commands the clients send and which their
//! scripts run. The counters of the former then add up to the requests.

use std::time::Duration;

use anyhow::{Result, ensure};
use proxy::address::host_and_port;
use strategies::clock::Moment;
use strategies::strategy::ServerAddress;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::Commands;

/// The longest wait for a server to start or to end its listing.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Commands that only clients send, and that may be too rare to be seen before the window.
const ALWAYS_SENT: [&str; 12] = [
    "EVAL",
    "EVALSHA",
    "FCALL",
    "PING",
    "PSUBSCRIBE",
    "PUNSUBSCRIBE",
    "SCRIPT",
    "SSUBSCRIBE",
    "SUBSCRIBE",
    "SUNSUBSCRIBE",
    "UNSUBSCRIBE",
    "WAIT",
];

/// A count is given only if it is off by at most one in this many requests.
const REQUESTS_PER_DOUBT: u64 = 100;

/// The reads that may have no counted request, such as those of closing connections.
const STRAY_READS: u64 = 4;

/// A command of both origins is split as in the survey, if it was seen this often from each.
const SEEN_MIN: u64 = 20;

/// Two counts are equal if they differ by at most one in this many. The survey cuts off the
/// operations that are in progress.
const PAIRS_PER_ODD: u64 = 10;

/// The commands that were seen, by where they came from.
#[derive(Debug, Default)]
pub struct Origins {
    sent: Commands,
    scripted: Commands,
}

impl Origins {
    /// Notes a line of `MONITOR`, such as `+1.5 [0 lua] "get" "key"`.
    fn note(&mut self, line: &str) {
        let Some((source, words)) = line.split_once("] \"") else { return };
        let Some((name, _)) = words.split_once('"') else { return };

        let is_client = source.contains("127.0.0.1:");
        let names = if is_client { &mut self.sent } else { &mut self.scripted };
        *names.0.entry(name.to_ascii_uppercase()).or_default() += 1;
    }

    /// How many of the `calls` of the command `name` clients have sent, if scripts run it too and both
    /// were seen often enough. Equal counts mean that each operation does both, as Redisson's release
    /// does with `DEL`.
    fn sent_among(&self, name: &str, calls: u64) -> Option<u64> {
        let sent = *self.sent.0.get(name)?;
        let scripted = *self.scripted.0.get(name)?;
        let are_equal = sent.abs_diff(scripted) <= sent / PAIRS_PER_ODD;
        let share = if are_equal { calls / 2 } else { calls * sent / (sent + scripted) };
        (sent.min(scripted) >= SEEN_MIN).then_some(share)
    }

    /// The number of requests among `commands`, which arrived in `reads` reads from sockets. `None`
    /// if it is in doubt.
    pub fn requests(&self, commands: &Commands, reads: u64) -> Option<u64> {
        let mut requests = 0;
        let mut estimated = 0;
        let mut doubtful = 0;
        for (name, calls) in &commands.0 {
            let name = name.split_once('|').map_or(name.as_str(), |(command, _)| command);
            let is_sent = self.sent.0.contains_key(name) || ALWAYS_SENT.contains(&name);
            if let Some(sent) = self.sent_among(name, *calls) {
                estimated += sent;
            } else if name == "EXEC" || is_sent == self.scripted.0.contains_key(name) {
                // A client may send a transaction as one request, or command by command.
                doubtful += calls;
            } else if is_sent {
                requests += calls;
            }
        }

        // More reads than requests show that clients also sent what was only seen in scripts, unless
        // an estimate was a little low.
        let reads = reads.saturating_sub(STRAY_READS);
        requests +=
            reads.saturating_sub(requests).clamp(estimated, estimated + estimated / PAIRS_PER_ODD);
        let missed = reads.saturating_sub(requests);
        (doubtful.max(missed) <= requests / REQUESTS_PER_DOUBT).then_some(requests)
    }
}

/// Running `MONITOR` commands. They end when it is dropped.
#[derive(Debug)]
pub struct Survey {
    end: watch::Sender<Moment>,
    listings: JoinSet<Origins>,
}

impl Survey {
    /// Starts to list the commands of the managed `servers`. One that refuses is left out.
    pub async fn start(servers: &[ServerAddress]) -> Self {
        let end = watch::Sender::new(Moment::NEVER);
        let mut listings = JoinSet::new();
        for server in servers {
            if let Ok(Ok(listing)) = timeout(TIMEOUT, Listing::open(server)).await {
                listings.spawn(listing.follow(end.subscribe()));
            }
        }
        Self { end, listings }
    }

    /// Makes the survey end at `moment`.
    pub fn end_at(&self, moment: Moment) {
        self.end.send_replace(moment);
    }

    /// Ends the survey, and returns what it saw on all servers.
    pub async fn finish(mut self) -> Origins {
        self.end_at(Moment::now());

        let mut all = Origins::default();
        while let Some(seen) = self.listings.join_next().await {
            let seen = seen.unwrap_or_default();
            all.sent = all.sent.plus(seen.sent);
            all.scripted = all.scripted.plus(seen.scripted);
        }
        all
    }
}

/// A connection on which a server lists its commands.
struct Listing {
    lines: Lines<BufReader<OwnedReadHalf>>,
    writer: OwnedWriteHalf,
}

impl Listing {
    async fn open(server: &ServerAddress) -> Result<Self> {
        let (reader, mut writer) = TcpStream::connect(host_and_port(server)?).await?.into_split();
        writer.write_all(b"MONITOR\r\n").await?;

        let mut lines = BufReader::new(reader).lines();
        ensure!(lines.next_line().await?.as_deref() == Some("+OK"), "MONITOR was refused");
        Ok(Self { lines, writer })
    }

    /// Notes the commands that the server executes until the moment that `end` announces.
    async fn follow(self, mut end: watch::Receiver<Moment>) -> Origins {
        let Self { mut lines, mut writer } = self;
        let mut origins = Origins::default();

        let reading = async {
            while let Ok(Some(line)) = lines.next_line().await {
                origins.note(&line);
            }
        };
        let closing = async {
            loop {
                let left = end.borrow_and_update().since(Moment::now());
                if !matches!(timeout(left, end.changed()).await, Ok(Ok(()))) {
                    break;
                }
            }
            // The server closes its side in turn, which ends the reading after the last line.
            let _ = writer.shutdown().await;
            sleep(TIMEOUT).await;
        };
        tokio::select! {
            () = reading => {}
            () = closing => {}
        }
        origins
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn commands(calls: &[(&str, u64)]) -> Commands {
        Commands(calls.iter().map(|(name, calls)| ((*name).to_owned(), *calls)).collect())
    }

    #[tokio::test]
    async fn requests_are_the_commands_that_clients_send_unless_that_is_in_doubt() {
        let server = test_servers::RedisServer::start(&[]);
        let survey = Survey::start(&[ServerAddress::new(server.url())]).await;
        server.ask::<()>(&["SET", "key", "1"]);
        server.ask::<()>(&["EXISTS", "key"]);
        server.ask::<()>(&["EVAL", "redis.call('exists', 'key') redis.call('del', 'key')", "0"]);
        let origins = survey.finish().await;

        let requests = |more: (&str, u64), reads| {
            let calls = [("SET", 500), ("EVALSHA", 500), ("DEL", 500), more];
            origins.requests(&commands(&calls), reads)
        };
        assert_eq!(requests(("SCRIPT|LOAD", 1), 480), Some(1001));
        assert_eq!(requests(("PEXPIRE", 3), 480), Some(1000), "a rare command of unknown origin");
        assert_eq!(requests(("PTTL", 100), 480), None, "a common command of unknown origin");
        assert_eq!(requests(("EXISTS", 100), 480), None, "a command of both origins");
        assert_eq!(requests(("PING", 1), 1100), None, "more reads than requests");
    }

    #[test]
    fn a_command_of_both_origins_is_split_as_in_the_survey() {
        let requests = |sent, scripted| {
            let sent = commands(&[("DEL", sent)]);
            let origins = Origins { sent, scripted: commands(&[("DEL", scripted)]) };
            origins.requests(&commands(&[("EVALSHA", 1000), ("DEL", 1000)]), 900)
        };
        assert_eq!(
            [requests(98, 100), requests(60, 100), requests(3, 3)],
            [Some(1500), Some(1375), None]
        );
    }
}
