//! Remembers which parts of a schema a run has loaded into external servers. These keep their
//! tables, so a resumed run, or another variant, must not create them again.

use std::collections::BTreeSet;
use std::path::PathBuf;

use anyhow::Result;
use serde::{Deserialize, Serialize};
use system::json_file::{read_json, write_json};

/// The name of the file in the run directory.
pub const LOADED_FILE: &str = "schemas.json";

/// One part of a schema: a unit of files, or a command.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Part {
    /// The addresses of the external servers, without their logins.
    pub(super) servers: Vec<String>,
    /// The checksum of the whole schema.
    pub(super) checksum: u32,
    /// The position of the part in the schema, from 0.
    pub(super) index: usize,
}

/// The schemas that a testbed has created.
#[derive(Default)]
pub struct Loaded {
    /// The checksum of each schema.
    pub checksums: BTreeSet<u32>,
    /// Where the parts on external servers are listed; `None` outside a run.
    pub file: Option<PathBuf>,
}

impl Loaded {
    fn parts(&self) -> Result<BTreeSet<Part>> {
        match &self.file {
            Some(file) if file.exists() => read_json(file),
            _ => Ok(BTreeSet::new()),
        }
    }

    pub(super) fn has(&self, part: &Part) -> Result<bool> {
        Ok(self.parts()?.contains(part))
    }

    pub(super) fn add(&self, part: Part) -> Result<()> {
        let Some(file) = &self.file else { return Ok(()) };
        let mut parts = self.parts()?;
        parts.insert(part);
        write_json(file, &parts)
    }
}
