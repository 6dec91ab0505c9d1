//! One connection to a driver, the separate process that runs a lock library. It carries one
//! request at a time.

use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::time::{Instant, sleep};

use crate::driver::digits;
use crate::driver::protocol::{Reply, Request, VERSION};
use crate::lock::LockError;

/// The name of a driver's socket in its directory.
pub const SOCKET: &str = "driver.sock";

/// The longest reply, in bytes.
const REPLY_MAX: u64 = 64 << 10;

/// How long a connection is retried while the backlog of the driver's socket is full.
const BACKLOG_TIMEOUT: Duration = Duration::from_secs(30);

/// The delay between those retries.
const BACKLOG_RETRY_DELAY: Duration = Duration::from_millis(20);

/// A connection to a driver.
#[derive(Debug)]
pub struct Channel {
    stream: BufReader<UnixStream>,
    /// The buffer for a request, and then for its reply.
    line: Vec<u8>,
    /// Whether a request was sent whose reply has not been read.
    pending: bool,
}

impl Channel {
    /// Connects to the driver that listens in `directory`. Waits for up to 30 s while the backlog
    /// of its socket is full.
    pub async fn connect(directory: &Path) -> Result<Self, LockError> {
        let stream = connect_when_accepted(&directory.join(SOCKET)).await?;
        Ok(Self { stream: BufReader::new(stream), line: Vec::new(), pending: false })
    }

    /// The process id of the driver.
    pub fn pid(&self) -> Option<i32> {
        self.stream.get_ref().peer_cred().ok()?.pid()
    }

    /// Returns the name and version of the driver's library. Fails if the driver does not speak
    /// this protocol.
    pub async fn hello(&mut self) -> Result<(String, String), LockError> {
        match self.call(&Request::Hello).await? {
            Reply::Hello { protocol: VERSION, library, version, .. } => Ok((library, version)),
            other => Err(LockError::Driver(format!(
                "answered hello with {other:?}, expected protocol {VERSION}"
            ))),
        }
    }

    /// The driver's wall clock in milliseconds since 1970, if it reports one.
    pub async fn clock_ms(&mut self) -> Result<Option<i64>, LockError> {
        Ok(match self.call(&Request::Hello).await? {
            Reply::Hello { clock_ms, .. } => clock_ms,
            _ => None,
        })
    }

    /// The digest of the code that the driver loaded, if it reports a hexadecimal one.
    pub async fn digest(&mut self) -> Result<Option<String>, LockError> {
        let Reply::Hello { digest, .. } = self.call(&Request::Hello).await? else {
            return Ok(None);
        };
        let is_digest = |text: &&str| {
            (16..=128).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_hexdigit())
        };
        Ok(digest.as_str().filter(is_digest).map(str::to_ascii_lowercase))
    }

    /// Whether a call was cancelled before its reply.
    pub(super) const fn is_pending(&self) -> bool {
        self.pending
    }

    /// Sends `request` and reads its reply.
    pub(super) async fn call(&mut self, request: &Request<'_>) -> Result<Reply, LockError> {
        self.line.clear();
        serde_json::to_writer(&mut self.line, request)
            .map_err(|_| LockError::Unsupported("the request is not valid JSON"))?;
        if matches!(request, Request::Open { .. }) {
            self.line = digits::unquoted(&String::from_utf8_lossy(&self.line)).into_bytes();
        }
        self.line.push(b'\n');

        self.stream.write_all(&self.line).await.map_err(|_| disconnected())?;
        self.line.clear();
        self.pending = true;
        self.reply().await
    }

    /// Reads the pending reply. Cancellation-safe.
    pub(super) async fn reply(&mut self) -> Result<Reply, LockError> {
        let read = (&mut self.stream).take(REPLY_MAX).read_until(b'\n', &mut self.line).await;
        self.pending = false;

        if !matches!(read, Ok(1..)) {
            return Err(disconnected());
        }
        if !self.line.ends_with(b"\n") || !self.stream.buffer().is_empty() {
            return Err(LockError::Driver(format!(
                "did not reply with one line of at most {REPLY_MAX} bytes"
            )));
        }

        serde_json::from_slice(&self.line)
            .map_err(|error| LockError::Driver(format!("sent an invalid reply: {error}")))
    }
}

/// Unlike TCP, a Unix socket with a full backlog fails a connection at once. That happens if
/// thousands of workers connect faster than the driver starts their threads.
async fn connect_when_accepted(socket: &Path) -> Result<UnixStream, LockError> {
    let deadline = Instant::now() + BACKLOG_TIMEOUT;
    while Instant::now() < deadline {
        match UnixStream::connect(socket).await {
            Ok(stream) => return Ok(stream),
            Err(error) if error.kind() == ErrorKind::WouldBlock => sleep(BACKLOG_RETRY_DELAY).await,
            Err(error) => return Err(LockError::Driver(format!("accepts no connection: {error}"))),
        }
    }

    let seconds = BACKLOG_TIMEOUT.as_secs();
    Err(LockError::Driver(format!(
        "had a full backlog of connections for {seconds} s; lower `clients.workers`, or make it \
         accept connections while it serves others"
    )))
}

fn disconnected() -> LockError {
    LockError::Driver("closed its connection".to_owned())
}

#[cfg(test)]
mod tests {
    use tokio::net::{UnixListener, UnixSocket};

    use super::*;

    /// Listens in `directory`, and fills the backlog with one connection.
    async fn busy_driver(directory: &Path) -> (UnixListener, UnixStream) {
        let path = directory.join(SOCKET);
        let socket = UnixSocket::new_stream().unwrap();
        socket.bind(&path).unwrap();
        let listener = socket.listen(0).unwrap();

        let queued = UnixStream::connect(&path).await.unwrap();
        assert_eq!(UnixStream::connect(&path).await.unwrap_err().kind(), ErrorKind::WouldBlock);
        (listener, queued)
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_waits_for_room_in_the_backlog() {
        let directory = tempfile::tempdir().unwrap();
        let (listener, _queued) = busy_driver(directory.path()).await;

        let accept_late = async {
            sleep(BACKLOG_TIMEOUT / 2).await;
            listener.accept().await.unwrap()
        };
        let (channel, _accepted) = tokio::join!(Channel::connect(directory.path()), accept_late);
        channel.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn a_backlog_that_stays_full_is_reported() {
        let directory = tempfile::tempdir().unwrap();
        let _driver = busy_driver(directory.path()).await;

        let error = Channel::connect(directory.path()).await.unwrap_err().to_string();
        assert!(error.contains("had a full backlog of connections for 30 s"), "{error}");
    }
}
