//! The samples of ZooKeeper: `mntr`, or `srvr` on a server that allows nothing else.

use anyhow::{Result, ensure};
use async_trait::async_trait;
use history::instruments::samples::Quantity;
use strategies::strategy::ServerAddress;
use strategies::zookeeper::connection::is_encrypted;

use crate::backends::sampler::{Opening, Sample, Sampler};
use crate::backends::zookeeper::four_letter_words::{Srvr, ask, figure};
use crate::network::ping::PingCost;

struct FourLetterWords {
    server: String,
    allows_mntr: bool,
}

pub(super) fn open(address: &ServerAddress) -> Opening<'_> {
    Box::pin(async move {
        ensure!(!is_encrypted(address), "a TLS port answers no four-letter words");
        let server = address.servers().to_owned();
        Ok(Box::new(FourLetterWords { server, allows_mntr: true }) as _)
    })
}

#[async_trait(?Send)]
impl Sampler for FourLetterWords {
    async fn sample(&mut self) -> Result<Sample> {
        let answer = ask(&self.server, if self.allows_mntr { "mntr" } else { "srvr" }).await?;
        if matches!(Srvr::read(&answer), Ok(Srvr::Withheld)) {
            ensure!(self.allows_mntr, "neither mntr nor srvr is allowed");
            self.allows_mntr = false;
        }

        // The server counts a four-letter word as a packet.
        Ok(Sample {
            is_replicated: true,
            cost: PingCost { commands: 1, bytes: 0 },
            ..read(&answer)
        })
    }
}

/// Reads the reply to either word.
fn read(answer: &str) -> Sample {
    let field = |name: &str| answer.lines().find_map(|line| line.strip_prefix(name)?.parse().ok());
    let connections = figure(answer, "num_alive_connections").or_else(|| field("Connections: "));
    Sample::of([
        (Quantity::Connections, connections),
        (Quantity::Znodes, figure(answer, "znode_count").or_else(|| field("Node count: "))),
        (Quantity::Watches, figure(answer, "watch_count")),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn srvr_has_connections_and_znodes_but_no_watches() {
        let sample = read("Connections: 3\nMode: standalone\nNode count: 5\n");
        assert_eq!(sample.quantities, [(Quantity::Connections, 3), (Quantity::Znodes, 5)]);
    }
}
