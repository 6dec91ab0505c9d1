//! One connection to a driver, the separate process that runs a lock library. It carries one
//! request at a time.

use std::path::Path;

use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;

use crate::driver::digits;
use crate::driver::protocol::{Reply, Request, VERSION};
use crate::lock::LockError;

/// The name of a driver's socket in its directory.
pub const SOCKET: &str = "driver.sock";

/// The longest reply, in bytes.
const REPLY_MAX: u64 = 64 << 10;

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
    /// Connects to the driver that listens in `directory`.
    pub async fn connect(directory: &Path) -> Result<Self, LockError> {
        let stream = UnixStream::connect(directory.join(SOCKET))
            .await
            .map_err(|error| LockError::Driver(format!("accepts no connection: {error}")))?;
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

fn disconnected() -> LockError {
    LockError::Driver("closed its connection".to_owned())
}
