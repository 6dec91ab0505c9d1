//! What the time account of a cell asks of a remedy: how likely each kind is to help, and how large it
//! must be.

use std::time::Duration;

use history::terms::remedy::RemedyKind;
use history::terms::segments::Segments;
use serde_json::{Value, json};

use crate::capacity::demand::{Demand, ceil_count, micros};
use crate::capacity::sizing::{KEY_BUSY, less_work};
use crate::cause::kind::Cause;
use crate::cause::{diagnose, share_of};
use crate::metrics::account::Account;
use crate::metrics::account::disturbance::Disturbance;
use crate::metrics::account::key::KeyPart;
use crate::metrics::bottleneck::Bottleneck;
use crate::run::CellResult;
use crate::run::scenario::search::Searched;
use crate::stats::percentiles::Percentile;

/// The least and the most by which a remedy multiplies the workers, or divides the work.
const FACTOR_MIN: f64 = 2.0;
const FACTOR_MAX: f64 = 8.0;
/// The factor by which segments relieve the key of a closed loop, which has no rate to size for.
const CLOSED_LOOP_RELIEF: f64 = 4.0;
/// The most workers that a remedy has in all, unless the scenario has more.
const WORKERS_MAX: u32 = 512;
/// Less work leaves this share of the SLO for everything else.
const SLO_HEADROOM: f64 = 0.3;
/// Shorter work is not worth a remedy, in microseconds.
const WORK_MIN_US: f64 = 500.0;

/// The likelihood of a setting that nothing speaks for. It is tried if there is room.
const UNLIKELY: f64 = 0.01;
/// Another lock or another server is tried only from this likelihood on.
const REPLACEMENT_MIN: f64 = 0.1;
/// The weight of a cause that a remedy eases, but does not remove.
const INDIRECT: f64 = 0.3;

/// The most workers for each of this many `instances` that a remedy may have instead of `workers`.
pub fn workers_max(workers: u32, instances: u32) -> u32 {
    ceil_count(FACTOR_MAX * f64::from(workers)).min(WORKERS_MAX / instances.max(1)).max(workers)
}

/// The need of one cell.
pub struct Need<'r> {
    cell: &'r CellResult,
    account: &'r Account,
    demand: Demand,
}

impl<'r> Need<'r> {
    /// The need of `cell`, whose keys and work `searched` describes; `None` without an account.
    pub fn of(cell: &'r CellResult, searched: &Searched) -> Option<Self> {
        let mut head = cell.head.clone();
        head.options.searched = Some(searched.clone());
        Some(Self { cell, account: cell.deciding_account()?, demand: Demand::of(&head) })
    }

    /// Roughly the share of the time to explain that a remedy of this `kind` concerns; `None` if it is
    /// not worth a trial.
    pub fn likelihood(&self, kind: RemedyKind) -> Option<f64> {
        use Bottleneck::{Connections, Fsync, HotKey, LockServer, Network, RetryDelay, ServerCpu};

        // The schedule of a job sets its rate, so nothing makes it faster.
        if self.cell.head.waits_for_ticks() {
            return self.may_mend_ticks(kind).then_some(1.0);
        }

        let of = |wanted: Cause| share_of(self.account, |cause| cause == wanted);
        let under =
            |limits: &[Bottleneck]| share_of(self.account, |it| limits.contains(&it.bottleneck()));
        let if_so = |condition: bool, share: f64| if condition { share } else { 0.0 };
        let on_key = if_so(diagnose(self.account).queues_at_key, 1.0 - under(&[HotKey]));
        let evidence = &self.account.evidence;

        let share = match kind {
            RemedyKind::MinimumHold | RemedyKind::ShorterLease | RemedyKind::Renewal => {
                return None;
            }
            // These spare requests the lock, whatever made it slow.
            RemedyKind::Rereading
            | RemedyKind::StaleValues
            | RemedyKind::LongerTtl
            | RemedyKind::TtlJitter
            | RemedyKind::AtomicScript => 1.0,
            RemedyKind::SingleAttempt => INDIRECT * (under(&[HotKey]) + on_key),
            RemedyKind::OrderedLocks => of(Cause::Events(Disturbance::Deadlock)),
            RemedyKind::ShorterRetry | RemedyKind::NotifyingLock => under(&[RetryDelay]),
            RemedyKind::MoreConnections => under(&[Connections]),
            RemedyKind::MoreWorkers => {
                of(Cause::Workers) + if_so(self.account.waits_for_workers(), INDIRECT)
            }
            RemedyKind::LongerTimeout => if_so(evidence.timeout_share > 0.0, INDIRECT),
            RemedyKind::ReentrantLock => of(Cause::OwnLock),
            RemedyKind::FairLock => {
                // Order shortens the longest waits for a key that can take its load.
                let has_tail = evidence.open_load && self.account.key_overload().is_none();
                let is_exclusive = self.account.busiest_key.is_some();
                of(Cause::Starvation) + if_so(has_tail && is_exclusive, INDIRECT * under(&[HotKey]))
            }
            RemedyKind::Segments => under(&[HotKey]) + INDIRECT * on_key,
            RemedyKind::NearerServer => under(&[Network]),
            RemedyKind::NearerReplicas => of(Cause::Replicas) + of(Cause::SlowWrites),
            RemedyKind::LocalServer => {
                let unknown = INDIRECT * under(&[Bottleneck::Unknown]);
                under(&[Network, LockServer, ServerCpu, Fsync]) + of(Cause::HolderLimit) + unknown
            }
            RemedyKind::LessWork => {
                under(&[HotKey]) + of(Cause::Work) + of(Cause::Workers) + of(Cause::HolderLimit)
            }
        };

        let is_replacement = matches!(
            kind,
            RemedyKind::ReentrantLock
                | RemedyKind::NotifyingLock
                | RemedyKind::FairLock
                | RemedyKind::LocalServer
        );
        (!is_replacement || share >= REPLACEMENT_MIN).then_some(share.max(UNLIKELY))
    }

