//! Lets the controller pause and resume closed-loop load, so that several trials can take turns.

use serde::{Deserialize, Serialize};
use strategies::clock::Moment;
use tokio::sync::watch;
use workloads::stop::Stop;
use workloads::timer::Timer;

/// What the workers are told to do. Times are nanoseconds of `CLOCK_MONOTONIC`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Step {
    /// Start no operation. It is complete when all operations have ended.
    #[default]
    Pause,
    /// Generate load until the next step. It is complete when all operations that are due before
    /// `end` have ended.
    Run {
        /// The start of the measured part.
        start: u64,
        /// The end of the measured part.
        end: u64,
    },
}

/// A step with its number. The initial pause has the number 0.
#[derive(Debug, Clone, Copy, Default)]
struct NumberedStep {
    number: u64,
    step: Step,
}

/// The steps of one agent, which starts paused. Clones share them.
#[derive(Debug, Clone)]
pub struct Turns {
    workers: u64,
    current: watch::Sender<NumberedStep>,
    /// The number of the last completed step, summed over all workers. Step `n` is complete when
    /// this reaches `n * workers`.
    completed: watch::Sender<u64>,
}

impl Turns {
    pub(crate) fn new(workers: u64) -> Self {
        Self { workers, current: watch::Sender::default(), completed: watch::Sender::default() }
    }

    /// Begins the next step, and returns its number.
    pub fn begin(&self, step: Step) -> u64 {
        self.current
            .send_modify(|current| *current = NumberedStep { number: current.number + 1, step });
        self.current.borrow().number
    }

    /// Waits until all workers have completed the current step, which has this `number`.
    pub async fn completion(&self, number: u64) {
        // The sender lives as long as `self`.
        drop(self.completed.subscribe().wait_for(|sum| *sum >= number * self.workers).await);
    }

    /// The view of the worker that waits in `slot` of its instance's signals.
    pub(super) fn follower(&self, slot: u32) -> Follower {
        let mut steps = self.current.subscribe();
        let current = *steps.borrow_and_update();
        Follower { turns: self.clone(), steps, current, completed: 0, slot }
    }
}

/// One worker's view of the steps.
pub(super) struct Follower {
    turns: Turns,
    steps: watch::Receiver<NumberedStep>,
    current: NumberedStep,
    /// The number of the last step that this worker has reported as complete.
    completed: u64,
    slot: u32,
}

impl Follower {
    /// Whether an operation that is due at `now` can start without a call of [`Self::admit`].
    #[inline]
    pub(super) fn is_open(&self, now: Moment) -> bool {
        matches!(self.current.step, Step::Run { end, .. } if now.0 < end)
    }

    /// Waits until an operation that is `due` may start, and returns its scheduled start. Think
    /// time does not elapse during a pause. `None` once `closing` is raised.
    pub(super) async fn admit(
        &mut self,
        mut due: Moment,
        timer: &Timer,
        closing: &Stop,
    ) -> Option<Moment> {
        loop {
            self.current = *self.steps.borrow_and_update();
            if !self.is_open(due) {
                self.complete();
            }

            let is_paused = matches!(self.current.step, Step::Pause);
            let left = due.since(Moment::now());
            if !is_paused && left.is_zero() {
                return Some(due);
            }

            tokio::select! {
                biased;
                () = closing.wait(self.slot) => return None,
                _ = self.steps.changed() => {}
                () = timer.sleep_until(due), if !is_paused => {}
            }
            if is_paused {
                due = Moment::now() + left;
            }
        }
    }

    /// Reports that this worker has completed the current step, and any earlier ones.
    fn complete(&mut self) {
        let number = self.current.number;
        let steps = number - std::mem::replace(&mut self.completed, number);
        if steps > 0 {
            // Only the last worker to complete the step wakes `Turns::completion`.
            self.turns.completed.send_if_modified(|sum| {
                *sum += steps;
                *sum >= number * self.turns.workers
            });
        }
    }
}
