//! Places the ticks of a job in the window of a trial.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::conditions::{Conditions, NATURAL_PERIODS};
use crate::arrivals::work::Work;

/// The default skew of a job without a marker, as a share of its interval.
pub const SKEW_SHARE: f64 = 0.1;
/// The idle seconds that remain between two ticks.
const GAP: f64 = 0.4;
/// The share of the runs that must end before the next tick.
const NEARLY_ALL: f64 = 0.9999;

/// The options of a job that concern its period.
#[derive(Debug, Clone, Copy)]
pub struct JobCycle {
    /// The interval of its ticks.
    pub every: Duration,
    /// The time after a tick within which the nodes wake; `None` if requests do not wait for a tick.
    pub skew: Option<Duration>,
    /// How long a run works.
    pub work: Work,
    /// The time for which it keeps its lock at least.
    pub least_hold: Duration,
    /// How long a node waits for the lock, if it then runs the job again.
    pub wait: Duration,
    /// The nodes that may run it in turn.
    pub nodes: u32,
}

/// When the ticks of a trial are due.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct TickStaging {
    /// The real interval.
    pub period: f64,
    /// The interval in this trial.
    pub every: f64,
    /// The moment of tick 0, which precedes the load.
    origin: f64,
    /// Whether requests wait for the next tick, instead of asking for the current one.
    pub(crate) waits: bool,
    /// The moment of the only tick in the window, if it stands for one in each period.
    pub weighted: Option<f64>,
    /// The time for which a run of this trial keeps its lock at least.
    pub least_hold: Duration,
}

impl JobCycle {
    /// How long a usual run keeps its lock.
    pub fn usual_hold(&self) -> Duration {
        self.work.median().max(self.least_hold)
    }

    /// `least_hold` without the part in which no node asks for the lock.
    fn contested_hold(&self) -> Duration {
        let woken = self.skew.unwrap_or_default() + self.wait + Duration::from_secs_f64(GAP);
        let is_idle_later = self.skew.is_some() && self.least_hold + woken <= self.every;
        if is_idle_later { self.least_hold.min(woken) } else { self.least_hold }
    }

    /// The interval of ticks without their idle time.
    fn busy(&self) -> f64 {
        let hold = self.work.quantile(NEARLY_ALL).max(self.contested_hold());
        let in_turn = hold.saturating_mul(self.nodes).min(self.wait + hold).as_secs_f64();
        (self.skew.unwrap_or_default().as_secs_f64() + in_turn + GAP).min(self.every.as_secs_f64())
    }

    /// Only the tick after a fault shows what that has cost.
    pub(super) fn window_needed(&self, trial: &Conditions) -> f64 {
        self.busy() + trial.incidents.first().map_or(0.0, |at| at + self.every.as_secs_f64())
    }

    pub(super) fn stage(&self, trial: &Conditions) -> TickStaging {
        let period = self.every.as_secs_f64();
        let waits = self.skew.is_some();
        let repeats = trial.incidents.is_empty();
        let skips_idle_time = waits && repeats && trial.window < NATURAL_PERIODS * period;
        let every = if skips_idle_time { self.busy() } else { period };

        let first = trial.incidents.first().copied().unwrap_or(GAP / 2.0);
        let origin = first - ((first + trial.warmup) / every + 1.0).ceil() * every;
        let weighted = (!waits && repeats && first + period >= trial.window).then_some(first);
        let least_hold = if every < period { self.contested_hold() } else { self.least_hold };
        TickStaging { period, every, origin, waits, weighted, least_hold }
    }
}

impl TickStaging {
    /// The tick of a request with this `scheduled` start, which a worker has `taken`.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is positive")]
    pub fn tick_of(&self, scheduled: f64, taken: f64) -> u64 {
        let current = |moment: f64| ((moment - self.origin) / self.every) as u64;
        if self.waits { current(taken) + 1 } else { current(scheduled) }
    }

    /// When `tick` is due.
    pub fn moment_of(&self, tick: u64) -> f64 {
        self.origin + tick as f64 * self.every
    }
}
