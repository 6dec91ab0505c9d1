//! What a broken lock is: an entry that no scenario can name, and the violation by which it must be found.

use serde_json::Value;

use crate::options;
use crate::redis::polling::{CLAIMS, PollingOptions, PollingStrategy, Wire};
use crate::strategy::{BackendKind, Entry, OptionError, Role, Strategy};

/// A lock with a known defect.
pub struct Mutant {
    /// The lock; its name begins with `mutant-` or, where an article shows it so, with `sketch-`.
    pub entry: Entry,
    /// The kind of violation that must be found, as results name it; `partial` where the trial must be called so.
    pub shows: &'static str,
}

/// What every mutant pretends to be: a lock that polls one Redis server.
pub(crate) const fn pretender(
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

/// A strategy of `wire` with the options of any lock that polls.
pub(crate) fn build<W: Wire>(block: &Value, wire: W) -> Result<Box<dyn Strategy>, OptionError> {
    let polling: PollingOptions = options::read(block)?;
    polling.validate()?;
    let options = options::filled(&polling);
    Ok(Box::new(PollingStrategy { wire, polling, options }))
}
