//! Computes the segments, workers and hold time needed for a target rate, without changing
//! the distribution of requests.
//!
//! A segment is a part of an item's stock with its own lock. A probe is one trial of the search, at
//! one arrival rate.

use history::arrivals::traffic::Traffic;
use history::arrivals::work::Work;
use history::terms::segments::Segments;
use serde_json::Value;
use text::duration;

use crate::capacity::demand::{Demand, ceil_count, micros};
use crate::capacity::limit::Limit;
use crate::capacity::probe::{NextProbe, Probe};
use crate::capacity::scope::round;
use crate::capacity::search::{Confirmation, Replay};
use crate::capacity::splits::Service;
use crate::metrics::saturation::SATURATED;
use crate::run::capacity::Bottleneck::{
    Ceiling, Generator, HotKey, Network, RetryDelay, Slo, Violation, Workers,
};
use crate::run::capacity::{Footprint, ProbeSpec, ShorterHold, Sizing, Stage};
use crate::run::scenario::search::{Shape, WORKERS_MAX};

/// The utilisation that the hottest key is assumed to sustain within the SLO, if the search found
/// another bottleneck.
pub(crate) const KEY_BUSY: f64 = 0.5;
/// The most configurations to try. Each reduces the load of the hottest key by a further factor of
/// `GROWTH`.
const ATTEMPTS: u32 = 5;
const GROWTH: f64 = 1.2;
/// Splitting the stock gets a warning if it raises the share of buyers rejected as sold out by more
/// than this.
const SOLD_OUT_RISE: f64 = 0.05;

/// The standard deviations by which the number of busy workers may exceed its mean before an
/// arrival finds none free.
const BURST_DEVIATIONS: f64 = 2.0;
/// Near its limit, a key gathers waiters in bursts, which need this many times as many workers.
const WAITERS_FACTOR: f64 = 2.0;

/// A target rate for one cell.
pub(super) struct Target<'a> {
    pub(super) rate: f64,
    /// The multiple of a replay or a crowd that has this mean rate.
    pub(super) scale: Option<f64>,
    /// By what factor the peak exceeds the mean of a probe's window; 1 for a steady load.
    pub(super) peak_factor: f64,
    pub(super) shape: &'a Shape,
    pub(super) demand: Demand,
    pub(super) service: Service<'a>,
    /// The probe that confirmed the capacity.
    pub(super) best: &'a Probe,
    /// What limited the capacity.
    pub(super) limit: Limit,
}

/// By what factor the peak of `traffic` exceeds the rate that its probe `best` served on average.
pub(super) fn peak_factor(traffic: &Traffic, best: &Probe, slo_us: f64) -> f64 {
    // A crowd that comes within less than a second must still be served within the SLO.
    let traffic = traffic.at_rate(best.result.spec.rate);
    let rush = traffic.arrivals() / traffic.span().as_secs_f64().max(slo_us / 1e6);
    let served = best.result.served_per_second;
    if served > 0.0 { (traffic.peak_rate().max(rush) / served).max(1.0) } else { 1.0 }
}

/// The change to a scenario that removes a limit.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Remedy {
    /// Segments, or else a shorter hold.
    RelieveKey,
    AddWorkers,
}

