//! Holds the two oracles against each other: whoever the register saw beside a caller had the lock as well, by the histories.
//!
//! The other way round nothing follows: two may have the same lock and never meet at the register.

use std::collections::HashSet;

use crate::history::event::{Nanos, OpId};
use crate::history::hold::Hold;

/// So many encounters are kept: a harness that is wrong shows in the first of them.
const KEPT: usize = 100_000;

/// Who met others in the section that the lock protects, as the register told them.
#[derive(Debug, Clone, Default)]
pub struct Encounters {
    /// Keys and operations.
    met: HashSet<(u32, OpId)>,
    /// When the first was granted its lock who may be in the section for ever.
    lingers: Option<Nanos>,
}

impl Encounters {
    /// The register told `op` that others were there under the lock `key`.
    pub(crate) fn note(&mut self, key: u32, op: OpId) {
        if self.met.len() < KEPT {
            self.met.insert((key, op));
        }
    }

    /// Nobody knows whether somebody who was granted its lock at this time ever left the section.
    pub(crate) fn lingers(&mut self, from: Nanos) {
        self.lingers = Some(self.lingers.map_or(from, |first| first.min(from)));
    }

    /// How many met others although nobody else can have been there by all `holds` (sorted by key, then by start), and the
    /// first of them. Times closer than `epsilon` are not told apart.
    ///
    /// A caller enters after its grant has returned, and has left before it calls release. So nobody may be late here: one
    /// who is still in the section has the lock, whatever its lease says.
    pub(crate) fn unexplained(&self, holds: &[Hold], epsilon: Nanos) -> Option<(u64, OpId)> {
        if self.met.is_empty() {
            return None;
        }
        let mut found: Option<(u64, OpId)> = None;
        for holds in holds.chunk_by(|one, other| one.key == other.key) {
            let mut others_until = 0;
            for (place, hold) in holds.iter().enumerate() {
                let over = hold.release_call().unwrap_or(Nanos::MAX).saturating_add(epsilon);
                let next = holds.get(place + 1).map(|next| next.start);
                let before = next.into_iter().chain(self.lingers).all(|others| over < others);
                if before && others_until < hold.start && self.met.contains(&(hold.key, hold.op)) {
                    found = Some(found.map_or((1, hold.op), |(count, first)| (count + 1, first)));
                }
                others_until = others_until.max(over);
            }
        }
        found
    }
}
