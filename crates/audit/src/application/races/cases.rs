//! Generates the cases of a check: its disturbance at each suitable step, with each kind of rival
//! and each state of the item.

use applications::commands::Verb;
use applications::wire::Target;
use itertools::{Itertools as _, iproduct};
use strategies::strategy::BackendKind;
use text::audit::{Code, Message};
use workloads::http::terms::Terms;

use crate::application::context::AuditContext;
use crate::application::profile::{Pairing, Profile};
use crate::application::trace::{Step, Trace};

/// What happens to a request at one of its steps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Disturbance {
    /// A change other than a commit is held back while a rival runs.
    LateCommand,
    /// The reply to a read is held back while a rival runs. To others, the late reply to a change
    /// looks like a late next command.
    LateReply,
    /// A commit is held back while a rival runs.
    LateCommit,
    /// Any change is held back while the same user sends another request.
    Resubmission,
    /// The step is held back until the rival's acquire has timed out.
    SlowHolder,
    /// The step is held back until the lease has ended.
    Overrun,
    /// While the step is held back, Redis loses what the request has written.
    Failover,
    /// The step takes effect, but its reply is lost.
    LostReply,
    /// The step fails without effect.
    ErrorReply,
    /// The instance is killed before the step takes effect.
    Crash,
    /// The lock's server does not answer.
    Stall,
    /// The lock's server resets every connection.
    Outage,
}

impl Disturbance {
    /// Whether this is more than a short delay, which any concurrent use can cause.
    pub(super) const fn is_fault(self) -> bool {
        !matches!(self, Self::LateCommand | Self::LateReply | Self::LateCommit | Self::Resubmission)
    }

    /// Whether the holder loses its lock, which no lock with a lease can prevent.
    pub(super) const fn revokes_lock(self) -> bool {
        matches!(self, Self::Overrun | Self::Failover)
    }

    /// The event in a timeline that shows this disturbance.
    pub(super) const fn event(self) -> Code {
        match self {
            Self::Failover => Code::ReplacedByReplica,
            Self::LostReply => Code::ReplyLost,
            Self::LateReply => Code::ReplyHeld,
            Self::ErrorReply => Code::RequestRejected,
            Self::Crash => Code::Crashed,
            Self::Stall => Code::ServerStalls,
            Self::Outage => Code::ServerResets,
            _ => Code::RequestHeld,
        }
    }
}

/// Who races in a case, and the state in which they find the item.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Setup {
    /// Whether the rival comes from the same user as the disturbed request.
    pub(super) is_one_user: bool,
    /// The calls that the item gets before the race. In a sale, these are purchases by that user.
    pub(super) earlier_calls: Vec<u8>,
    pub(super) stock: u32,
}

impl Setup {
    /// Two buyers of an item with this `stock`, or with the workload's stock if that is lower.
    pub(super) fn two_buyers(terms: &Terms, stock: u32) -> Self {
        let stock = stock.min(terms.stock().unwrap_or(1));
        Self { is_one_user: false, earlier_calls: Vec::new(), stock }
    }

    /// One buyer who may buy one more unit, of an item that has two left if the workload allows.
    pub(super) fn one_buyer(terms: &Terms) -> Self {
        let limit = terms.per_user().unwrap_or(1);
        let earlier_calls = vec![0; limit as usize - 1];
        Self { is_one_user: true, earlier_calls, ..Self::two_buyers(terms, limit + 1) }
    }

    /// Chooses the user who sends the rival of a request from `user`.
    pub(super) fn rival_user(&self, context: &AuditContext<'_>, user: u32) -> u32 {
        if self.is_one_user { user } else { context.next_user() }
    }
}

/// One generated case.
pub(super) struct CaseSpec<'a> {
    /// The profile of the two requests that race.
    pub(super) profile: &'a Profile,
    pub(super) disturbance: Disturbance,
    pub(super) setup: Setup,
    /// `None` if the disturbance comes before or after the whole request.
    pub(super) step: Option<Step>,
}

impl CaseSpec<'_> {
    pub(super) fn target(&self) -> Target {
        self.step.as_ref().map_or(Target::Critical, |step| step.target.clone())
    }

    /// Whether a request may do without the step, as it may without one that fills a cache.
    pub(super) fn has_optional_step(&self) -> bool {
        self.step.as_ref().is_some_and(|step| {
            !step.shape.is_critical()
                && step.shape.verb != Verb::Commit
                && !self.profile.next.shapes().contains(&step.shape)
        })
    }

    /// The sentence that describes the case in a report.
    pub(super) fn situation(&self) -> Message {
        let code = match (self.disturbance, self.setup.is_one_user) {
            (Disturbance::LateCommand, _) => Code::RivalBuys,
            (Disturbance::LateReply, _) => Code::RivalBuysAtReply,
            (Disturbance::ErrorReply, _) => Code::CommandFailed,
            (Disturbance::LateCommit, _) => Code::RivalBuysAtCommit,
            (Disturbance::Resubmission, _) | (Disturbance::SlowHolder, true) => Code::SameBuyerBuys,
            (Disturbance::SlowHolder, false) => Code::RivalWaits,
            (Disturbance::Overrun, false) => Code::RivalBuysAfterLease,
            (Disturbance::Overrun, true) => Code::SameBuyerAfterLease,
            (Disturbance::Failover, false) => Code::RivalBuysAfterFailover,
            (Disturbance::Failover, true) => Code::SameBuyerAfterFailover,
            (Disturbance::LostReply, _) => Code::CommitReplyLost,
            (Disturbance::Crash, _) => Code::KilledInPurchase,
            (Disturbance::Stall | Disturbance::Outage, _) => {
                let server = self.profile.lock_server().map(BackendKind::name);
                return self.disturbance.event().with(server);
            }
        };
        code.into()
    }
}

