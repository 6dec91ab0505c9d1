//! What a cell says about a replay or a crowd, and the arrivals that follow from it.

use std::time::Duration;

use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;
use serde::{Deserialize, Serialize};
use text::quantity::significant;

use crate::arrivals::profile::Misreading;
use crate::arrivals::recording::{Recording, Summary};
use crate::arrivals::scaling::same_key;
use crate::arrivals::scaling::service::Service;
use crate::arrivals::visits::{Request, Visit, Visits};

/// The significant digits of a saved multiple.
const SCALE_DIGITS: usize = 4;

/// A seed salt, which makes the times of arrivals independent of their keys and durations.
const TIME_SALT: u64 = 0x0061_7272_6976_616c;

/// A load with a finite list of arrivals. None of them is due during the warm-up.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Traffic {
    /// The rows of a log.
    Replay(Replay),
    /// Users who each arrive once.
    Crowd(Crowd),
}

/// The replay of a recording.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Replay {
    /// The recording.
    pub recording: Summary,
    /// The mean number of arrivals for each row.
    pub scale: f64,
    /// How the cell replays it.
    #[serde(default, skip_serializing_if = "Rules::are_default")]
    pub rules: Rules,
}

/// How a cell replays a recording. The defaults are the rules of the runs that 0.5.0 saved.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rules {
    /// What a scale above 1 adds.
    pub copies: Copies,
    /// Whether the workload has as many keys as the arrivals need, and not a number of its own.
    pub adds_keys: bool,
    /// Whether the window goes on until all arrivals have their answers.
    pub awaits_queue: bool,
    /// The round trips that a trial adds to each hold, and that the recording has already, in
    /// microseconds.
    pub round_trips_us: u64,
}

impl Rules {
    /// The rules for a `recording`, unless a scenario sets others.
    pub fn of(recording: &Recording) -> Self {
        match recording.whole_log {
            Some(_) => Self { copies: Copies::NewUsers, awaits_queue: true, ..Self::default() },
            None => Self::default(),
        }
    }

    fn are_default(&self) -> bool {
        *self == Self::default()
    }
}

/// What the copies of a row stand for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Copies {
    /// Further users, who want what those of the log suggest.
    NewUsers,
    /// Further requests for the same key in the same second.
    #[default]
    SameKey,
}

impl Copies {
    /// The values by their names in a scenario.
    pub const NAMED: &[(&str, Self)] =
        &[("new-users", Self::NewUsers), ("same-key", Self::SameKey)];
}

/// Users who arrive independently of each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Crowd {
    /// The number of users.
    pub users: u64,
    /// The time in which they arrive, in milliseconds. With 0, all arrive at once.
    pub within_ms: u64,
}

impl Traffic {
    /// The name used in scenarios and results.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Replay(_) => "replay",
            Self::Crowd(_) => "crowd",
        }
    }

    /// The expected number of arrivals.
    pub fn arrivals(&self) -> f64 {
        match self {
            Self::Replay(replay) => replay.recording.rows as f64 * replay.scale,
            Self::Crowd(crowd) => crowd.users as f64,
        }
    }

    /// The time from the start of the measured window in which they are due; at least 1 ms.
    pub fn span(&self) -> Duration {
        let span_ms = match self {
            Self::Replay(replay) => replay.recording.window_ms,
            Self::Crowd(crowd) => crowd.within_ms,
        };
        Duration::from_millis(span_ms.max(1))
    }

    /// The arrivals per second during [`Self::span`].
    pub fn mean_rate(&self) -> f64 {
        self.arrivals() / self.span().as_secs_f64()
    }

    /// The arrivals in the busiest second.
    pub fn peak_rate(&self) -> f64 {
        match self {
            Self::Replay(replay) => (replay.recording.peak as f64 * replay.scale).ceil(),
            Self::Crowd(_) => self.mean_rate().min(self.arrivals()).ceil(),
        }
    }

    /// The recording that it replays, if any.
    pub const fn recording(&self) -> Option<&Summary> {
        match self {
            Self::Replay(replay) => Some(&replay.recording),
            Self::Crowd(_) => None,
        }
    }

    /// Why it supports no answer, if it replays a capture that is in doubt.
    pub fn misreading(&self) -> Option<&Misreading> {
        self.recording()?.misreading.as_deref()
    }

    /// Whether a trial ends when all its arrivals have their answers.
    pub const fn awaits_answers(&self) -> bool {
        match self {
            Self::Replay(replay) => replay.rules.awaits_queue,
            Self::Crowd(_) => true,
        }
    }

    /// The arrivals of a trial with this `seed` whose window lasts for `measure`. A replay needs
    /// its `recording`, and has no arrivals without it.
    pub fn visits(&self, recording: Option<&Recording>, seed: u64, measure: Duration) -> Visits {
        let seed = SplitMix64::seed_from_u64(seed ^ TIME_SALT).random();
        let span_ns = u64::try_from(self.span().as_nanos()).unwrap_or(u64::MAX);

        let is_due = |visit: &Visit| u128::from(visit.due_ns()) < measure.as_nanos();

        let mut visits = match (self, recording) {
            (Self::Replay(replay), Some(recording)) if let Some(service) = recording.service() => {
                let mut requests = replay.requests(service, seed);
                requests.retain(|request| is_due(&request.visit));
                return Visits::of_requests(requests).of_families(recording.rows.families.clone());
            }
            (Self::Replay(replay), Some(recording)) => replay.visits(recording, span_ns, seed),
            (Self::Replay(_), None) => Vec::new(),
            (Self::Crowd(crowd), _) => crowd.visits(seed),
        };
        visits.retain(is_due);
        Visits::sorted(visits).of_families(recording.map_or_default(|it| it.rows.families.clone()))
    }

    /// The mean rate that a capacity search calls 1x: that of the log, whatever `scale` the scenario
    /// has, or that of the crowd.
    pub fn unit_rate(&self) -> f64 {
        match self {
            Self::Replay(replay) => self.mean_rate() / replay.scale,
            Self::Crowd(_) => self.mean_rate(),
        }
    }

    /// The multiple of it that has this mean `rate`.
    pub fn scale_at(&self, rate: f64) -> f64 {
        significant(rate / self.unit_rate(), SCALE_DIGITS)
    }

    /// The multiple of this traffic that has this mean `rate`.
    #[must_use]
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is a count")]
    pub fn at_rate(&self, rate: f64) -> Self {
        match self {
            Self::Replay(replay) => {
                Self::Replay(Replay { scale: self.scale_at(rate), ..replay.clone() })
            }
            Self::Crowd(crowd) => {
                let users = (rate * self.span().as_secs_f64()).round() as u64;
                Self::Crowd(Crowd { users: users.max(1), ..*crowd })
            }
        }
    }
}

