//! Ends the window of a trial once its `operations` were served.
//!
//! Faults wait for the first acquisition, and the count waits for the faults to heal. A slow machine
//! thus lengthens the trial, and keeps the order of its phases.

use std::ops::Range;
use std::time::Duration;

use results::internal::extension::{Extension as _, Operations};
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
    /// `None` on a load host, which leaves the decision to the controller.
    target: Option<u64>,
    /// The longest window.
    window: Range<Moment>,
    neighbour: Option<&'a Probe>,
    has_faults: bool,
    is_counting: bool,
    ended: Option<Moment>,
}

impl<'a> Countdown<'a> {
    /// How often to call [`Countdown::advance`].
    pub(super) const POLL: Duration = Duration::from_millis(10);

    /// `None` if `job` ends by time. The probe `neighbour` ends with the window.
    pub(crate) fn of(
        job: &TrialSpec,
        window_start: Moment,
        neighbour: Option<&'a Probe>,
    ) -> Option<Self> {
        Some(Self {
            target: Some(Operations::of(&job.cell.head.options)?),
            window: window_start..window_start + job.measure,
            neighbour,
            has_faults: !job.cell.faults.is_empty(),
            is_counting: false,
            ended: None,
        })
    }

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
        let own = Standing {
            has_healed: nemesis.is_done(),
            has_ended: self.ended.is_some(),
            ..Standing::default()
        };
        let all = agents.standing(own);
        let now = Moment::now();
        if self.ended.is_some() || now >= self.window.end {
            return self.ended;
        }
        if all.has_acquired {
            nemesis.arm(now.since(self.window.start));
        }
        if !self.is_counting && (all.has_healed || !self.has_faults) {
            self.is_counting = true;
            agents.cue(&Cue::Count(now.max(self.window.start).0), &[]).await;
        }
        let is_reached = self.target.map_or(all.has_ended, |target| all.served >= target);
        if is_reached && now > self.window.start {
            self.ended = Some(now);
            agents.standing(Standing { has_ended: true, ..own });
            agents.cue(&Cue::EndWindow, &[]).await;
            self.neighbour.inspect(|probe| probe.stop());
        }
        self.ended
    }

    /// A warning if the window reached its time limit first.
    pub(super) fn shortfall(&self) -> Option<String> {
        let count = self.target.filter(|_| self.ended.is_none())?;
        Some(if self.is_counting {
            text!("run-operations-missed", count)
        } else {
            text!("run-operations-uncounted")
        })
    }
}
