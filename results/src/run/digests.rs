//! The digests of the code that drivers loaded. `run.json` lists them in its `environment`, by the
//! id of the cell.

use std::collections::BTreeSet;

use serde::Deserialize as _;
use serde_json::{Value, json};

use crate::run::{CellResult, RunResult};

/// The file of a trial that lists the digests of its drivers, if they report any.
pub const DIGESTS_FILE: &str = "driver-digests.json";

const KEY: &str = "driver_digests";

/// Adds to the digests of `cell` in the `environment` of a run.
pub fn add(environment: &mut Value, cell: &str, mut digests: BTreeSet<String>) {
    digests.append(&mut of(environment, cell));
    environment[KEY][cell] = json!(digests);
}

fn of(environment: &Value, cell: &str) -> BTreeSet<String> {
    BTreeSet::deserialize(&environment[KEY][cell]).unwrap_or_default()
}

impl RunResult {
    /// The digests of the drivers of `cell`. There are several if the code differed between hosts
    /// or trials.
    pub(crate) fn digests(&self, cell: &CellResult) -> BTreeSet<String> {
        of(&self.environment, &cell.head.id)
    }
}
