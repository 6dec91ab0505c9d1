//! The digests of the code that drivers loaded. `run.json` lists them in its `environment`, by the
//! id of the cell.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::run::extension::environment::DriverDigests;
use crate::run::extension::keyed::Extension as _;

/// The file of a trial that lists the digests of its drivers, if they report any.
pub const DIGESTS_FILE: &str = "driver-digests.json";

/// Adds to the digests of `cell` in the `environment` of a run.
pub fn add(environment: &mut Value, cell: &str, digests: BTreeSet<String>) {
    let mut by_cell = DriverDigests::of(environment).unwrap_or_default();
    by_cell.entry(cell.to_owned()).or_default().extend(digests);
    DriverDigests::set(environment, &by_cell);
}
