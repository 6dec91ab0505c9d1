//! How a lock differs from the driver protocol without being wrong, and how the rig allows for that.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use text::audit::{Code, Message};

/// The longest constant lease that the checks wait for.
pub(crate) const WAITABLE: Duration = Duration::from_secs(11);

/// What was measured of a lock before its checks. The default is a lock that does as it is asked.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Traits {
    /// What stands for a timeout of 0, if that is not a single attempt.
    pub(crate) zero_timeout: Option<ZeroTimeout>,
    /// The length of every fixed lease, if the lock ignores the requested one.
    pub(crate) constant_lease: Option<ConstantLease>,
    /// The same for a renewed lease.
    pub(crate) constant_renewed_lease: Option<Duration>,
    /// Whether it also renews a fixed lease.
    pub(crate) always_renews: bool,
    /// Whether its lease follows the acquire timeout. That is a defect, which a precondition reports.
    pub(crate) has_timeout_as_lease: bool,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct ZeroTimeout {
    pub(crate) substitute: Duration,
    /// Whether a timeout of 0 denies a free key. That is a defect, which a check reports.
    pub(crate) makes_no_attempt: bool,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct ConstantLease {
    pub(crate) length: Duration,
    /// The unit in which it is an argument of a Redis command, if the proxy can replace it there.
    pub(crate) unit: Option<Duration>,
}

impl Traits {
    /// Whether a short lease ends only if the renewals of its holder are held back. A watchdog with
    /// a long period does not show while a lease is measured.
    pub(super) const fn needs_silence(self) -> bool {
        self.always_renews || self.constant_lease.is_some()
    }

    /// The length of every fixed lease, if the proxy cannot replace it.
    pub(crate) fn kept_lease(self) -> Option<Duration> {
        self.constant_lease.filter(|lease| lease.unit.is_none()).map(|lease| lease.length)
    }

    pub(super) fn has_whole_seconds(self) -> bool {
        self.constant_lease.is_some_and(|lease| lease.unit == Some(Duration::from_secs(1)))
    }

    /// The sentences of the report.
    pub(crate) fn messages(self) -> Vec<Message> {
        let mut messages = Vec::new();
        if let Some(ConstantLease { length, unit }) = self.constant_lease {
            messages.push(Code::ConstantLease.with([length.as_millis()]));
            messages.extend(unit.map(|_| Code::LeaseReplaced.into()));
        }
        if let Some(length) = self.constant_renewed_lease {
            messages.push(Code::ConstantRenewedLease.with([length.as_millis()]));
        }
        if self.always_renews {
            messages.push(Code::AlwaysRenews.into());
        }
        if let Some(ZeroTimeout { substitute, makes_no_attempt: false }) = self.zero_timeout {
            messages.push(Code::OwnZeroTimeout.with([substitute.as_millis()]));
        }
        messages
    }
}

/// The leases that the proxies of one client put in the place of a constant one.
#[derive(Clone, Default)]
pub(super) struct Replacements(Arc<Mutex<Vec<Replacement>>>);

struct Replacement {
    key: String,
    constant: String,
    requested: String,
}

impl Replacements {
    /// Replaces the `constant` lease in the commands for `key` with the `requested` one, from now on.
    pub(super) fn set(&self, key: &str, constant: ConstantLease, requested: Duration) {
        let Some(unit) = constant.unit else { return };
        let word = |length: Duration| length.as_millis().div_ceil(unit.as_millis()).to_string();
        self.all().push(Replacement {
            key: key.to_owned(),
            constant: word(constant.length),
            requested: word(requested),
        });
    }

    /// `command` with the lease of the longest key that it names, or else with the latest.
    pub(super) fn apply(&self, command: &[&[u8]]) -> Option<Vec<Vec<u8>>> {
        let mentions =
            |key: &str| command.iter().any(|word| String::from_utf8_lossy(word).contains(key));
        let all = self.all();
        let named = all.iter().filter(|it| mentions(&it.key)).max_by_key(|it| it.key.len());
        let Replacement { constant, requested, .. } = named.or(all.last())?;

        let replaced = |word: &&[u8]| {
            if *word == constant.as_bytes() { requested.as_bytes() } else { word }.to_vec()
        };
        command.contains(&constant.as_bytes()).then(|| command.iter().map(replaced).collect())
    }

    fn all(&self) -> MutexGuard<'_, Vec<Replacement>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_key_gets_its_latest_lease_in_the_unit_of_the_lock() {
        let second = Duration::from_secs(1);
        let constant = ConstantLease { length: 30 * second, unit: Some(second) };
        let replacements = Replacements::default();
        replacements.set("k:second", constant, 60 * second);
        replacements.set("k", constant, 9 * second);
        replacements.set("k", constant, second * 3 / 2);

        let sent = |command: &str| {
            let words: Vec<_> = command.split(' ').map(str::as_bytes).collect();
            replacements.apply(&words).map(|words| String::from_utf8(words.join(&b' ')).unwrap())
        };
        assert_eq!(sent("SET lock:k 300 EX 30").unwrap(), "SET lock:k 300 EX 2");
        assert_eq!(sent("EXPIRE k:second 30").unwrap(), "EXPIRE k:second 60");
        assert_eq!(sent("DEL k"), None);
    }
}
