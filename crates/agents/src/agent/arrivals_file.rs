//! The file from which the agents of a trial read the arrivals of a replay or a crowd.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, Result};
use history::arrivals::visits::Visits;
use tempfile::NamedTempFile;

/// Listed arrivals and their file, which is deleted with this value.
#[derive(Debug)]
pub(crate) struct ArrivalsFile {
    pub(super) visits: Arc<Visits>,
    file: NamedTempFile,
}

impl ArrivalsFile {
    pub(super) fn write(visits: &Arc<Visits>, directory: &Path) -> Result<Arc<Self>> {
        let written = NamedTempFile::with_prefix_in("arrivals-", directory)
            .and_then(|file| visits.write(&file).map(|()| file));
        let file = written.context("could not write the arrivals for the agents")?;
        Ok(Arc::new(Self { visits: Arc::clone(visits), file }))
    }

    pub(super) fn path(&self) -> &Path {
        self.file.path()
    }
}
