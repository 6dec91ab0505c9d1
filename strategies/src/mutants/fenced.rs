//! Locks whose fencing tokens do not increase with each acquisition.

use std::cell::RefCell;
use std::rc::Rc;

use crate::lock::{Lease, LockError, Release};
use crate::mutants::mutant::{Mutant, mutant_entry};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete};
use crate::redis::polling::{AcquireArgs, CLAIMS, PollingStrategy, Wire, set_nx};
use crate::strategy::{Claims, Entry};

const TOKENS: Claims = Claims { tokens: true, ..CLAIMS };

pub(super) static CONSTANT_TOKEN: Mutant = Mutant {
    entry: Entry {
        claims: TOKENS,
        ..mutant_entry("mutant-token-stands-still", "issues the same token every time", |block| {
            PollingStrategy::build(Fenced::new(Draw::Never), block)
        })
    },
    shows: "token-not-monotonic",
};

pub(super) static TOKEN_BEFORE_GRANT: Mutant = Mutant {
    entry: Entry {
        claims: TOKENS,
        ..mutant_entry(
            "mutant-token-before-grant",
            "takes its token before acquiring, so other clients can overtake it",
            |block| PollingStrategy::build(Fenced::new(Draw::BeforeWaiting), block),
        )
    },
    shows: "token-not-monotonic",
};

/// When a new token is generated.
#[derive(Debug, Clone, Copy)]
enum Draw {
    Never,
    BeforeWaiting,
}

/// A lock with a correct acquire and release, but invalid tokens.
#[derive(Clone)]
struct Fenced {
    draw: Draw,
    /// The owner value of the most recent acquire, and its token.
    drawn: RefCell<Option<(Rc<str>, u64)>>,
    compare_and_delete: Script,
}

impl Fenced {
    fn new(draw: Draw) -> Self {
        Self { draw, drawn: RefCell::default(), compare_and_delete: compare_and_delete() }
    }

    /// Returns the token of this acquire, which stays the same across retries.
    async fn token(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<u64, LockError> {
        let drawn = self.drawn.borrow().clone();
        match (self.draw, drawn) {
            (Draw::Never, _) => Ok(1),
            (Draw::BeforeWaiting, Some((owner, token))) if owner == args.owner => Ok(token),
            (Draw::BeforeWaiting, _) => {
                let token = line.link.query(redis::cmd("INCR").arg(counter(&args.key))).await?;
                self.drawn.replace(Some((Rc::clone(&args.owner), token)));
                Ok(token)
            }
        }
    }
}

/// Name of the counter behind the lock `key`.
fn counter(key: &str) -> String {
    format!("{key}:token")
}

impl Wire for Fenced {
    fn objects(&self, key: &str) -> Vec<String> {
        vec![key.to_owned(), counter(key)]
    }

    fn keeps(&self, key: &str) -> Vec<String> {
        vec![counter(key)]
    }

    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let token = self.token(line, args).await?;
        let mut lease = set_nx(line, args).await?;
        if let Some(lease) = &mut lease {
            lease.token = Some(token);
        }
        Ok(lease)
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = line.run(&self.compare_and_delete, lease, &[]).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