    /// Whether a remedy of this `kind` concerns the ticks that a job missed or repeated.
    fn may_mend_ticks(&self, kind: RemedyKind) -> bool {
        let runs = self.cell.business.runs.unwrap_or_default();
        let has_fault = self.cell.head.has_fault();
        let is_blocked = has_fault && runs.missed > 0;
        match kind {
            RemedyKind::MinimumHold => !has_fault || runs.doubled > runs.overlapping,
            RemedyKind::ShorterLease => is_blocked,
            RemedyKind::Renewal => is_blocked || runs.overlapping > 0,
            _ => false,
        }
    }

    /// The factor by which the load of the busiest key must fall.
    fn relief(&self) -> f64 {
        let evidence = &self.account.evidence;
        if !evidence.open_load {
            return CLOSED_LOOP_RELIEF;
        }

        let held = self
            .account
            .busiest_key
            .map_or(0.0, |key| key.share(KeyPart::Work) + key.share(KeyPart::RoundTrips));
        let wanted = held * evidence.offered_per_second / evidence.served_per_second.max(1.0);
        (wanted / KEY_BUSY).max(FACTOR_MIN)
    }

    /// The option that splits the stock far enough, if the workload has one. `skew` is the Zipf exponent
    /// of its items.
    pub fn segments(&self, skew: f64) -> Option<Value> {
        let counts = self.demand.split(skew, self.relief())?;
        Some(json!({ "segments": Segments::shortest(&counts) }))
    }

    /// The option with little enough work for the key and for the SLO, if the workload states any work.
    pub fn less_work(&self) -> Option<Value> {
        if self.cell.head.has_logged_work() || self.demand.mean_work_us() < WORK_MIN_US {
            return None;
        }

        let name = self.cell.over_time.as_deref().and_then(|it| it.slo_percentile.as_deref());
        let tail_us =
            micros(self.demand.work_in_hold().quantile(1.0 - Percentile::of_slo(name).beyond()));
        let evidence = &self.account.evidence;
        let for_slo =
            evidence.slo_us.map_or(0.0, |slo_us| tail_us / ((1.0 - SLO_HEADROOM) * slo_us));
        // Behind one long hold the key looks overloaded, although it has time between such holds.
        let is_long_hold = diagnose(self.account).cause == Cause::Events(Disturbance::LongHold);
        let for_key = if evidence.open_load && !is_long_hold { self.relief() } else { FACTOR_MIN };

        let work = less_work(self.demand.work, 1.0 / for_key.max(for_slo).min(FACTOR_MAX))?;
        Some(json!({ self.demand.work_option: work }))
    }

    /// A TTL in whole seconds under which the expiries of a cache use half of what the SLO allows. `None` unless
    /// expiries of its `ttl` missed the SLO.
    pub fn ttl(&self, ttl: Duration) -> Option<Duration> {
        let name = self.cell.over_time.as_deref().and_then(|it| it.slo_percentile.as_deref());
        let excess = self.cell.expiries()?.late_share / Percentile::of_slo(name).beyond();
        let seconds = ceil_count(FACTOR_MIN * excess * ttl.as_secs_f64());
        (excess > 1.0).then(|| Duration::from_secs(seconds.into()))
    }

    /// The workers that each of this many `instances` needs, if that is more than `workers`.
    pub fn workers(&self, workers: u32, instances: u32) -> Option<u32> {
        let evidence = &self.account.evidence;
        let running = &evidence.running;
        let busy = evidence.offered_per_second * (running.service_us() - running.key_held_us) / 1e6;
        let needed = FACTOR_MIN * (busy / f64::from(instances)).max(workers.into());
        Some(ceil_count(needed).min(workers_max(workers, instances))).filter(|more| *more > workers)
    }

    /// A longer acquire timeout than `timeout`, if that has ended requests which could still be served.
    pub fn timeout(&self, timeout: Duration) -> Option<Duration> {
        let evidence = &self.account.evidence;
        let slo = evidence.slo_us.and_then(|slo_us| Duration::try_from_secs_f64(slo_us / 1e6).ok());
        let longer = slo.unwrap_or(timeout.mul_f64(FACTOR_MIN));
        (evidence.timeout_share > 0.0 && longer > timeout).then_some(longer)
    }
}
