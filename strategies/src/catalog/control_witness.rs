//! `control-witness`: a lock held in the Redis server that stores the protected resource (the
//! `witness`). It is a control: a lock known to be correct, in which the checkers must find no
//! violations.

use std::time::Duration;

use crate::clock::Moment;
use crate::lock::{Extension, Lease, LockError, Mode, Modes, Release};
use crate::redis::client::script::Script;
use crate::redis::line::Line;
use crate::redis::polling::{AcquireArgs, BASE, CLAIMS, PollingStrategy, Wire};
use crate::strategy::{BackendKind, Claims, Entry, Role};

pub(super) const ENTRY: Entry = Entry {
    name: "control-witness",
    summary: "control: a hash without expiry in the resource store; must pass",
    page: PAGE,
    role: Role::Control { guilty: false },
    claims: Claims { no_leak: false, ..CLAIMS },
    renews: true,
    needs: &[BackendKind::Witness],
    commands: |_| &["HLEN", "HGETALL", "HSET", "HEXISTS", "HDEL", "EVALSHA", "EVAL", "SCRIPT|LOAD"],
    build: |block| PollingStrategy::build(OnWitness { take: Script::new(TAKE) }, block),
    ..BASE
};

const PAGE: &str = "\
A control that must show no violations: the resource store (`witness`) itself holds the lock. It supports exclusive
(re-entrant), shared and semaphore modes.

**On the wire.** The lock is a hash without expiry, with one field per acquisition. Acquire: `EVALSHA` of a script that adds
the client's field if the existing holders allow it (1 round trip per attempt). Release: `HDEL` of that field (1 round trip).
Waiters poll. The lock never expires, so any lease policy is accepted.

**Based on.** No library, and not meant for production: it exists to detect false positives in the checkers.

**Limitations.** A crashed holder keeps the lock forever.
";

/// Adds a holder if the existing holders allow it, and returns 1 if it did, otherwise 0. The
/// arguments are the owner value and the mode: `alone`, `shared` or the number of permits. All
/// holders use the same mode, so checking the first field is enough.
const TAKE: &str = r"
local holders = redis.call('HLEN', KEYS[1])
local permits = tonumber(ARGV[2])
local free = holders == 0
if permits then
  free = holders < permits
elseif not free then
  local caller = function(owner) return string.match(owner, '^(.*):') end
  local owner, mode = unpack(redis.call('HGETALL', KEYS[1]), 1, 2)
  free = mode == ARGV[2] and (mode == 'shared' or caller(owner) == caller(ARGV[1]))
end
if free then redis.call('HSET', KEYS[1], ARGV[1], ARGV[2]) end
return free and 1 or 0
";

#[derive(Clone)]
struct OnWitness {
    take: Script,
}

impl Wire for OnWitness {
    const BACKEND: BackendKind = BackendKind::Witness;
    const NEEDS_FIXED_LEASE: bool = false;
    const MODES: Modes = Modes::ALL;

    fn scripts(&self) -> Vec<Script> {
        vec![self.take.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let mode = match args.mode {
            Mode::Exclusive => "alone",
            Mode::Shared => "shared",
            Mode::Permit { of } => &of.to_string(),
        };
        let sent = Moment::now();
        let won = line.ask(&self.take, &args.key, &[&args.owner, mode]).await?;
        Ok(won.then(|| Lease::endless(args.key.clone(), args.owner.clone(), sent)))
    }

    /// The lock never expires, so this only checks that it is still held.
    async fn extend(
        &self,
        line: &Line<'_>,
        lease: &mut Lease,
        _ttl: Duration,
    ) -> Result<Extension, LockError> {
        let is_held = line.done(redis::cmd("HEXISTS").arg(&*lease.key).arg(&*lease.owner)).await?;
        Ok(if is_held { Extension::Extended } else { Extension::Gone })
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = line.done(redis::cmd("HDEL").arg(&*lease.key).arg(&*lease.owner)).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
