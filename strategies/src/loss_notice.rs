//! How a holder learns that it has lost its lock.

use std::cell::Cell;
use std::rc::Rc;

use crate::clock::Moment;

/// Notifies a holder that its lease was lost. Clones share the same state.
#[derive(Debug, Clone, Default)]
pub struct LossNotice(Rc<Notice>);

#[derive(Debug, Default)]
struct Notice {
    given: Cell<Option<Moment>>,
    /// When the notice fires automatically, unless postponed.
    due: Cell<Option<Moment>>,
    /// For a lease made of several leases, their notices.
    parts: Vec<LossNotice>,
    /// How many `parts` can be lost without losing the lease.
    spare: usize,
}

impl LossNotice {
    /// A notice that fires when more than `spare` of `parts` have fired.
    pub(crate) fn of(parts: Vec<Self>, spare: usize) -> Self {
        Self(Rc::new(Notice { parts, spare, ..Notice::default() }))
    }

    /// Fires the notice. Later calls have no effect.
    pub fn give(&self) {
        self.0.given.set(self.given_directly().or_else(|| Some(Moment::now())));
    }

    /// Schedules the notice to fire at `due`. A later time postpones it, unless it has already
    /// fired.
    pub(crate) fn give_at(&self, due: Moment) {
        if self.given_directly().is_none() {
            self.0.due.set(self.0.due.get().max(Some(due)));
        }
    }

    /// When the notice fired, if it has.
    pub fn given(&self) -> Option<Moment> {
        let Notice { parts, spare, .. } = &*self.0;
        let direct = self.given_directly();
        if direct.is_some() || parts.is_empty() {
            return direct;
        }

        let mut lost: Vec<Moment> = parts.iter().filter_map(Self::given).collect();
        lost.sort_unstable();
        lost.get(*spare).copied()
    }

    /// Like `given`, but ignores `parts`.
    fn given_directly(&self) -> Option<Moment> {
        let overdue = || self.0.due.get().filter(|due| *due <= Moment::now());
        self.0.given.get().or_else(overdue)
    }
}
