//! Generates the cases: a disturbance at a step, with a rival and a state of the item.

use itertools::{Itertools as _, iproduct};
use results::audit::message::{Code, Message};
use strategies::strategy::BackendKind;
use workloads::internal::Terms;

use crate::application::commands::Verb;
use crate::application::wire::Target;
use crate::audit::application::profile::{Pairing, Profile};
use crate::audit::application::stage::Stage;
use crate::audit::application::trace::Step;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Disturbance {
    /// The step is held back while a rival buys.
    LateCommand,
    LateCommit,
    /// The same, and the rival is the same buyer.
    Resubmission,
    /// It is held back until the rival's acquire has timed out.
    SlowHolder,
    /// It is held back until the lease has ended.
    Overrun,
    /// Meanwhile Redis loses what the request has written.
    Failover,
    LostReply,
    Crash,
    /// The lock's server does not answer.
    Stall,
    /// It resets every connection.
    Outage,
}

impl Disturbance {
    /// Whether it is more than a delay.
    pub(super) const fn is_fault(self) -> bool {
        !matches!(self, Self::LateCommand | Self::LateCommit | Self::Resubmission)
    }

    /// Whether the holder loses its lock, which no lock with a lease can prevent.
    pub(super) const fn takes_lock(self) -> bool {
        matches!(self, Self::Overrun | Self::Failover)
    }

