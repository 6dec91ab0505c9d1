//! What all processes of an application are started with.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use strategies::driver::secrets::Mask;
use strategies::internal::application::{Application, secret_places};
use strategies::strategy::BackendKind;

use crate::application::wire::Wire;

/// The password of a managed server, for an application that asks for one.
pub(crate) const MANAGED_PASSWORD: &str = "managed-password";

#[derive(Clone)]
pub(crate) struct Launch {
    pub(crate) application: Application,
    /// The values of its options, with environment variables expanded.
    pub(crate) expanded: BTreeMap<String, String>,
    pub(crate) mask: Arc<Mask>,
    pub(crate) wire: Wire,
    /// The backends that lockbench has started.
    pub(crate) managed: Vec<BackendKind>,
    /// Whether the taps hide that a managed MySQL offers TLS, which drivers prefer.
    pub(crate) hides_tls: bool,
    /// A private folder, and that of the logs.
    pub(crate) folder: PathBuf,
    pub(crate) logs: PathBuf,
}

impl Launch {
    pub(crate) fn expand<'a>(&'a self, written: &'a str) -> &'a str {
        self.expanded.get(written).map_or(written, String::as_str)
    }
}

/// Overwrites the secrets in the `logs` of an application, which may have logged a session before lockbench
/// knew it. No length changes, because the files are still being written.
pub(crate) fn scrub_logs(logs: &Path, mask: &Mask) -> io::Result<()> {
    let entries = fs::read_dir(logs)?
        .flatten()
        .filter(|entry| entry.file_name().as_encoded_bytes().starts_with(b"app-"));
    for path in entries.map(|entry| entry.path()) {
        let log = File::options().write(true).open(&path)?;
        for place in secret_places(mask, &String::from_utf8_lossy(&fs::read(&path)?)) {
            log.write_all_at("*".repeat(place.len()).as_bytes(), place.start as u64)?;
        }
    }
    Ok(())
}
