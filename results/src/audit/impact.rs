//! The consequence of a defect, and the trigger that makes it occur.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::lang::Lang;

/// What a defect costs, from the least to the worst.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "AuditConsequence")]
pub enum Consequence {
    /// Any other broken promise, such as a wrong result or a late timeout.
    Contract,
    /// Others wait beyond the lease.
    Blocked,
    /// Two holders, or damaged data.
    Unsafe,
}

/// What must happen for a defect to show, from the most to the least common.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "AuditTrigger")]
pub enum Trigger {
    /// Nothing but concurrent use.
    NoFault,
    /// A request, a reply or a holder is slow.
    SlowRequest,
    /// A request fails, or a server cannot be reached.
    FailedRequest,
    /// A client crashes or goes silent.
    Crash,
    /// The wall clock of a client steps.
    ClockStep,
    /// A server restarts, loses its data or is replaced.
    Failover,
    /// The faults that an exploration names.
    Faults,
    /// A request fails, and then that or another one arrives after the key has a new holder.
    Coincidence,
}

/// What a defect or an inherent limit costs, and what it takes to show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rating {
    /// What the check saw.
    pub consequence: Consequence,
    /// What its case did to bring that about.
    pub trigger: Trigger,
}

impl Consequence {
    /// From the worst to the least.
    pub const ALL: [Self; 3] = [Self::Unsafe, Self::Blocked, Self::Contract];

    /// Its name in scenarios, options and `run.json`.
    pub const fn name(self) -> &'static str {
        self.label(Lang::En)
    }

    pub const fn label(self, lang: Lang) -> &'static str {
        match self {
            Self::Unsafe => lang.pick("unsafe", "不安全"),
            Self::Blocked => lang.pick("blocked", "阻塞"),
            Self::Contract => lang.pick("contract", "违反约定"),
        }
    }

    pub const fn meaning(self, lang: Lang) -> &'static str {
        match self {
            Self::Unsafe => lang.pick("two holders, or damaged data", "出现两个持有者，或数据受损"),
            Self::Blocked => lang.pick("others wait beyond the lease", "其他客户端的等待超出租约"),
            Self::Contract => lang.pick(
                "no overlap or wait beyond the lease was seen",
                "未发现持有者重叠或超出租约的等待",
            ),
        }
    }
}

impl Rating {
    /// Whether this is at least as bad as `other`, and at least as easy to trigger.
    pub fn covers(self, other: Self) -> bool {
        self.consequence >= other.consequence && self.trigger <= other.trigger
    }
}

impl Trigger {
    /// From the most to the least common.
    pub const ALL: [Self; 8] = [
        Self::NoFault,
        Self::SlowRequest,
        Self::FailedRequest,
        Self::Crash,
        Self::ClockStep,
        Self::Failover,
        Self::Faults,
        Self::Coincidence,
    ];

    /// Its name in options and `run.json`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::NoFault => "no-fault",
            Self::SlowRequest => "slow-request",
            Self::FailedRequest => "failed-request",
            Self::Crash => "crash",
            Self::ClockStep => "clock-step",
            Self::Failover => "failover",
            Self::Faults => "faults",
            Self::Coincidence => "coincidence",
        }
    }

    pub const fn label(self, lang: Lang) -> &'static str {
        match self {
            Self::NoFault => lang.pick("occurs without a fault", "无需任何故障"),
            Self::SlowRequest => lang.pick("needs a slow request", "需要一次慢请求"),
            Self::FailedRequest => lang.pick("needs a failed request", "需要一次请求失败"),
            Self::Crash => lang.pick("needs a crash", "需要一次崩溃"),
            Self::ClockStep => lang.pick("needs a step of the clock", "需要一次时钟跳变"),
            Self::Failover => lang.pick("needs a failover or a restart", "需要一次故障转移或重启"),
            Self::Faults => lang.pick("needs the injected faults", "需要所注入的故障"),
            Self::Coincidence => lang.pick(
                "needs a coincidence: a failed request, and one that arrives after the next acquire",
                "需要巧合：一次请求失败，且有请求在下一次加锁之后才到达",
            ),
        }
    }
}
