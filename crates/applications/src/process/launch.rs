//! What all processes of an application are started with.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use agents::drivers::process::{DriverExit, DriverProcess};
use anyhow::{Result, anyhow, bail};
use strategies::application::Application;
use strategies::application::redaction::Redactor;
use strategies::clock::Moment;
use strategies::net::mask::Mask;
use strategies::strategy::BackendKind;
use tokio::time::sleep;

use crate::isolation::Boundary;
use crate::wire::Wire;

/// The password of a managed server, for an application that asks for one.
pub(crate) const MANAGED_PASSWORD: &str = "managed-password";

#[derive(Clone)]
pub struct Launch {
    pub application: Application,
    /// Maps the texts in the application's options to their values with environment variables
    /// expanded.
    pub expanded: BTreeMap<String, String>,
    pub mask: Arc<Mask>,
    /// Decides what is shown of its commands and its rows.
    pub redactor: Arc<Redactor>,
    pub wire: Wire,
    /// The backends that lockbench has started.
    pub managed: Vec<BackendKind>,
    /// Whether the taps hide that a managed MySQL offers TLS, which drivers prefer.
    pub hides_tls: bool,
    /// A private folder for the processes.
    pub folder: PathBuf,
    /// The folder of the logs.
    pub logs: PathBuf,
    pub boundary: Option<Arc<Boundary>>,
}

impl Launch {
    pub(crate) fn expand<'a>(&'a self, written: &'a str) -> &'a str {
        self.expanded.get(written).map_or(written, String::as_str)
    }

    /// Describes the connections that were denied so far, with their remedy.
    pub fn denials(&self) -> Option<String> {
        self.boundary.as_ref()?.denials()
    }

    /// Waits for `process` to exit; `None` if it has not within `start-timeout`.
    pub(crate) async fn wait_for_exit(&self, process: &DriverProcess) -> Option<DriverExit> {
        let deadline = Moment::now() + self.application.start_timeout.0;
        while process.ended().is_none() && Moment::now() < deadline {
            sleep(Duration::from_millis(20)).await;
        }
        process.ended()
    }

    pub(crate) fn ensure_no_denial(&self) -> Result<()> {
        self.denials().map_or(Ok(()), |denials| Err(anyhow!(denials)))
    }

    /// Waits for the `start` of some processes, and fails as soon as a connection of theirs is
    /// denied. The application itself may ignore a denial, or retry for minutes.
    pub async fn watch<T>(&self, start: impl Future<Output = Result<T>>) -> Result<T> {
        let Some(boundary) = &self.boundary else { return start.await };
        let outcome = tokio::select! {
            biased;
            denials = boundary.wait_for_denial() => bail!(denials),
            outcome = start => outcome,
        };

        let Some(denials) = boundary.denials() else {
            return outcome.map_err(|error| boundary.with_tls_remedy(error));
        };
        match outcome {
            // The failure may have another cause, so it is shown too.
            Err(error) if error.to_string() != denials => bail!("{error:#}\n{denials}"),
            _ => bail!(denials),
        }
    }
}

/// The logs of the processes of an application, in the folder `logs`.
fn log_files(logs: &Path) -> io::Result<impl Iterator<Item = PathBuf>> {
    let entries = fs::read_dir(logs)?.flatten();
    let files = entries.filter(|entry| entry.file_name().as_encoded_bytes().starts_with(b"app-"));
    Ok(files.map(|entry| entry.path()))
}

/// Whether a process has written `text` to its log in `logs`.
pub(crate) fn has_logged(logs: &Path, text: &str) -> bool {
    let mut contents = log_files(logs).into_iter().flatten().flat_map(fs::read);
    contents.any(|log| String::from_utf8_lossy(&log).contains(text))
}

/// Overwrites the secrets in the `logs` of an application, which may have logged a session before
/// lockbench knew it. No length changes, because the files are still being written.
pub(crate) fn scrub_logs(logs: &Path, mask: &Mask) -> io::Result<()> {
    for path in log_files(logs)? {
        let log = File::options().write(true).open(&path)?;
        for place in mask.places(&String::from_utf8_lossy(&fs::read(&path)?)) {
            log.write_all_at("*".repeat(place.len()).as_bytes(), place.start as u64)?;
        }
    }
    Ok(())
}
