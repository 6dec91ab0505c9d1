//! The definition of a mutant (a deliberately broken lock): a catalogue entry and the violation
//! that it must cause.

use serde_json::Value;

use crate::redis::polling::{BASE, CLAIMS};
use crate::strategy::{Entry, OptionError, Strategy};

/// A lock with a known defect.
pub struct Mutant {
    /// The lock. Its name starts with `mutant-`, or with `sketch-` if the defect comes from an
    /// article.
    pub entry: Entry,
    /// The expected kind of violation as named in results, or `partial` if the trial must end with
    /// that status.
    pub shows: &'static str,
}

/// The documentation text (`Entry::page`) of every mutant.
pub(crate) const PAGE: &str = "A deliberately broken lock, used only by `lockbench selftest`.";

/// The default entry of a mutant, which claims to be a correct polling lock on one Redis server.
pub(crate) const fn mutant_entry(
    name: &'static str,
    summary: &'static str,
    build: fn(&Value) -> Result<Box<dyn Strategy>, OptionError>,
) -> Entry {
    Entry {
        name,
        summary,
        page: PAGE,
        claims: CLAIMS,
        commands: |_| {
            &[
                "SET",
                "GET",
                "DEL",
                "INCR",
                "DECR",
                "HLEN",
                "HSET",
                "HDEL",
                "PEXPIRE",
                "EVALSHA",
                "EVAL",
                "SCRIPT|LOAD",
            ]
        },
        build,
        ..BASE
    }
}
