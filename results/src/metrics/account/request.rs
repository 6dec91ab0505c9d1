//! The parts of a request's time.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::message::text;

/// The mean time of a group of requests, from the scheduled start to the end. The fields from
/// `worker_us` to `other_us` add up to it. Those after them are details of these parts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RequestTime {
    /// The number of requests. It is an estimate in a trial with more than 20,000.
    pub count: f64,
    /// Waiting for a worker.
    pub worker_us: f64,
    /// Waiting in acquire while the key was held.
    pub key_held_us: f64,
    /// Waiting in acquire while the key was free.
    pub key_free_us: f64,
    /// Work under the lock; the whole hold if `round_trips_us` is `null`.
    pub work_us: f64,
    /// Round trips to the protected resource under the lock; `null` in runs of 0.4.0 and earlier.
    pub round_trips_us: Option<f64>,
    /// The release.
    pub release_us: f64,
    /// Steps outside the lock, such as a check of the stock. For an application, its whole reply.
    pub other_us: f64,
    /// The part of `worker_us` by which the load generator was late.
    pub late_start_us: f64,
    /// The number of times that the key was free, in acquire calls that met a holder.
    pub free_periods: f64,
    /// The part of `key_free_us` in acquire calls that never met a holder.
    pub unopposed_us: f64,
    /// How often a native lock slept before it tried again.
    pub sleeps: f64,
    /// The total length of those sleeps.
    pub asleep_us: f64,
    /// The time for which a native lock waited for a pooled connection.
    pub pool_us: f64,
    /// The part of `key_held_us` in which it held one lock, and waited for a second.
    #[serde(default)]
    pub second_lock_us: f64,
    /// The part of `key_held_us` in which it waited for a lock that it held itself.
    #[serde(default)]
    pub own_lock_us: f64,
    /// The part of `key_held_us` in which no client held the key, but a lock had stayed on the server.
    #[serde(default)]
    pub leftover_us: f64,
    /// The part of `other_us` in which it waited for a pooled connection.
    #[serde(default)]
    pub pool_before_lock_us: f64,
    /// The part of `other_us` that is the workload's `outside`.
    #[serde(default)]
    pub outside_work_us: f64,
}

/// One of the parts that add up to the time of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestPart {
    Worker,
    KeyHeld,
    KeyFree,
    Work,
    RoundTrips,
    Release,
    Other,
}

impl RequestPart {
    /// Every part, in the order in which a request passes through them.
    pub const ALL: [Self; 7] = [
        Self::Worker,
        Self::KeyHeld,
        Self::KeyFree,
        Self::Work,
        Self::RoundTrips,
        Self::Release,
        Self::Other,
    ];

    /// Its name as a message, for a lock or for an application.
    pub fn name(self, is_application: bool) -> String {
        match self {
            Self::Worker => text!("part-worker"),
            Self::KeyHeld => text!("part-key-held"),
            Self::KeyFree => text!("part-key-free"),
            Self::Work => text!("part-work"),
            Self::RoundTrips => text!("part-round-trips"),
            Self::Release => text!("part-release"),
            Self::Other if is_application => text!("part-application"),
            Self::Other => text!("part-other"),
        }
    }
}

impl RequestTime {
    /// The length of `part` in microseconds; 0 if it was not measured.
    pub fn part_us(&self, part: RequestPart) -> f64 {
        match part {
            RequestPart::Worker => self.worker_us,
            RequestPart::KeyHeld => self.key_held_us,
            RequestPart::KeyFree => self.key_free_us,
            RequestPart::Work => self.work_us,
            RequestPart::RoundTrips => self.round_trips_us.unwrap_or(0.0),
            RequestPart::Release => self.release_us,
            RequestPart::Other => self.other_us,
        }
    }

    pub fn total_us(&self) -> f64 {
        RequestPart::ALL.into_iter().map(|part| self.part_us(part)).sum()
    }

    /// The part of `key_held_us` in which another client held the first key.
    pub(crate) fn behind_holders_us(&self) -> f64 {
        (self.key_held_us - self.second_lock_us - self.own_lock_us - self.leftover_us).max(0.0)
    }

    /// Its work under the lock and outside it.
    pub(crate) fn all_work_us(&self) -> f64 {
        self.work_us + self.outside_work_us
    }

    /// The part of `other_us` that is calls to the protected resource.
    pub(crate) fn unlocked_calls_us(&self) -> f64 {
        (self.other_us - self.outside_work_us - self.pool_before_lock_us).max(0.0)
    }

    /// The time for which a request keeps its worker.
    pub fn service_us(&self) -> f64 {
        self.total_us() - self.worker_us
    }

    /// The mean of several groups, each weighted by its number of requests.
    pub(crate) fn merge(groups: &[&Self]) -> Self {
        let count: f64 = groups.iter().map(|group| group.count).sum();
        if count <= 0.0 {
            return Self::default();
        }

        let mean = |field: fn(&Self) -> f64| {
            groups.iter().map(|group| field(group) * group.count).sum::<f64>() / count
        };
        let has_round_trips = groups.iter().any(|group| group.round_trips_us.is_some());
        Self {
            count,
            worker_us: mean(|it| it.worker_us),
            key_held_us: mean(|it| it.key_held_us),
            key_free_us: mean(|it| it.key_free_us),
            work_us: mean(|it| it.work_us),
            round_trips_us: has_round_trips.then(|| mean(|it| it.part_us(RequestPart::RoundTrips))),
            release_us: mean(|it| it.release_us),
            other_us: mean(|it| it.other_us),
            late_start_us: mean(|it| it.late_start_us),
            free_periods: mean(|it| it.free_periods),
            unopposed_us: mean(|it| it.unopposed_us),
            sleeps: mean(|it| it.sleeps),
            asleep_us: mean(|it| it.asleep_us),
            pool_us: mean(|it| it.pool_us),
            second_lock_us: mean(|it| it.second_lock_us),
            own_lock_us: mean(|it| it.own_lock_us),
            leftover_us: mean(|it| it.leftover_us),
            pool_before_lock_us: mean(|it| it.pool_before_lock_us),
            outside_work_us: mean(|it| it.outside_work_us),
        }
    }
}
