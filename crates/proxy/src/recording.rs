//! Writes the traffic of proxies into one bounded file, for `run --trace-wire`.

use std::fs::File;
use std::io::{self, BufWriter, Write as _};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use history::timeline::Step;
use history::timeline::wire::Record;
use strategies::net::mask::Mask;

use crate::tap::Tap;
use crate::tap::decoding::Decoding;

/// The file that the proxies of a trial write their traffic to.
#[derive(Debug)]
pub struct Recording {
    mask: Arc<Mask>,
    /// The number that the next connection gets.
    connections: AtomicU64,
    /// The size limit in bytes. The final record, which says that the limit was reached, is not
    /// counted.
    limit: u64,
    /// The file, or why nothing more is written.
    file: Mutex<io::Result<OpenFile>>,
}

#[derive(Debug)]
struct OpenFile {
    writer: BufWriter<File>,
    /// The bytes of all steps so far.
    size: u64,
}

/// The part of a recording that one proxy contributes.
#[derive(Debug, Clone)]
pub struct Track {
    recording: Arc<Recording>,
    client: String,
    server: String,
    decoding: Decoding,
}

impl Recording {
    /// Starts a recording of at most `limit` bytes, in which `secrets` are masked.
    pub fn create(path: &Path, secrets: &[String], limit: u64) -> io::Result<Arc<Self>> {
        let file =
            Mutex::new(Ok(OpenFile { writer: BufWriter::new(File::create(path)?), size: 0 }));
        let mask = Arc::new(Mask::new(secrets));
        let connections = AtomicU64::new(0);
        Ok(Arc::new(Self { mask, connections, limit, file }))
    }

    /// Appends `step`. After an error or at the size limit the recording stops, and `end` says why.
    pub(crate) fn add(&self, connection: u64, step: Step) {
        let mut file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        let Ok(OpenFile { writer, size }) = &mut *file else { return };

        let at_us = step.at_us;
        let append = || {
            let line = serde_json::to_string(&Record::Step(connection, step))?;
            *size += line.len() as u64 + 1;
            if *size <= self.limit {
                return writeln!(writer, "{line}");
            }

            writeln!(writer, "{}", serde_json::to_string(&Record::Full(at_us))?)?;
            Err(io::Error::other(format!(
                "it reached its limit of {} MiB; lower the load or `measure`",
                self.limit >> 20
            )))
        };

        if let Err(error) = append() {
            // Dropping the writer flushes it.
            *file = Err(error);
        }
    }

    /// Makes `tap` write all its traffic here under the name `client`, including the traffic of
    /// connections that are already open.
    pub fn divert(self: Arc<Self>, tap: &Tap, client: String) {
        *tap.diversion() = Some(Box::new(move |connection, mut step| {
            step.client.clone_from(&client);
            self.add(connection, step);
        }));
    }

    /// Closes the file, even if connections remain. Fails if some traffic was not written.
    pub fn end(&self) -> io::Result<()> {
        let mut file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::replace(&mut *file, Err(io::Error::other("it has ended")))?.writer.flush()
    }
}

impl Track {
    /// The track of the proxy between `client` and `server`, whose traffic has this `decoding`.
    pub const fn new(
        recording: Arc<Recording>,
        client: String,
        server: String,
        decoding: Decoding,
    ) -> Self {
        Self { recording, client, server, decoding }
    }

    /// The tap of a new connection. Each has a number, by which replies are matched to commands.
    pub(super) fn tap(&self) -> Arc<Tap> {
        let recording = Arc::clone(&self.recording);
        let number = recording.connections.fetch_add(1, Ordering::Relaxed);
        let sink = Arc::new(move |step| recording.add(number, step));
        let mask = Arc::clone(&self.recording.mask);
        Tap::new(self.decoding, &self.client, &self.server, sink, mask)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::condition::Direction;
    use crate::tap::conversation::Conversation;

    #[test]
    fn secrets_are_masked_and_reaching_the_limit_is_recorded_and_reported() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let recording = Recording::create(file.path(), &["hunter22".to_owned()], 1_000).unwrap();
        let track = Track::new(recording, "agent 0".into(), "redis".into(), Decoding::Resp);
        let command = redis::cmd("SET").arg("k").arg("hunter22").get_packed_command().repeat(99);
        let passed = Conversation::new(track.tap()).pass(Direction::ToServer, &command);
        assert_eq!(passed, Some(command));
        assert!(track.recording.end().unwrap_err().to_string().contains("reached its limit"));
        let text = std::fs::read_to_string(file.path()).unwrap();
        let (steps, last) = text.trim_end().rsplit_once('\n').unwrap();
        assert!(steps.len() <= 1_000 && steps.lines().all(|it| it.contains("SET k ***")), "{text}");
        assert!(matches!(serde_json::from_str(last), Ok(Record::Full(_))), "{last}");
    }
}
