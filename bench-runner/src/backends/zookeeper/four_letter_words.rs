//! What a ZooKeeper server says when it is asked with one of its words of four letters.

use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use strategies::net::stream::{REPLY_MAX, check_reply_size};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// The longest time to wait for an answer.
pub const PATIENCE: Duration = Duration::from_secs(5);

/// The answer of the server at `address` (`host:port`) to `word`.
///
/// # Errors
///
/// When it cannot be reached, does not answer within [`PATIENCE`], or does not know such words.
pub async fn ask(address: &str, word: &str) -> Result<String> {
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

/// Connects to the server at `address`, and says nothing: one that speaks TLS has no answer to a word in plain text.
///
/// # Errors
///
/// When nobody listens there, or lets us in within [`PATIENCE`].
pub async fn reach(address: &str) -> Result<()> {
    match timeout(PATIENCE, TcpStream::connect(address)).await {
        Ok(connected) => connected.map(|_| ()).map_err(Into::into),
        Err(_) => bail!("no answer within {} s", PATIENCE.as_secs()),
    }
}

/// A server that takes longer to say what it is serves nobody now: it stands still, or has just begun.
const SERVES: Duration = Duration::from_millis(500);

/// What the server at `address` is: `leader`, `follower` or `standalone`; `None` while it serves nobody.
pub async fn role(address: &str) -> Option<String> {
    let answer = timeout(SERVES, ask(address, "srvr")).await.ok()?.ok()?;
    match Srvr::read(&answer).ok()? {
        Srvr::Serves { mode, .. } => Some(mode),
        Srvr::Waits | Srvr::Withheld => None,
    }
}

/// The figure `name` of an answer to `mntr`.
pub fn figure(answer: &str, name: &str) -> Option<u64> {
    let value = answer.lines().find_map(|line| {
        let (known, value) = line.strip_prefix("zk_")?.split_once('\t')?;
        (known == name).then_some(value)
    })?;
    value.trim().parse().ok()
}

/// What a server says of itself when it is asked with `srvr`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Srvr {
    /// It serves clients.
    Serves {
        /// `3.8.0`.
        version: String,
        /// `leader`, `follower` or `standalone`; `read-only` where it may serve readers without a quorum.
        mode: String,
    },
    /// It serves nobody now.
    Waits,
    /// It is not allowed to say.
    Withheld,
}

impl Srvr {
    /// Reads the answer to `srvr`.
    ///
    /// # Errors
    ///
    /// When this is not how a ZooKeeper server answers.
    pub fn read(answer: &str) -> Result<Self> {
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
    fn figures_and_modes_are_read() {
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