/// The cases of `disturbances` for a workload with this `profile`. If there are none, the error is
/// the first reason why they do not apply.
pub(super) fn generate<'a>(
    context: &AuditContext<'_>,
    profile: &'a Profile,
    disturbances: &[Disturbance],
) -> Result<Vec<CaseSpec<'a>>, Code> {
    let mut specs = Vec::new();
    let mut first_reason = None;
    for &disturbance in disturbances {
        for part in parts_to_disturb(profile, disturbance) {
            match generate_for_part(context, part, disturbance) {
                Ok(specs_of_part) => specs.extend(specs_of_part),
                Err(reason) => first_reason = first_reason.or(Some(reason)),
            }
        }
    }

    match first_reason {
        Some(reason) if specs.is_empty() => Err(reason),
        _ => Ok(specs),
    }
}

/// The parts of `profile` that get `disturbance`, in order.
fn parts_to_disturb(profile: &Profile, disturbance: Disturbance) -> Vec<&Profile> {
    // A request shows its reaction to a fault best when it races with itself, so that comes first.
    let parts = profile
        .parts()
        .iter()
        .sorted_by_key(|part| disturbance.is_fault() && part.has_different_calls());
    if matches!(disturbance, Disturbance::LateReply | Disturbance::ErrorReply) {
        // These test each sequence of commands once, and leave the rivals to the other disturbances.
        let parts = parts.sorted_by_key(|part| {
            (part.has_different_calls(), part.pairing.as_ref().map(|it| it.is_one_user))
        });
        return parts.unique_by(|part| (part.calls()[0], part.first.change_shapes())).collect();
    }
    if disturbance != Disturbance::Crash {
        return parts.collect();
    }

    // A crash costs a restart, so it gets fewer cases. A request with a single commit leaves
    // nothing half done for a different request to meet, and the same commands need only one state.
    parts
        .filter(|part| !part.has_different_calls() || durable_writes(&part.first).count() > 1)
        .unique_by(|part| (part.calls(), part.first.change_shapes()))
        .collect()
}

fn generate_for_part<'a>(
    context: &AuditContext<'_>,
    profile: &'a Profile,
    disturbance: Disturbance,
) -> Result<Vec<CaseSpec<'a>>, Code> {
    let setups = match &profile.pairing {
        Some(pairing) => setups_of_pairing(profile, pairing, disturbance)?,
        None => setups_of_sale(&context.client.workload.terms, profile, disturbance)?,
    };
    let steps = steps_to_disturb(profile, disturbance, context.owns_redis)?;

    let specs = iproduct!(setups, steps);
    Ok(specs.map(|(setup, step)| CaseSpec { profile, disturbance, setup, step }).collect())
}

fn setups_of_sale(
    terms: &Terms,
    profile: &Profile,
    disturbance: Disturbance,
) -> Result<Vec<Setup>, Code> {
    let last_unit = Setup::two_buyers(terms, 1);
    let two_units = Setup::two_buyers(terms, 2);
    let one_buyer = Setup::one_buyer(terms);
    let has_limit_per_user = terms.per_user().is_some();

    let mut setups = match disturbance {
        Disturbance::LateCommand | Disturbance::LateCommit => vec![last_unit, two_units],
        Disturbance::LateReply => vec![last_unit],
        Disturbance::Resubmission if !has_limit_per_user => return Err(Code::NoLimitPerUser),
        Disturbance::Resubmission
        | Disturbance::LostReply
        | Disturbance::ErrorReply
        | Disturbance::Crash => vec![one_buyer],
        _ if profile.locks_each_user() => vec![one_buyer, last_unit, two_units],
        _ if has_limit_per_user => vec![last_unit, two_units, one_buyer],
        _ => vec![last_unit, two_units],
    };

    // If the workload has a stock of one, both setups with two buyers are the same.
    setups.dedup();
    Ok(setups)
}

/// The one setup of `pairing`, or none if other pairings cover `disturbance`.
fn setups_of_pairing(
    profile: &Profile,
    pairing: &Pairing,
    disturbance: Disturbance,
) -> Result<Vec<Setup>, Code> {
    match disturbance {
        Disturbance::LateCommand | Disturbance::LateReply | Disturbance::LateCommit
            if pairing.is_one_user =>
        {
            Ok(Vec::new())
        }
        Disturbance::Resubmission if !pairing.is_one_user => Err(Code::NamesNoUser),
        Disturbance::Overrun if !profile.has_no_lock() && !profile.first.may_have_lease() => {
            Err(Code::LockHasNoLease)
        }
        _ => Ok(vec![Setup {
            is_one_user: pairing.is_one_user,
            earlier_calls: pairing.earlier_calls.clone(),
            stock: 0,
        }]),
    }
}

