//! The ids of the properties, so that the compiler checks each mention of one.

use std::fmt;

/// Declares `PropertyId`, with the id of each variant in scenarios and saved runs.
macro_rules! property_ids {
    ($($variant:ident: $name:literal,)+) => {
        /// Identifies a property of a lock or an application.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum PropertyId {
            $(#[doc = concat!("`", $name, "`")] $variant,)+
        }

        impl PropertyId {
            /// Its area and its name, such as `release.late`.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)+
                }
            }

            /// The property with this `name`; `None` if only a later version knows it.
            pub(crate) fn named(name: &str) -> Option<Self> {
                match name {
                    $($name => Some(Self::$variant),)+
                    _ => None,
                }
            }
        }
    };
}

property_ids! {
    ExclusionProcesses: "exclusion.processes",
    ExclusionThreads: "exclusion.threads",
    ExclusionRace: "exclusion.race",
    ExclusionReaders: "exclusion.readers",
    ExclusionPermits: "exclusion.permits",
    ExclusionKeys: "exclusion.keys",
    ExclusionLoad: "exclusion.load",
    LeaseLasts: "lease.lasts",
    LeaseEnds: "lease.ends",
    LeaseCrash: "lease.crash",
    LeaseClock: "lease.clock",
    LeaseOverrun: "lease.overrun",
    LeaseLateReply: "lease.late-reply",
    ReleaseFrees: "release.frees",
    ReleaseLate: "release.late",
    ReleaseDelayed: "release.delayed",
    ReleaseTruthful: "release.truthful",
    AcquireTimeout: "acquire.timeout",
    AcquireHandoff: "acquire.handoff",
    AcquireDenied: "acquire.denied",
    AcquireNoHold: "acquire.no-hold",
    AcquireLostReply: "acquire.lost-reply",
    AcquireDelayed: "acquire.delayed",
    AcquireAfterError: "acquire.after-error",
    AcquireUnreachable: "acquire.unreachable",
    AcquireCrowd: "acquire.crowd",
    RenewalContinues: "renewal.continues",
    RenewalOutage: "renewal.outage",
    RenewalStops: "renewal.stops",
    RenewalLost: "renewal.lost",
    ReentryHeld: "reentry.held",
    ReentryFree: "reentry.free",
    TokensIncrease: "tokens.increase",
    TokensIdle: "tokens.idle",
    TokensRace: "tokens.race",
    ServersScriptFlush: "servers.script-flush",
    ServersReconnect: "servers.reconnect",
    ServersRestart: "servers.restart",
    ServersDataLoss: "servers.data-loss",
    ServersFailover: "servers.failover",
    ServersStalledReplicas: "servers.stalled-replicas",
    ServersReplicaWait: "servers.replica-wait",
    QuorumMajority: "quorum.majority",
    QuorumMinority: "quorum.minority",
    QuorumValidity: "quorum.validity",
    QuorumRollback: "quorum.rollback",
    QuorumRelease: "quorum.release",
    DriverSurvives: "driver.survives",
    ExploreFaults: "explore.faults",
    RaceInterleaved: "race.interleaved",
    RaceCommit: "race.commit",
    RaceSameBuyer: "race.same-buyer",
    RaceContention: "race.contention",
    HolderSlow: "holder.slow",
    HolderOverrun: "holder.overrun",
    HolderLostCommit: "holder.lost-commit",
    HolderError: "holder.error",
    HolderCrash: "holder.crash",
    LockServerSlow: "lock-server.slow",
    LockServerDown: "lock-server.down",
    LockServerFailover: "lock-server.failover",
    LimiterQuota: "limiter.quota",
    LimiterNewUser: "limiter.new-user",
    LimiterRefill: "limiter.refill",
    LimiterInterleaved: "limiter.interleaved",
    LimiterEdge: "limiter.edge",
    LimiterExpiry: "limiter.expiry",
    LimiterError: "limiter.error",
    LimiterCrash: "limiter.crash",
    LimiterServerDown: "limiter.server-down",
    CacheUpdate: "cache.update",
    CacheSlowCommit: "cache.slow-commit",
    CacheLateWrite: "cache.late-write",
    CacheSlowRebuild: "cache.slow-rebuild",
    CacheSecondLook: "cache.second-look",
    CacheContention: "cache.contention",
    CacheOverrun: "cache.overrun",
    CacheCrash: "cache.crash",
}

impl PropertyId {
    /// Whether a call that fails or hangs in a check of this property means that no client gets the
    /// lock.
    pub fn needs_service(self) -> bool {
        self.name().starts_with("servers.") || self == Self::QuorumMinority
    }
}

impl fmt::Display for PropertyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
