//! `json`: the machine-readable result, with the same content as `run.json`.

use std::io;

use results::run::RunResult;
use text::escape;

use crate::reporter::{Entry, Reporter};

pub(super) const ENTRY: Entry = Entry {
    name: "json",
    summary: "everything, for machines; see docs/run.schema.json",
    extension: "json",
    reporter: &Json,
};

struct Json;

impl Reporter for Json {
    fn render(&self, run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
        let json = serde_json::to_string_pretty(&run.saved()).map_err(io::Error::other)?;
        writeln!(out, "{}", escape::json(&json))
    }
}
