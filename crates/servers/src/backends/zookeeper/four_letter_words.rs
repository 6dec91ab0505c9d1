//! Sends ZooKeeper's four-letter-word commands and parses the replies.

use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use strategies::net::stream::{REPLY_MAX, check_reply_size};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// The request timeout.
pub(crate) const PATIENCE: Duration = Duration::from_secs(5);

/// Sends `word` to the server at `address` (`host:port`) and returns the reply unparsed, even if it
/// is empty or says that the command is not allowed. Fails if the connection fails, the reply is
/// too large, or it does not end within [`PATIENCE`].
pub(crate) async fn ask(address: &str, word: &str) -> Result<String> {
    let asking = async {
        let mut stream = TcpStream::connect(address).await?;
        stream.write_all(word.as_bytes()).await?;
        let mut answer = Vec::new();
        check_reply_size(stream.take(REPLY_MAX as u64 + 1).read_to_end(&mut answer).await?)?;
        anyhow::Ok(String::from_utf8_lossy(&answer).into_owned())
    };
    match timeout(PATIENCE, asking).await {
        Ok(answer) => answer,
        Err(_) => bail!("no answer within {} s", PATIENCE.as_secs()),
    }
}

/// Checks that `address` accepts a connection within [`PATIENCE`]. Sends nothing, because a TLS
/// server does not reply to plain-text commands.
pub(crate) async fn reach(address: &str) -> Result<()> {
    match timeout(PATIENCE, TcpStream::connect(address)).await {
        Ok(connected) => connected.map(|_| ()).map_err(Into::into),
        Err(_) => bail!("no answer within {} s", PATIENCE.as_secs()),
    }
}

/// A server that takes longer to report its role is not serving: it is paused or still starting.
const ROLE_TIMEOUT: Duration = Duration::from_millis(500);

/// The role of the server at `address`: `leader`, `follower`, `observer`, `standalone` or
/// `read-only`. `None` if it is not serving or does not allow `srvr`.
pub(crate) async fn role(address: &str) -> Option<String> {
    let answer = timeout(ROLE_TIMEOUT, ask(address, "srvr")).await.ok()?.ok()?;
    match Srvr::read(&answer).ok()? {
        Srvr::Serves { mode, .. } => Some(mode),
        Srvr::Waits | Srvr::Withheld => None,
    }
}

/// The connections of the server at `address`, without the one that asks. `None` if it is not serving or
/// does not allow `srvr`.
pub(crate) async fn connections(address: &str) -> Option<u64> {
    let answer = ask(address, "srvr").await.ok()?;
    let count = answer.lines().find_map(|line| line.strip_prefix("Connections: "))?;
    count.trim().parse::<u64>().ok()?.checked_sub(1)
}

/// The metric `name` in an `mntr` reply.
pub(crate) fn figure(answer: &str, name: &str) -> Option<u64> {
    let value = answer.lines().find_map(|line| {
        let (known, value) = line.strip_prefix("zk_")?.split_once('\t')?;
        (known == name).then_some(value)
    })?;
    value.trim().parse().ok()
}

/// A server's reply to `srvr`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Srvr {
    /// It serves clients.
    Serves {
        /// The version, such as `3.8.0`.
        version: String,
        /// `leader`, `follower` or `standalone`; or `read-only` if the server has lost its quorum
        /// and is configured to keep serving reads.
        mode: String,
    },
    /// It is not serving requests.
    Waits,
    /// The command is not permitted.
    Withheld,
}

impl Srvr {
    /// Parses a `srvr` reply. Fails if it is not from a ZooKeeper server.
    pub(crate) fn read(answer: &str) -> Result<Self> {
        let field = |name: &str| answer.lines().find_map(|line| line.strip_prefix(name));
        let version = field("Zookeeper version: ").and_then(|long| long.split(['-', ',']).next());
        if let (Some(version), Some(mode)) = (version, field("Mode: ")) {
            return Ok(Self::Serves { version: version.to_owned(), mode: mode.to_owned() });
        }
        if answer.contains("is not in the whitelist") {
            return Ok(Self::Withheld);
        }
        if version.is_some() || answer.contains("not currently serving requests") {
            return Ok(Self::Waits);
        }
        let beginning: String = answer.chars().take(60).collect();
        Err(anyhow!("not a ZooKeeper response")).context(beginning)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mntr_and_srvr_replies_are_parsed() {
        let answer = "zk_version\t3.8.0--1, built\nzk_packets_received\t42\n";
        assert_eq!(figure(answer, "packets_received"), Some(42));
        assert_eq!(figure(answer, "packets_sent"), None);
        let srvr = "Zookeeper version: 3.8.0--1, built on 2022\nMode: follower\n";
        let serves = Srvr::Serves { version: "3.8.0".to_owned(), mode: "follower".to_owned() };
        assert_eq!(Srvr::read(srvr).expect("it is one"), serves);
        let waiting = "This ZooKeeper instance is not currently serving requests\n";
        assert_eq!(Srvr::read(waiting).expect("it is one"), Srvr::Waits);
        let withheld = "srvr is not executed because it is not in the whitelist.\n";
        assert_eq!(Srvr::read(withheld).expect("it is one"), Srvr::Withheld);
        assert!(Srvr::read("-ERR unknown command").is_err());
    }
}
