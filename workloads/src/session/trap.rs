//! A breakpoint at a fault injection point, such as just before a write: the first client to reach
//! it pauses or kills its whole process.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use nix::sys::signal::{Signal, raise};
use serde::{Deserialize, Serialize};
use strategies::clock::Moment;
use strategies::probe::Point;

/// What happens to the process at the breakpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Snap {
    /// It is paused (SIGSTOP) until another process resumes it.
    Stop,
    /// It is killed (SIGKILL).
    Kill,
}

/// The breakpoint of a process, shared by the threads of all instances. It fires once, and must
/// then be set again.
#[derive(Debug)]
pub struct Trap {
    /// The `code` of the point and the action, or `UNSET`.
    set: AtomicU8,
    /// The breakpoint does not fire after this time, because nothing would resume the process.
    end: AtomicU64,
    /// Set if several processes have the same breakpoint and only one may fire: the path of a
    /// shared file, and the path that this process renames it to. Only the first rename can
    /// succeed, which selects one process.
    token: Mutex<Option<(PathBuf, PathBuf)>>,
}

impl Default for Trap {
    fn default() -> Self {
        Self {
            set: AtomicU8::new(Self::UNSET),
            end: AtomicU64::new(Moment::NEVER.0),
            token: Mutex::default(),
        }
    }
}

impl Trap {
    /// No breakpoint is set.
    const UNSET: u8 = 0;

    /// Disables the breakpoint from `end` on.
    pub fn end_at(&self, end: Moment) {
        self.end.store(end.0, Ordering::Relaxed);
    }

    /// Sets the breakpoint at `point`, replacing any previous one.
    pub fn set(&self, point: Point, snap: Snap) {
        *self.token() = None;
        self.set.store(code(point, snap), Ordering::Relaxed);
    }

    /// Sets a pausing breakpoint at `point` that fires in only one of several load processes
    /// (agents). It pauses this `agent` only if it is the first to rename the file `token`, to the
    /// name from [`claim_of`].
    pub fn race(&self, point: Point, token: &Path, agent: u32) {
        *self.token() = Some((token.to_owned(), claim_of(token, agent)));
        self.set.store(code(point, Snap::Stop), Ordering::Relaxed);
    }

    fn token(&self) -> MutexGuard<'_, Option<(PathBuf, PathBuf)>> {
        self.token.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Tries to rename the shared file, if there is one. Returns `false` if another process was
    /// first.
    fn claim(&self) -> bool {
        self.token().as_ref().is_none_or(|(token, claim)| std::fs::rename(token, claim).is_ok())
    }

    /// Removes the breakpoint.
    pub fn remove(&self) {
        self.set.store(Self::UNSET, Ordering::Relaxed);
    }

    /// Called when a client reaches `point`. If the breakpoint is set there, this pauses or kills
    /// the process.
    pub(crate) fn pass(&self, point: Point) {
        let set = self.set.load(Ordering::Relaxed);
        if set == Self::UNSET || Moment::now().0 >= self.end.load(Ordering::Relaxed) {
            return;
        }

        for (snap, signal) in [(Snap::Stop, Signal::SIGSTOP), (Snap::Kill, Signal::SIGKILL)] {
            // Only one thread may trigger the breakpoint.
            let triggered = set == code(point, snap)
                && self
                    .set
                    .compare_exchange(set, Self::UNSET, Ordering::Relaxed, Ordering::Relaxed)
                    .is_ok();
            if triggered && self.claim() {
                // These two signals cannot be blocked or ignored.
                let _ = raise(signal);
            }
        }
    }
}

/// The name that the file `token` has once `agent` has won the race for it.
pub fn claim_of(token: &Path, agent: u32) -> PathBuf {
    token.with_extension(agent.to_string())
}

/// Encodes a point and an action as a unique number above [`Trap::UNSET`].
const fn code(point: Point, snap: Snap) -> u8 {
    1 + 2 * point as u8 + snap as u8
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_point_and_action_has_a_unique_code() {
        let mut codes: Vec<u8> = Point::ALL
            .into_iter()
            .flat_map(|point| [code(point, Snap::Stop), code(point, Snap::Kill)])
            .collect();
        codes.sort_unstable();
        codes.dedup();
        assert_eq!(codes.len(), 2 * Point::ALL.len());
        assert!(!codes.contains(&Trap::UNSET));
    }

    #[test]
    fn removed_or_unrelated_breakpoint_does_not_fire() {
        let trap = Trap::default();
        trap.pass(Point::AfterGrant);
        trap.set(Point::AfterSetnx, Snap::Kill);
        trap.pass(Point::AfterGrant);
        trap.remove();
        trap.pass(Point::AfterSetnx);
    }

    #[test]
    fn breakpoint_does_not_fire_after_the_end() {
        let trap = Trap::default();
        trap.set(Point::AfterGrant, Snap::Kill);
        trap.end_at(Moment::now());
        trap.pass(Point::AfterGrant);
    }
}
