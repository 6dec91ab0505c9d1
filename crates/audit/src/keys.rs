//! The lock names that the checks of one lock have used. Each is written to a marker file before
//! its first request, so that `lockbench clean` finds it.

use std::cell::Cell;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use servers::backends::lock_objects::Locks;
use strategies::strategy::Strategy;
use trials::store::run_directory::RunDirectory;
use trials::trial::footprint;

/// The prefix of the marker files.
pub const MARKER: &str = "uncleaned-audit-";

pub struct Keys {
    marker: PathBuf,
    prefix: String,
    count: Cell<u32>,
}

impl Keys {
    /// The names of the cell with this `tag`, its short name in key prefixes.
    pub fn of(directory: &RunDirectory, tag: &str) -> Self {
        Self {
            marker: directory.path().join(format!("{MARKER}{tag}")),
            prefix: format!("{}:{tag}:audit", directory.journal().prefix),
            count: Cell::new(0),
        }
    }

    /// A new name that contains no other, with `suffixes` giving further names that start with it.
    pub(super) fn next(&self, suffixes: &[String]) -> Result<String> {
        let name = format!("{}:{:04}", self.prefix, self.count.replace(self.count.get() + 1));
        let endings = suffixes.iter().map(String::as_str).chain([""]);
        let lines: Vec<_> = endings.map(|it| format!("{name}{it}\n")).collect();
        append(&self.marker, &lines.concat())
            .with_context(|| format!("could not write {}", self.marker.display()))?;
        Ok(name)
    }

    /// Deletes the objects of the names that are marked, if any, with `delete`.
    pub async fn clean<T: Default>(
        &self,
        strategy: &dyn Strategy,
        delete: impl AsyncFnOnce(&Locks<'_>) -> Result<T>,
    ) -> Result<T> {
        let Ok(text) = fs::read_to_string(&self.marker) else { return Ok(T::default()) };
        // An edited file must not make lockbench delete keys of other applications.
        let names: Vec<&str> = text.lines().filter(|it| it.starts_with(&self.prefix)).collect();
        let deleted = delete(&Locks::named(strategy, &self.prefix, &names)).await?;
        footprint::unmark(&self.marker).map(|()| deleted)
    }
}

fn append(path: &Path, text: &str) -> std::io::Result<()> {
    File::options().create(true).append(true).open(path)?.write_all(text.as_bytes())
}
