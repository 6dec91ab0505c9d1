//! The definition of a mutant (a deliberately broken lock): a catalogue entry and the violation
//! that it must cause.

use serde_json::Value;

use crate::options;
use crate::redis::polling::{CLAIMS, PollingOptions, PollingStrategy, Wire};
use crate::strategy::{BackendKind, Entry, OptionError, Role, Strategy};

/// A lock with a known defect.
pub struct Mutant {
    /// The lock. Its name starts with `mutant-`, or with `sketch-` if the defect comes from an
    /// article.
    pub entry: Entry,
    /// The expected kind of violation as named in results, or `partial` if the trial must end with
    /// that status.
    pub shows: &'static str,
}

/// The default entry of a mutant, which claims to be a correct polling lock on one Redis server.
pub(crate) const fn mutant_entry(
    name: &'static str,
    summary: &'static str,
    build: fn(&Value) -> Result<Box<dyn Strategy>, OptionError>,
) -> Entry {
    Entry {
        name,
        summary,
        page: "A deliberately broken lock, used only by `lockbench selftest`.",
        role: Role::Lock,
        claims: CLAIMS,
        renews: false,
        needs: &[BackendKind::Redis],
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
        one_process: false,
        calibration: None,
        schema: options::schema::<PollingOptions>,
        build,
    }
}

/// Builds a polling strategy from the lock's commands (`wire`) and the standard polling options.
pub(crate) fn build<W: Wire>(block: &Value, wire: W) -> Result<Box<dyn Strategy>, OptionError> {
    let polling: PollingOptions = options::read(block)?;
    polling.validate()?;
    let options = options::filled(&polling);
    Ok(Box::new(PollingStrategy { wire, polling, options }))
}