impl Replay {
    fn adds_users(&self) -> bool {
        self.scale > 1.0 && self.rules.copies == Copies::NewUsers
    }

    fn requests(&self, service: &Service, seed: u64) -> Vec<Request> {
        let mut requests = service.scaled(self.scale, self.adds_users(), seed);
        for request in &mut requests {
            request.shorten(Duration::from_micros(self.rules.round_trips_us));
        }
        requests
    }

    fn visits(&self, recording: &Recording, span_ns: u64, seed: u64) -> Vec<Visit> {
        let mut visits = if self.adds_users() {
            [&recording.rows[..], &recording.users().copies(self.scale, seed)].concat()
        } else {
            same_key::scaled(&recording.rows, span_ns, self.scale, seed)
        };

        let round_trips = Duration::from_micros(self.rules.round_trips_us);
        if !round_trips.is_zero() {
            for visit in &mut visits {
                let work = visit.work().map(|hold| hold.saturating_sub(round_trips));
                *visit = Visit::new(visit.due_ns(), visit.key(), work);
            }
        }
        visits
    }
}

impl Crowd {
    fn visits(self, seed: u64) -> Vec<Visit> {
        let mut random = SplitMix64::seed_from_u64(seed);
        let within_ns = self.within_ms.saturating_mul(1_000_000).max(1);
        (0..self.users).map(|_| Visit::new(random.random_range(0..within_ns), None, None)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_mins(1);

    #[test]
    fn a_crowd_has_exactly_its_users_within_its_time() {
        let crowd = Traffic::Crowd(Crowd { users: 50_000, within_ms: 2_000 });
        let visits = crowd.visits(None, 1, MINUTE);

        let seconds: Vec<_> = visits.seconds().map(<[_]>::len).collect();
        assert_eq!((visits.len(), seconds.len()), (50_000, 2));
        assert!(seconds[0].abs_diff(25_000) < 500, "{seconds:?}");
        assert_eq!(visits, crowd.visits(None, 1, MINUTE));
        assert_ne!(visits, crowd.visits(None, 2, MINUTE));
    }

    #[test]
    fn the_peak_of_a_short_crowd_is_its_users() {
        let crowd = Traffic::Crowd(Crowd { users: 300, within_ms: 0 });
        assert_eq!(crowd.peak_rate().to_string(), "300");
        assert!(crowd.visits(None, 1, MINUTE).iter().map(|it| it.due_ns()).eq([0; 300]));
    }

    #[test]
    fn a_shorter_window_leaves_out_the_later_arrivals() {
        let crowd = Traffic::Crowd(Crowd { users: 1_000, within_ms: 2_000 });
        let whole = crowd.visits(None, 1, MINUTE);
        let cut = crowd.visits(None, 1, Duration::from_secs(1));
        assert_eq!(Some(&*cut), whole.seconds().next());
    }
}
