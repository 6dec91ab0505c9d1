//! Notes when the thread of an instance did not run, so that no check blames a lock for that time.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use history::host::ClientStall;
use strategies::clock::Moment;
use workloads::timer::Timer;

/// The interval of the heartbeat, and the delay of a beat that counts as a stall. Up to twice this
/// goes unnoticed, which is well within the 250 ms that checks allow a waiter for waking up.
const BEAT: Duration = Duration::from_millis(50);

/// Beyond this many, the last stall is extended, which bounds the size of an agent's report.
const STALLS_MAX: usize = 200;

/// The heartbeat of one instance.
pub(crate) struct Stalls {
    /// Any worker of the instance.
    worker: u32,
    /// When the next beat is due.
    due: Cell<Moment>,
    found: RefCell<Vec<ClientStall>>,
}

impl Stalls {
    pub(crate) fn new(worker: u32) -> Rc<Self> {
        let due = Cell::new(Moment::now() + BEAT);
        Rc::new(Self { worker, due, found: RefCell::default() })
    }

    /// Beats until it is dropped. Run it as a task on the thread of the workers.
    pub(crate) async fn watch(self: Rc<Self>, timer: Rc<Timer>) {
        loop {
            timer.sleep_until(self.due.get()).await;
            self.beat(Moment::now());
        }
    }

    /// All stalls, including one that has only just ended.
    pub(crate) fn end(&self) -> Vec<ClientStall> {
        self.beat(Moment::now());
        self.found.take()
    }

    fn beat(&self, now: Moment) {
        let due = self.due.replace(now + BEAT);
        if now < due + BEAT {
            return;
        }

        let mut found = self.found.borrow_mut();
        match found.get_mut(STALLS_MAX - 1) {
            Some(last) => last.to = now.0,
            None => found.push(ClientStall { worker: self.worker, from: due.0, to: now.0 }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;

    fn found(beats_ms: impl IntoIterator<Item = u64>) -> Vec<(u64, u64)> {
        let stalls = Stalls { worker: 0, due: Cell::new(Moment(0)), found: RefCell::default() };
        beats_ms.into_iter().for_each(|at| stalls.beat(Moment(at * MS)));
        stalls.found.take().iter().map(|it| (it.from / MS, it.to / MS)).collect()
    }

    #[test]
    fn only_a_late_beat_is_a_stall() {
        assert_eq!(found([0, 50, 149, 600, 650]), [(199, 600)]);
    }

    #[test]
    fn the_last_stall_covers_those_beyond_the_limit() {
        let all = found((1..=300).map(|second| second * 1_000));
        assert_eq!((all.len(), all[STALLS_MAX - 1]), (STALLS_MAX, (199_050, 300_000)));
    }
}