    /// The event in a timeline that shows it.
    pub(super) const fn event(self) -> Code {
        match self {
            Self::Failover => Code::ReplacedByReplica,
            Self::LostReply => Code::ReplyLost,
            Self::Crash => Code::Crashed,
            Self::Stall => Code::ServerStalls,
            Self::Outage => Code::ServerResets,
            _ => Code::RequestHeld,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Buyers {
    /// Whether the rival is the same buyer.
    pub(super) are_same: bool,
    /// The calls that the item has had before; in a sale, the purchases of the buyer.
    pub(super) earlier: Vec<u8>,
    pub(super) stock: u32,
}

impl Buyers {
    pub(super) fn two(terms: &Terms, stock: u32) -> Self {
        Self { are_same: false, earlier: Vec::new(), stock: stock.min(terms.stock().unwrap_or(1)) }
    }

    /// The rival of `buyer`.
    pub(super) fn rival(&self, stage: &Stage<'_>, buyer: u32) -> u32 {
        if self.are_same { buyer } else { stage.buyer() }
    }

    /// One who may buy one more unit.
    pub(super) fn same(terms: &Terms) -> Self {
        let limit = terms.per_user().unwrap_or(1);
        Self { are_same: true, earlier: vec![0; limit as usize - 1], ..Self::two(terms, limit + 1) }
    }
}

#[derive(Clone)]
pub(super) struct RaceCase {
    pub(super) disturbance: Disturbance,
    pub(super) buyers: Buyers,
    /// `None` if the disturbance comes before or after the whole request.
    pub(super) step: Option<Step>,
}

/// Whether the situation of a case occurred.
pub(super) enum Occurrence {
    /// With what the application did in it.
    Shown(Message),
    /// With the remedy.
    Missed(Code),
    /// Why it cannot occur.
    Impossible(Message),
}

/// What was seen while a case was played.
pub(super) struct Played {
    pub(super) occurrence: Occurrence,
    /// What would explain a violation.
    pub(super) cause: Option<Message>,
    /// Whether a lease may have ended, although the case needs it to last.
    pub(super) may_have_overrun: bool,
    /// Whether further cases would only repeat a long wait.
    pub(super) is_enough: bool,
}

impl From<Occurrence> for Played {
    fn from(occurrence: Occurrence) -> Self {
        Self { occurrence, cause: None, may_have_overrun: false, is_enough: false }
    }
}

impl RaceCase {
    pub(super) fn target(&self) -> Target {
        self.step.as_ref().map_or(Target::Critical, |step| step.target.clone())
    }

    /// Whether a request may do without its step, such as one that fills a cache.
    pub(super) fn is_optional(&self, profile: &Profile) -> bool {
        self.step.as_ref().is_some_and(|step| {
            !step.shape.is_critical()
                && step.shape.verb != Verb::Commit
                && !profile.next.shapes().contains(&step.shape)
        })
    }

    pub(super) fn situation(&self, profile: &Profile) -> Message {
        let code = match (self.disturbance, self.buyers.are_same) {
            (Disturbance::LateCommand, _) => Code::RivalBuys,
            (Disturbance::LateCommit, _) => Code::RivalBuysAtCommit,
            (Disturbance::Resubmission, _) | (Disturbance::SlowHolder, true) => Code::SameBuyerBuys,
            (Disturbance::SlowHolder, false) => Code::RivalWaits,
            (Disturbance::Overrun, false) => Code::RivalBuysAfterLease,
            (Disturbance::Overrun, true) => Code::SameBuyerAfterLease,
            (Disturbance::Failover, false) => Code::RivalBuysAfterFailover,
            (Disturbance::Failover, true) => Code::SameBuyerAfterFailover,
            (Disturbance::LostReply, _) => Code::CommitReplyLost,
            (Disturbance::Crash, _) => Code::KilledInPurchase,
            (outage @ (Disturbance::Stall | Disturbance::Outage), _) => {
                return outage.event().with(profile.lock_server().map(BackendKind::backend_name));
            }
        };
        code.into()
    }
}

/// The steps to which `disturbance` applies, or why there are none. `ends_leases` is whether a lease can be
/// ended without waiting for it.
fn steps(
    disturbance: Disturbance,
    profile: &Profile,
    ends_leases: bool,
) -> Result<Vec<Option<Step>>, Code> {
    let changes = profile.first.changes();
    let guarded = profile.first.guarded();
    let has_lock = !profile.first.locks.is_empty();
    let steps = match disturbance {
        Disturbance::LateCommand => {
            changes.filter(|step| step.shape.verb != Verb::Commit).collect_vec()
        }
        Disturbance::LateCommit => changes.filter(|step| step.shape.verb == Verb::Commit).collect(),
        Disturbance::Resubmission => changes.collect(),
        Disturbance::SlowHolder | Disturbance::Overrun if profile.has_no_lock() => {
            return Err(Code::TakesNoLock);
        }
        Disturbance::Overrun if has_lock && ends_leases => guarded,
        Disturbance::Failover if !has_lock => {
            // What a failover loses then is a write.
            let mut later = changes.skip_while(|step| step.shape.backend != BackendKind::Redis);
            return later
                .next()
                .map(|_| vec![later.find(|step| step.shape.is_sql())])
                .ok_or(Code::UsesNoServer);
        }
        Disturbance::SlowHolder | Disturbance::Overrun | Disturbance::Failover => {
            guarded.into_iter().take(1).collect()
        }
        Disturbance::LostReply => {
            changes.filter(|step| step.is_durable && !step.is_of_lock).collect()
        }
        Disturbance::Crash => {
            // A crash before the first leaves nothing behind, and one within a transaction equals one at its end.
            let durable = changes.filter(|step| step.is_durable).collect_vec();
            durable[usize::from(durable.len() > 1)..].to_vec()
        }
        Disturbance::Stall | Disturbance::Outage => {
            let server = profile.lock_server().ok_or(Code::UsesNoServer)?;
            // A request that reads its session first fails there, so its acquire also fails by itself.
            let first = profile
                .next
                .shapes()
                .find(|shape| shape.backend == server && shape.verb != Verb::Poll);
            let acquire = profile
                .next
                .redis_acquire()
                .filter(|step| disturbance == Disturbance::Outage && Some(&step.shape) != first);
            return Ok(acquire.map(Some).into_iter().chain([None]).collect());
        }
    };
    // Pairs multiply the cases. At an acquire that begins a request, or a release that ends it, the
    // request has done nothing or everything.
    let all = profile.first.steps().collect_vec();
    let ends = all.iter().take(1).chain(all.iter().rev().take_while(|step| step.is_of_lock));
    let is_at_end =
        |step: &Step| step.is_of_lock && ends.clone().any(|end| end.target == step.target);
    let steps =
        steps.into_iter().min_set_by_key(|step| profile.pairing.is_some() && is_at_end(step));
    if steps.is_empty() { Err(Code::NoCommit) } else { Ok(steps.into_iter().map(Some).collect()) }
}

/// Who plays the named requests of `pairing`; nobody if other pairs cover `disturbance`.
fn users_of(
    disturbance: Disturbance,
    profile: &Profile,
    pairing: &Pairing,
) -> Result<Vec<Buyers>, Code> {
    let applies = match disturbance {
        Disturbance::LateCommand | Disturbance::LateCommit => !pairing.is_one_user,
        Disturbance::Resubmission if !pairing.is_one_user => return Err(Code::NamesNoUser),
        Disturbance::Overrun if !profile.has_no_lock() && !profile.first.may_have_lease() => {
            return Err(Code::LockHasNoLease);
        }
        _ => true,
    };
    Ok(Vec::from_iter(applies.then(|| Buyers {
        are_same: pairing.is_one_user,
        earlier: pairing.earlier.clone(),
        stock: 0,
    })))
}

/// The parts of `profile` that get `disturbance`, in order.
pub(super) fn parts(disturbance: Disturbance, profile: &Profile) -> Vec<&Profile> {
    // How a request reacts to a fault shows best against itself.
    let all =
        profile.parts().iter().sorted_by_key(|part| disturbance.is_fault() && part.is_mixed());
    if disturbance != Disturbance::Crash {
        return all.collect();
    }
    // A crash costs a restart, so the same commands get it in only one state. A single commit leaves
    // nothing half done for another request to meet.
    let commits = |part: &Profile| {
        part.first.changes().filter(|step| step.is_durable && !step.is_of_lock).count()
    };
    all.filter(|part| !part.is_mixed() || commits(part) > 1)
        .unique_by(|part| (part.calls(), part.first.changes().map(|step| step.shape).collect_vec()))
        .collect()
}

/// The cases for `disturbance`, or why it does not apply.
pub(super) fn generate(
    disturbance: Disturbance,
    terms: &Terms,
    profile: &Profile,
    ends_leases: bool,
) -> Result<Vec<RaceCase>, Code> {
    let last_unit = Buyers::two(terms, 1);
    let several = Buyers::two(terms, 2);
    let same = Buyers::same(terms);
    let has_limit = terms.per_user().is_some();
    let of_sale = || {
        Ok(match disturbance {
            Disturbance::LateCommand | Disturbance::LateCommit => vec![last_unit, several],
            Disturbance::Resubmission if !has_limit => return Err(Code::NoLimitPerUser),
            Disturbance::Resubmission | Disturbance::LostReply | Disturbance::Crash => vec![same],
            _ if profile.locks_each_user() => vec![same, last_unit, several],
            _ if has_limit => vec![last_unit, several, same],
            _ => vec![last_unit, several],
        })
    };
    let mut buyers = profile
        .pairing
        .as_ref()
        .map_or_else(of_sale, |pairing| users_of(disturbance, profile, pairing))?;
    buyers.dedup();
    Ok(iproduct!(buyers, steps(disturbance, profile, ends_leases)?)
        .map(|(buyers, step)| RaceCase { disturbance, buyers, step })
        .collect())
}
