//! The parts of the busiest key's time.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::message::text;

use crate::metrics::account::mean::mean;

/// The time of one key, as shares of the window that add up to 1.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct KeyTime {
    /// Its holder worked; the whole hold if `round_trips` is `null`.
    pub(crate) work: f64,
    /// Its holder waited for the protected resource; `null` in runs of 0.4.0 and earlier.
    pub round_trips: Option<f64>,
    /// Its holder waited for a lock, or had left it on the server.
    #[serde(default)]
    pub(crate) blocked: f64,
    /// It was free although a client wanted it.
    pub(crate) free_wanted: f64,
    /// It was free, and no client wanted it.
    pub(crate) idle: f64,
    /// Its acquisitions per second.
    pub(crate) per_second: f64,
    /// The rate of its requests times their work. It is absent under closed-loop load, and where a
    /// quota or a period limits the work.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub demand: Option<f64>,
}

/// One of the parts that add up to the time of a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyPart {
    Work,
    RoundTrips,
    Blocked,
    FreeWanted,
    Idle,
}

impl KeyPart {
    pub const ALL: [Self; 5] =
        [Self::Work, Self::RoundTrips, Self::Blocked, Self::FreeWanted, Self::Idle];

    /// Its name as a message.
    pub fn name(self) -> String {
        match self {
            Self::Work => text!("part-work"),
            Self::RoundTrips => text!("part-round-trips"),
            Self::Blocked => text!("part-blocked"),
            Self::FreeWanted => text!("part-free-wanted"),
            Self::Idle => text!("part-idle"),
        }
    }
}

impl KeyTime {
    /// The share of `part`; 0 if it was not measured.
    pub fn share(&self, part: KeyPart) -> f64 {
        match part {
            KeyPart::Work => self.work,
            KeyPart::RoundTrips => self.round_trips.unwrap_or(0.0),
            KeyPart::Blocked => self.blocked,
            KeyPart::FreeWanted => self.free_wanted,
            KeyPart::Idle => self.idle,
        }
    }

    /// The same with the whole hold as one part.
    #[must_use]
    pub fn undivided(self) -> Self {
        let work = self.work + self.share(KeyPart::RoundTrips) + self.blocked;
        Self { work, round_trips: None, blocked: 0.0, ..self }
    }

    /// The share of the time in which the key was held or wanted.
    pub fn busy(&self) -> f64 {
        1.0 - self.idle
    }

    /// The time of `part` for each acquisition of the key, in microseconds.
    pub fn turn_us(&self, part: KeyPart) -> f64 {
        if self.per_second > 0.0 { self.share(part) * 1e6 / self.per_second } else { 0.0 }
    }

    /// The mean of several trials; `None` if there are none.
    pub(super) fn merge(all: &[&Self]) -> Option<Self> {
        Some(Self {
            work: mean(all, |it| Some(it.work))?,
            round_trips: mean(all, |it| it.round_trips),
            blocked: mean(all, |it| Some(it.blocked))?,
            free_wanted: mean(all, |it| Some(it.free_wanted))?,
            idle: mean(all, |it| Some(it.idle))?,
            per_second: mean(all, |it| Some(it.per_second))?,
            demand: mean(all, |it| it.demand),
        })
    }
}
