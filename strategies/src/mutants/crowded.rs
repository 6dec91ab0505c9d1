//! Read-write locks and semaphores that admit too many holders.

use std::cell::Cell;
use std::rc::Rc;

use crate::clock::Moment;
use crate::lock::{Lease, LockError, Mode, Modes, Release};
use crate::mutants::mutant::{Mutant, mutant_entry};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, millis};
use crate::redis::polling::{AcquireArgs, PollingStrategy, Wire};

pub(super) static READER_BESIDE_WRITER: Mutant = Mutant {
    entry: mutant_entry(
        "mutant-reader-beside-writer",
        "readers do not check for a writer",
        |block| PollingStrategy::build(Readers { take: Script::new(READ_OR_WRITE) }, block),
    ),
    shows: "reader-writer-overlap",
};

pub(super) static PERMIT_RETURNED_TWICE: Mutant = Mutant {
    entry: mutant_entry(
        "mutant-permit-returned-twice",
        "resends a release whose reply is late",
        |block| {
            PollingStrategy::build(
                Counter { take: Script::new(COUNT_UP), releases: Rc::default() },
                block,
            )
        },
    ),
    shows: "permit-over-issue",
};

/// Adds a holder to a hash. Writers check that it is empty, but readers check nothing.
const READ_OR_WRITE: &str = "if ARGV[2] == 'write' and redis.call('HLEN', KEYS[1]) > 0 then return 0 end \
     redis.call('HSET', KEYS[1], ARGV[1], ARGV[2]) return redis.call('PEXPIRE', KEYS[1], ARGV[3])";

/// Increments the number of permits in use, if it is below the limit.
const COUNT_UP: &str = "if tonumber(redis.call('GET', KEYS[1]) or '0') >= tonumber(ARGV[1]) then return 0 end \
     redis.call('INCR', KEYS[1]) return redis.call('PEXPIRE', KEYS[1], ARGV[2])";

/// Every nth release is sent twice.
const REPEAT_EVERY: u32 = 10;

#[derive(Clone)]
struct Readers {
    take: Script,
}

impl Wire for Readers {
    const MODES: Modes = Modes::READ_WRITE;

    fn scripts(&self) -> Vec<Script> {
        vec![self.take.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let access = if args.mode == Mode::Shared { "read" } else { "write" };
        let sent = Moment::now();
        let arguments = [&*args.owner, access, &millis(args.ttl).to_string()];
        let won = line.ask(&self.take, &args.key, &arguments).await?;
        Ok(won.then(|| Lease::new(args.key.clone(), args.owner.clone(), sent, args.ttl)))
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = line.done(redis::cmd("HDEL").arg(&*lease.key).arg(&*lease.owner)).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}

#[derive(Clone)]
struct Counter {
    take: Script,
    releases: Rc<Cell<u32>>,
}

impl Wire for Counter {
    const MODES: Modes = Modes::PERMITS;

    fn scripts(&self) -> Vec<Script> {
        vec![self.take.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let permits = if let Mode::Permit { of } = args.mode { of.get() } else { 1 };
        let sent = Moment::now();
        let arguments = [permits.to_string(), millis(args.ttl).to_string()];
        let won = line.ask(&self.take, &args.key, &arguments.each_ref().map(|it| &**it)).await?;
        Ok(won.then(|| Lease::new(args.key.clone(), args.owner.clone(), sent, args.ttl)))
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        self.releases.set(self.releases.get() + 1);
        let times = if self.releases.get().is_multiple_of(REPEAT_EVERY) { 2 } else { 1 };
        for _ in 0..times {
            line.link.query::<i64>(redis::cmd("DECR").arg(&*lease.key)).await?;
        }
        Ok(Release::Removed)
    }
}
