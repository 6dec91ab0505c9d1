//! A check, and the locks that it applies to.

use futures_util::future::LocalBoxFuture;
use results::audit::impact::Consequence;
use results::audit::property_id::PropertyId;
use servers::backends::capability::Capability;
use text::audit::Code;

use crate::rig::Rig;
use crate::rig::ask::Expiry;
use crate::rig::stop::Checked;
use crate::rig::subject::Subject;

pub(crate) type Script = for<'a, 't> fn(&'a Rig<'t>) -> LocalBoxFuture<'a, Checked>;

/// One test of a property. A script ends at its first defect, so a property whose defects differ in
/// consequence has several checks.
pub(crate) struct Check {
    /// The id of the property that it tests.
    pub(crate) id: PropertyId,
    pub(crate) needs: &'static [Need],
    /// The steps for what the generated cases do not cover; `None` if they cover everything.
    pub(crate) script: Option<Script>,
    /// What that script relies on.
    pub(crate) premises: &'static [Premise],
    pub(crate) phase: Phase,
    /// Whether it takes more than a few seconds.
    pub(crate) slow: bool,
    /// The worst that its script is written to show.
    pub(crate) worst: Consequence,
}

/// When a check runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Alone and before the others. All processes have then done the same, so they have the same
    /// thread ids and counters, which a lock must not take for unique owners.
    First,
    Together,
    /// Alone and after the others, because its fault affects all clients.
    Alone,
}

/// A precondition of a script or a case. What relies on one that fails is not run, so that the
/// failure is reported once, and under its own property.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Premise {
    ExcludesProcesses,
    ReleaseFrees,
    /// The lease does not follow the acquire timeout.
    TakesItsLease,
    /// An acquire that was denied does not take the lock later, so that a client can poll.
    DenialEnds,
    ExcludesThreads,
    /// A denied attempt leaves the holder alone, so it can show whether a lock is held.
    DenialIsHarmless,
    LeaseEnds,
    /// A late release leaves the hold of another process alone.
    ChecksOwner,
    /// A waiter acquires a lock that is released.
    HandsOver,
    /// A quorum lock can be acquired on a bare majority of its nodes.
    MajoritySuffices,
    /// A renewed lock that nothing disturbs stays held.
    Renews,
    /// A waiter that nothing disturbs gives up.
    GivesUp,
}

/// What a lock or its servers must have for a check to apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Need {
    Driver,
    Lease,
    LeaseOrSession,
    Renewal,
    /// A lease, or a session that outlasts a connection.
    KeepAlive,
    /// A lease in a table of a database.
    Table,
    Tokens,
    Readers,
    Permits,
    VerifiedRelease,
    Quorum,
    /// A quorum that tolerates the loss of a node.
    SpareNodes,
    Clock,
    Scripts,
    Restart,
    Replicas,
    ReplicasOrLeader,
}

impl Check {
    pub(super) const fn new(id: PropertyId, needs: &'static [Need], script: Script) -> Self {
        Self { script: Some(script), ..Self::generated(id, needs) }
    }

    /// A property that only generated cases test.
    pub(super) const fn generated(id: PropertyId, needs: &'static [Need]) -> Self {
        let phase = Phase::Together;
        let worst = Consequence::Unsafe;
        Self { id, needs, script: None, premises: &[], phase, slow: false, worst }
    }

    pub(super) const fn during(self, phase: Phase) -> Self {
        Self { phase, ..self }
    }

    pub(super) const fn given(self, premises: &'static [Premise]) -> Self {
        Self { premises, ..self }
    }

    pub(super) const fn slow(self) -> Self {
        Self { slow: true, ..self }
    }

    /// Marks a check whose script does not look for two holders.
    pub(super) const fn of_progress(self) -> Self {
        Self { worst: Consequence::Blocked, ..self }
    }

    pub(crate) fn needs_replicas(&self) -> bool {
        self.needs.iter().any(|it| matches!(it, Need::Replicas | Need::ReplicasOrLeader))
    }
}

impl Need {
    /// Why `subject` does not meet this need; `None` if it does.
    pub(crate) fn unmet(self, subject: &Subject<'_>) -> Option<Code> {
        let strategy = &subject.cell.strategy;
        let nodes = subject.backends.spec(subject.home).map_or(0, |it| it.size());
        let elects = subject.can(Capability::Election) && nodes > 1;

        let (met, reason) = match self {
            Self::Driver => (strategy.driver().is_some(), Code::NoDriver),
            Self::Lease | Self::LeaseOrSession | Self::KeepAlive if subject.has_long_lease() => {
                (false, Code::LeaseTooLong)
            }
            Self::Renewal if subject.has_long_renewed_lease() => (false, Code::LeaseTooLong),
            Self::Lease => (subject.expiry == Expiry::Lease, Code::NoLease),
            Self::LeaseOrSession => (subject.expiry != Expiry::Never, Code::NoLease),
            Self::Renewal => (subject.renews(), Code::NoRenewal),
            Self::KeepAlive => {
                (subject.expiry == Expiry::Lease || subject.keeps_session_alive(), Code::NoLease)
            }
            Self::Table => (subject.has_table(), Code::NoLease),
            Self::Tokens => (subject.has_tokens(), Code::NoTokens),
            Self::Readers => (strategy.modes().shared, Code::NoReaders),
            Self::Permits => (strategy.modes().permits, Code::NoPermits),
            Self::VerifiedRelease => {
                (strategy.driver().is_none_or(|it| it.verifies_release), Code::NoReport)
            }
            Self::Quorum => (subject.can(Capability::Voting) && nodes > 1, Code::NoQuorum),
            Self::SpareNodes => (!strategy.needs_every_server() && nodes > 2, Code::NoSpareNodes),
            Self::Clock => (subject.clock.is_some(), Code::NoClock),
            Self::Scripts if !subject.is_on_redis() => (false, Code::NoScripts),
            Self::Scripts => (subject.is_disposable(), Code::NotDisposable),
            Self::Restart | Self::Replicas | Self::ReplicasOrLeader if !subject.is_managed() => {
                (false, Code::NotManaged)
            }
            Self::Restart => {
                let standalone = !subject.can(Capability::Replication);
                (subject.can(Capability::Processes) && standalone, Code::NoRestart)
            }
            Self::Replicas => (subject.has_replicas(), Code::NoReplicas),
            Self::ReplicasOrLeader => (subject.has_replicas() || elects, Code::NoReplicas),
        };
        (!met).then_some(reason)
    }
}
