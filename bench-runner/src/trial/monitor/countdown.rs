//! Ends the window of a trial once its `operations` were served.
//!
//! Faults wait for the first acquisition, and the count waits for the faults to heal. A slow
//! machine thus lengthens the trial, and keeps the order of its phases.

use std::ops::Range;
use std::time::Duration;

use results::internal::extension::RunSettings;
use results::text::message::text;
use strategies::clock::Moment;

use crate::agent::pool::Agents;
use crate::agent::protocol::Cue;
use crate::agent::relay::Standing;
use crate::faults::nemesis::Nemesis;
use crate::trial::neighbour::Probe;
use crate::trial::spec::TrialSpec;

/// The state of one process in a trial that ends by count.
pub(crate) struct Countdown<'a> {
    /// The number of operations to serve. `None` on a load host, which leaves the decision to the
    /// controller.
    target: Option<u64>,
    /// The window if the target is never reached.
    window: Range<Moment>,
    neighbour: Option<&'a Probe>,
    has_faults: bool,
    is_counting: bool,
    ended: Option<Moment>,
}

impl<'a> Countdown<'a> {
    /// How often to call [`Countdown::advance`].
    pub(super) const POLL: Duration = Duration::from_millis(10);

    /// The countdown for `job`, or `None` if it ends by time. The probe `neighbour` is stopped when
    /// the window ends.
    pub(crate) fn of(
        job: &TrialSpec,
        window_start: Moment,
        neighbour: Option<&'a Probe>,
    ) -> Option<Self> {
        Some(Self {
            target: Some(RunSettings::of(&job.cell.head.options).operations?),
            window: window_start..window_start + job.measure,
            neighbour,
            has_faults: !job.cell.faults.is_empty(),
            is_counting: false,
            ended: None,
        })
    }

    /// Adapts the countdown to a load host, which ends its window when the controller does.
    pub(crate) const fn on_host(mut self) -> Self {
        self.target = None;
        self
    }

    /// Takes the steps that are due. Returns the end of the window, once it has ended by count.
    pub(super) async fn advance(
        &mut self,
        agents: &mut Agents,
        nemesis: &mut Nemesis,
    ) -> Option<Moment> {
        let local = Standing {
            has_healed: nemesis.is_done(),
            has_ended: self.ended.is_some(),
            ..Standing::default()
        };
        let overall = agents.standing(local);
        let now = Moment::now();
        if self.ended.is_some() || now >= self.window.end {
            return self.ended;
        }

        if overall.has_acquired {
            nemesis.arm(now.since(self.window.start));
        }
        if !self.is_counting && (overall.has_healed || !self.has_faults) {
            self.is_counting = true;
            agents.cue(&Cue::Count(now.max(self.window.start).0), &[]).await;
        }

        let is_reached = match self.target {
            Some(target) => overall.served >= target,
            None => overall.has_ended,
        };
        if is_reached && now > self.window.start {
            self.ended = Some(now);
            agents.standing(Standing { has_ended: true, ..local });
            agents.cue(&Cue::EndWindow, &[]).await;
            if let Some(probe) = self.neighbour {
                probe.stop();
            }
        }
        self.ended
    }

    /// A warning if the window reached its time limit first.
    pub(super) fn shortfall(&self) -> Option<String> {
        if self.ended.is_some() {
            return None;
        }
        let count = self.target?;
        Some(if self.is_counting {
            text!("run-operations-missed", count)
        } else {
            text!("run-operations-uncounted")
        })
    }
}
