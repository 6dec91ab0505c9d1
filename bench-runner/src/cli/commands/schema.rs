//! `lockbench schema`.

use system::exit::Exit;
use system::terminal::print;

use crate::scenario::schema::schema;

/// Prints the JSON Schema of scenarios.
pub(crate) fn run() -> anyhow::Result<Exit> {
    print(&format!("{}\n", serde_json::to_string_pretty(&schema())?))?;
    Ok(Exit::Pass)
}