/// The steps to which `disturbance` applies, or why there are none. `None` stands for the whole
/// request.
fn steps_to_disturb(
    profile: &Profile,
    disturbance: Disturbance,
    can_expire_keys: bool,
) -> Result<Vec<Option<Step>>, Code> {
    let trace = &profile.first;
    let has_redis_lock = !trace.locks.is_empty();
    let is_commit = |step: &Step| step.shape.verb == Verb::Commit;
    let reads_data = |step: &Step| step.shape.verb == Verb::Read && step.shape.is_data();

    let mut steps = match disturbance {
        Disturbance::LateCommand => trace.changes().filter(|step| !is_commit(step)).collect(),
        Disturbance::LateCommit => trace.changes().filter(is_commit).collect(),
        Disturbance::Resubmission => trace.changes().collect(),
        Disturbance::LateReply => trace.steps().filter(reads_data).collect(),
        Disturbance::ErrorReply => {
            trace.steps().filter(|step| step.shape.is_change() || reads_data(step)).collect()
        }
        Disturbance::SlowHolder | Disturbance::Overrun if profile.has_no_lock() => {
            return Err(Code::TakesNoLock);
        }
        // If the lease can be ended without waiting for it, every step is cheap to try.
        Disturbance::Overrun if has_redis_lock && can_expire_keys => trace.guarded_changes(),
        Disturbance::Failover if !has_redis_lock => return failover_step_without_lock(trace),
        Disturbance::SlowHolder | Disturbance::Overrun | Disturbance::Failover => {
            trace.guarded_changes().into_iter().take(1).collect()
        }
        Disturbance::LostReply => durable_writes(trace).collect(),
        Disturbance::Crash => crash_steps(trace),
        Disturbance::Stall | Disturbance::Outage => return outage_steps(profile, disturbance),
    };

    // Pairings multiply the cases, so they skip the steps that show least.
    if profile.pairing.is_some() {
        steps = without_outer_lock_commands(steps, trace);
    }

    if steps.is_empty() {
        return Err(Code::NoCommit);
    }
    Ok(steps.into_iter().map(Some).collect())
}

/// The commits, and the changes that need none, except those of a lock.
fn durable_writes(trace: &Trace) -> impl Iterator<Item = Step> {
    trace.changes().filter(|step| step.is_durable && !step.is_lock_command)
}

/// Without a lock, what a failover loses is a write to Redis. It therefore comes at the next SQL
/// change after that write, or else after the request.
fn failover_step_without_lock(trace: &Trace) -> Result<Vec<Option<Step>>, Code> {
    let mut changes = trace.changes();
    if !changes.any(|step| step.shape.backend == BackendKind::Redis) {
        return Err(Code::UsesNoServer);
    }
    let next_sql_change = changes.find(|step| step.shape.is_sql());
    Ok(vec![next_sql_change])
}

/// The steps before which an instance is killed. These are only the durable changes, because a
/// crash within a transaction equals one at its end.
fn crash_steps(trace: &Trace) -> Vec<Step> {
    let mut steps = trace.changes().filter(|step| step.is_durable).collect_vec();

    // A crash before the first leaves nothing behind, so it is tried only if there is no other.
    if steps.len() > 1 {
        steps.remove(0);
    }
    steps
}

/// The cases without the lock's server: one for the whole request, and maybe one before it in which
/// only the acquire is rejected.
fn outage_steps(profile: &Profile, disturbance: Disturbance) -> Result<Vec<Option<Step>>, Code> {
    let server = profile.lock_server().ok_or(Code::UsesNoServer)?;
    let first_command =
        profile.next.shapes().find(|shape| shape.backend == server && shape.verb != Verb::Poll);

    // A request that first reads its session, say, fails there and never reaches its acquire.
    if disturbance == Disturbance::Outage
        && let Some(acquire) = profile.next.redis_acquire()
        && Some(&acquire.shape) != first_command
    {
        return Ok(vec![Some(acquire), None]);
    }
    Ok(vec![None])
}

/// Removes an acquire that begins the request and the lock commands that end it, unless no other
/// step would be left. At these, the request has done either nothing or everything.
fn without_outer_lock_commands(steps: Vec<Step>, trace: &Trace) -> Vec<Step> {
    let all_steps = trace.steps().collect_vec();
    let trailing = all_steps.iter().rev().take_while(|step| step.is_lock_command);
    let outer_targets = all_steps.iter().take(1).chain(trailing).map(|step| &step.target);
    let outer_targets = outer_targets.collect_vec();

    let is_outer = |step: &Step| step.is_lock_command && outer_targets.contains(&&step.target);
    steps.into_iter().min_set_by_key(is_outer)
}