impl Target<'_> {
    /// Predicts the configuration that the rate needs, and verifies it by probes unless the test
    /// set-up is the limit. `Err` is the probe that must run next.
    pub(super) fn size(&self, replay: &mut Replay<'_>) -> Result<Sizing, NextProbe> {
        let mut relief = self.relief();
        let mut headroom = 1.0;
        let mut sizing = self.predict(relief, headroom);
        if self.factor() <= 1.0 {
            let footprint = self.footprint(self.best);
            return Ok(Sizing { workers: self.shape.workers, verified: true, footprint, ..sizing });
        }

        let predicted_keys = sizing.keys;
        let limit = self.limit_at_target();
        sizing.limited_by = Some(limit.bottleneck);
        if sizing.needed_hold_us.is_some() || self.remedy(limit).is_none() {
            return Ok(sizing);
        }

        loop {
            // No probe can change the work that a log records.
            if sizing.shorter_hold.is_some() && self.demand.logged_work.is_some() {
                return Ok(Sizing { attempts: 0, ..sizing });
            }
            if sizing.workers > self.shape.target_workers_max {
                let capped = self.shape.target_workers_max < WORKERS_MAX;
                let limited_by = Some(if capped { Ceiling } else { Generator });
                return Ok(Sizing { limited_by, attempts: 0, ..sizing });
            }

            let next = self.probe(&sizing);
            let Confirmation { passed, probe } = replay.verify(next.spec).map_err(|_| next)?;
            sizing.attempts += 1;
            if passed {
                return Ok(self.confirmed(sizing, probe));
            }

            // Adjust the configuration to the bottleneck of the failed probe, or give up.
            sizing.limited_by = Some(probe.limit.bottleneck);
            let no_work_left = sizing.shorter_hold.as_ref().is_some_and(|it| it.work_us <= 0.0);

            // A narrow miss has too few late requests to show a cause, and a key with less load makes fewer
            // clients sleep, so the last remedy goes on.
            let is_narrow_miss = matches!(probe.limit.bottleneck, Slo | RetryDelay) && relief > 1.0;
            let remedy =
                if is_narrow_miss { Some(Remedy::RelieveKey) } else { self.remedy(probe.limit) };
            match remedy {
                _ if sizing.attempts == ATTEMPTS => return Ok(sizing),
                Some(Remedy::AddWorkers) => headroom *= 2.0,
                Some(Remedy::RelieveKey) if !no_work_left => {
                    relief = self.raise_relief(relief, &sizing);
                }
                _ => return Ok(sizing),
            }

            let Sizing { attempts, limited_by, .. } = sizing;
            let raised = self.predict(relief, headroom);
            sizing = Sizing { predicted_keys, limited_by, attempts, ..raised };
        }
    }

    /// The share of its time that the busiest key would have to work at the target rate, if it has too little.
    fn key_demand(&self) -> Option<f64> {
        let demand = self.best.account.as_ref()?.busiest_key?.demand? * self.factor();
        (demand > 1.0 && self.can_relieve_key()).then(|| round(demand))
    }

    /// Whether the capacity is only a bound that the host or a ceiling has set.
    fn is_bound(&self) -> bool {
        self.limit.bottleneck.hides_capacity() && self.limit.bottleneck != Workers
    }

    /// What limits the target rate. A key without enough time does, whatever has limited the capacity.
    fn limit_at_target(&self) -> Limit {
        let is_open = !self.is_bound() && self.limit.bottleneck != Violation;
        self.key_demand().filter(|_| is_open).map_or(self.limit, |_| Limit::unmeasured(HotKey))
    }

    /// The remedy for `limit` that a probe can try.
    fn remedy(&self, limit: Limit) -> Option<Remedy> {
        self.fitting(limit).filter(|remedy| *remedy == Remedy::AddWorkers || self.can_relieve_key())
    }

    /// The remedy that fits `limit`; `None` if neither does. Distance lengthens every request but
    /// queues none, so its remedy is that of the place where they queue. A key with less load makes fewer
    /// clients sleep, which helps every family of a captured service. A single delay is easier to change.
    fn fitting(&self, limit: Limit) -> Option<Remedy> {
        match limit.bottleneck {
            HotKey => Some(Remedy::RelieveKey),
            RetryDelay if self.service.is_captured() => Some(Remedy::RelieveKey),
            Network if limit.queues_at_key => Some(Remedy::RelieveKey),
            Workers | Network => Some(Remedy::AddWorkers),
            _ => None,
        }
    }

    /// Whether workers share keys whose number or hold time a probe can change.
    const fn can_relieve_key(&self) -> bool {
        self.shape.skew.is_some() && !self.demand.is_application
    }

    /// The target rate as a multiple of the measured capacity.
    fn factor(&self) -> f64 {
        self.rate / self.best.result.spec.rate
    }

    /// The factor by which the load of the hottest key must be divided to reach the target rate; at
    /// most 1 if that key can take the load.
    fn relief(&self) -> f64 {
        let expected =
            (self.best.key_busy.unwrap_or(0.0) * self.peak_factor).min(1.0) * self.factor();
        if self.factor() <= 1.0 {
            1.0
        } else if self.fitting(self.limit) == Some(Remedy::RelieveKey) {
            self.factor()
        } else if self.is_bound() && !self.demand.is_application {
            self.key_demand().map_or(1.0, |demand| demand / KEY_BUSY)
        } else if self.key_demand().is_some() || expected >= SATURATED {
            (expected / KEY_BUSY).min(self.factor())
        } else {
            1.0
        }
    }

    /// Raises `relief` until the configuration differs from the one that `failed`. Segment counts
    /// are integers, so one step may not change it.
    fn raise_relief(&self, relief: f64, failed: &Sizing) -> f64 {
        let mut relief = relief * GROWTH;
        while failed.keys.is_some() && self.predict(relief, 1.0).keys == failed.keys {
            relief *= GROWTH;
        }
        relief
    }

    /// The configuration that divides the load of the hottest key by `relief`, with `headroom`
    /// times the workers that it should need.
    fn predict(&self, relief: f64, headroom: f64) -> Sizing {
        let Shape { skew, instances, .. } = *self.shape;

        // `Some(None)` means that the key needs relief, but its stock cannot be split.
        let split = match skew {
            Some(skew) if relief > 1.0 && self.can_relieve_key() => {
                Some(self.demand.split(skew, relief))
            }
            _ => None,
        };
        let splits = split.as_ref().and_then(|_| self.service.splits(relief)).unwrap_or_default();
        let needs_hold = matches!(split, Some(None)) && splits.is_empty();
        let shorter_hold = needs_hold.then(|| self.shorter_hold(relief));
        let shortened = if shorter_hold.is_some() { relief } else { 1.0 };

        // Little's law gives the mean number of busy workers, which must suffice for the peak. Each
        // instance has its own bursts.
        let busy_workers = self.best.busy_workers * self.factor() / shortened;
        let mean = busy_workers * self.peak_factor / f64::from(instances);
        let waiters = if split.is_some() { WAITERS_FACTOR } else { 1.0 };
        let needed = waiters * (mean + BURST_DEVIATIONS * mean.sqrt());
        let least = f64::from(self.shape.workers / instances);
        let workers = ceil_count(needed.max(least) * headroom).saturating_mul(instances);

        let keys = match &split {
            _ if !splits.is_empty() => Some(self.shape.keys + self.service.added_keys(&splits)),
            Some(counts) => counts.as_ref().map(|counts| counts.iter().sum()),
            None if self.demand.is_application => Some(self.shape.keys),
            None if skew.is_none() && self.factor() > 1.0 => Some(workers),
            None => Some(self.shape.keys),
        };

        Sizing {
            rate: self.rate,
            scale: self.scale,
            predicted_keys: keys,
            keys,
            workers,
            verified: false,
            limited_by: None,
            attempts: 0,
            segments: split.flatten().as_deref().map(Segments::shortest),
            sold_out: None,
            shorter_hold,
            busy_workers: Some(busy_workers),
            needed_hold_us: self.needed_hold_us(relief),
            key_demand: self.key_demand(),
            splits,
            footprint: None,
        }
    }

    /// What a capture uses at the target rate, as a `probe` at that or a higher rate shows.
    fn footprint(&self, probe: &Probe) -> Option<Footprint> {
        let share = self.rate / probe.result.spec.rate;
        let server_cpu = probe.account.as_ref().and_then(|it| it.evidence.lock_server.cpu);

        // At a higher rate, more of the requests that try their lock only once go on without it.
        let holders = self.rate * self.demand.mean_work_us() / 1e6;
        let in_flight = (probe.busy_workers * share).max(holders.min(self.shape.keys.into()));
        self.service.is_captured().then(|| Footprint {
            in_flight: round(in_flight),
            peak_in_flight: round(in_flight * self.peak_factor),
            server_cpu: server_cpu.map(|cpu| round(cpu * share)),
            connections: probe.connections,
        })
    }

    /// The hold time at which the lock of an application carries `relief` times its load.
    fn needed_hold_us(&self, relief: f64) -> Option<f64> {
        let hold = self.best.traced.as_ref()?;
        (relief > 1.0).then(|| hold.hold_us as f64 / relief)
    }

    /// The hold time that lowers the load of the key by the factor `relief`. Only the work shrinks:
    /// resource accesses and the handoff, at least a round trip, take as long as before.
    fn shorter_hold(&self, relief: f64) -> ShorterHold {
        let Demand { work_option, work, works_per_hold, logged_work, .. } = self.demand;
        let current_work_us = self.demand.mean_work_us();

        // The median hold says nothing about the accesses if the work varies.
        let accesses = if self.demand.work_varies() {
            self.best.costs.map_or(0.0, |costs| costs.round_trips_ns as f64 / 1e3)
        } else {
            (self.best.hold_us - current_work_us).max(0.0)
        };
        let current_hold_us = current_work_us + accesses;
        let turn = (current_hold_us + self.best.round_trip_us) / relief;
        let work_us = two_digits((turn - self.best.round_trip_us - accesses) / works_per_hold);

        let share = round(work_us * works_per_hold / current_work_us.max(1.0));
        ShorterHold {
            option: work_option.to_owned(),
            work_us,
            hold_us: work_us * works_per_hold + accesses,
            current_hold_us,
            verified: false,
            distribution: if logged_work.is_none() { shortened(work, share) } else { None },
            share_of_logged: logged_work.and(Some(share)),
        }
    }

    /// The probe that tests `sizing`.
    fn probe(&self, sizing: &Sizing) -> NextProbe {
        let Sizing { rate, keys, workers, segments, shorter_hold, splits, .. } = sizing.clone();
        let stage = if shorter_hold.is_some() { Stage::ShorterHold } else { Stage::Target };
        let work = shorter_hold.map(|hold| {
            let constant = || work_option(hold.work_us).into();
            (hold.option, hold.distribution.unwrap_or_else(constant))
        });
        let segments = segments.map(|it| ("segments".to_owned(), serde_json::json!(it)));
        NextProbe {
            spec: ProbeSpec { stage, rate, keys: keys.unwrap_or(self.shape.keys), workers },
            option: work.or(segments).or_else(|| self.service.option(&splits)),
        }
    }

    /// Marks `sizing` as verified by `probe`. If it needs a shorter hold, only that is marked,
    /// because the workload as configured does not reach the rate.
    fn confirmed(&self, mut sizing: Sizing, probe: &Probe) -> Sizing {
        sizing.busy_workers = Some(probe.busy_workers);
        if let Some(hold) = &mut sizing.shorter_hold {
            hold.verified = true;
            return Sizing { limited_by: Some(HotKey), ..sizing };
        }

        let easier = sizing.segments.is_some() && probe.refused > self.best.refused + SOLD_OUT_RISE;
        let sold_out = easier.then_some(probe.refused);
        Sizing {
            verified: true,
            limited_by: None,
            sold_out,
            footprint: self.footprint(probe),
            ..sizing
        }
    }
}

