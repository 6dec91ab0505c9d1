//! A trap at a named point: the first caller that comes there stops or kills its whole process.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use nix::sys::signal::{Signal, raise};
use serde::{Deserialize, Serialize};
use strategies::clock::Moment;
use strategies::probe::Point;

/// What a trap does to the process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Snap {
    /// It stands still (SIGSTOP) until somebody lets it go on.
    Stop,
    /// It is gone (SIGKILL).
    Kill,
}

/// One trap per process, shared by the threads of all instances. It snaps once, then it has to be set again.
#[derive(Debug)]
pub struct Trap {
    set: AtomicU8,
    /// Nobody looks any more from then on who could let the process go on.
    end: AtomicU64,
    /// If other processes have the same trap: the file that only one of them can rename, and its new name.
    token: Mutex<Option<(PathBuf, PathBuf)>>,
}

impl Default for Trap {
    fn default() -> Self {
        Self {
            set: AtomicU8::new(Self::OPEN),
            end: AtomicU64::new(Moment::NEVER.0),
            token: Mutex::default(),
        }
    }
}

impl Trap {
    /// Nothing happens anywhere.
    const OPEN: u8 = 0;

    /// Nobody falls into it from `end` on.
    pub fn end_at(&self, end: Moment) {
        self.end.store(end.0, Ordering::Relaxed);
    }

    /// Sets it at `point`; it replaces one that was set before.
    pub fn set(&self, point: Point, snap: Snap) {
        *self.token() = None;
        self.set.store(code(point, snap), Ordering::Relaxed);
    }

    /// Sets it at `point` in a race with other agents: it stops this `agent` only if it can rename `token` to its [`claim_of`].
    pub fn race(&self, point: Point, token: &Path, agent: u32) {
        *self.token() = Some((token.to_owned(), claim_of(token, agent)));
        self.set.store(code(point, Snap::Stop), Ordering::Relaxed);
    }

    fn token(&self) -> MutexGuard<'_, Option<(PathBuf, PathBuf)>> {
        self.token.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether no other process was first.
    fn claim(&self) -> bool {
        self.token().as_ref().is_none_or(|(token, claim)| std::fs::rename(token, claim).is_ok())
    }

    /// Takes it away.
    pub fn remove(&self) {
        self.set.store(Self::OPEN, Ordering::Relaxed);
    }

    /// A caller comes to `point`. If the trap stands there, this returns late or never.
    pub(crate) fn pass(&self, point: Point) {
        let set = self.set.load(Ordering::Relaxed);
        if set == Self::OPEN || Moment::now().0 >= self.end.load(Ordering::Relaxed) {
            return;
        }
        for (snap, signal) in [(Snap::Stop, Signal::SIGSTOP), (Snap::Kill, Signal::SIGKILL)] {
            // Only one of the threads may fall into it.
            let fallen = set == code(point, snap)
                && self
                    .set
                    .compare_exchange(set, Self::OPEN, Ordering::Relaxed, Ordering::Relaxed)
                    .is_ok();
            if fallen && self.claim() {
                // These two signals cannot be refused.
                let _ = raise(signal);
            }
        }
    }
}

/// The name that `token` has once `agent` has won the race for it.
pub fn claim_of(token: &Path, agent: u32) -> PathBuf {
    token.with_extension(agent.to_string())
}

/// A number above [`Trap::OPEN`] for each point and each snap.
const fn code(point: Point, snap: Snap) -> u8 {
    1 + 2 * point as u8 + snap as u8
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_point_and_snap_has_its_own_code() {
        let mut codes: Vec<u8> = Point::ALL
            .into_iter()
            .flat_map(|point| [code(point, Snap::Stop), code(point, Snap::Kill)])
            .collect();
        codes.sort_unstable();
        codes.dedup();
        assert_eq!(codes.len(), 2 * Point::ALL.len());
        assert!(!codes.contains(&Trap::OPEN));
    }

    #[test]
    fn a_trap_elsewhere_or_taken_away_does_nothing() {
        let trap = Trap::default();
        trap.pass(Point::AfterGrant);
        trap.set(Point::AfterSetnx, Snap::Kill);
        trap.pass(Point::AfterGrant);
        trap.remove();
        trap.pass(Point::AfterSetnx);
    }

    #[test]
    fn who_comes_after_the_end_passes() {
        let trap = Trap::default();
        trap.set(Point::AfterGrant, Snap::Kill);
        trap.end_at(Moment::now());
        trap.pass(Point::AfterGrant);
    }
}