/// Rounds a time in microseconds down to two significant digits.
fn two_digits(micros: f64) -> f64 {
    let step = 10_f64.powf((micros.max(10.0).log10() - 1.0).floor());
    (micros.max(0.0) / step).floor() * step
}

/// A time in microseconds as the value of a workload's option.
pub fn work_option(micros: f64) -> String {
    if (1.0..1e3).contains(&micros) { format!("{micros}us") } else { format!("{}ms", micros / 1e3) }
}

/// The option for this `share` of `work`; `None` if too little is left.
pub(crate) fn less_work(work: Work, share: f64) -> Option<Value> {
    if !work.is_constant() {
        return shortened(work, share);
    }
    let work_us = two_digits(share * micros(work.median()));
    (work_us > 0.0).then(|| work_option(work_us).into())
}

/// The option for this `share` of a varying `work`; `None` if it is constant, or too little is left.
fn shortened(work: Work, share: f64) -> Option<Value> {
    let Value::Object(percentiles) = work.to_value() else { return None };
    let shorten = |(name, value): (String, Value)| {
        let (nanos, _) = duration::read(value.as_str()?)?;
        let micros = two_digits(share * nanos / 1e3);
        (micros > 0.0).then(|| (name, work_option(micros)))
    };
    percentiles.into_iter().map(shorten).collect()
}
