//! The measurements that tell why the parts of an account took as long as they did.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::metrics::account::mean::{least, mean, of_most};
use crate::metrics::account::request::RequestTime;

/// Waiters that are notified subscribe or block at least this often for each acquisition.
const WAITING_COMMANDS_MIN: f64 = 0.01;
/// A lock that notifies publishes at least this often for each acquisition. Sentinels publish too.
const PUBLISHED_MIN: f64 = 0.25;

/// What was measured beside the requests. A utilisation is a share of 1.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent measurements")]
pub struct Evidence {
    /// Whether the load was open-loop.
    pub open_load: bool,
    /// The response time limit of the SLO.
    pub slo_us: Option<f64>,
    /// The number of workers in all instances.
    pub workers: u32,
    /// The requests that workers ran within the window. Under a backlog, these are earlier ones.
    pub running: RequestTime,
    /// Requests offered per second.
    pub offered_per_second: f64,
    /// Requests served per second.
    pub served_per_second: f64,
    /// The share of the requests that timed out, or that an application rejected as busy.
    pub timeout_share: f64,
    /// The share of the requests that failed.
    pub error_share: f64,
    /// The commonest error of the lock or the resource.
    pub commonest_error: Option<String>,
    /// Acquire calls that succeeded. The typical one did not meet a holder.
    pub acquire: Option<CallTime>,
    /// Release calls.
    pub release: Option<CallTime>,
    /// The round trips to the protected resource within one hold.
    pub accesses: Option<CallTime>,
    /// The cost of a call to the driver; `null` for a native lock.
    pub(crate) driver_call_us: Option<f64>,
    /// The slowest node of the lock's servers, or of an application's.
    pub lock_server: ServerLoad,
    /// The server of the protected resource.
    pub resource_store: ServerLoad,
    /// Whether the lock and the protected resource are in the same database.
    pub(crate) one_server: bool,
    /// Whether most acquisitions overlapped another hold of their key, as they do without a lock.
    pub(crate) holds_overlap: bool,
    /// Whether the declared ceiling of an external server delayed commands.
    pub ceiling_delayed: bool,
    /// The commands that the lock's servers executed for each acquisition, by name; for an
    /// application, for each request.
    pub commands: Option<BTreeMap<String, f64>>,
    /// Whether `commands` includes those of other users of an external server.
    pub(crate) commands_shared: bool,
    /// The CPU utilisation of the busiest thread of the load generator.
    pub(crate) generator_cpu: Option<f64>,
    /// The CPU utilisation of the host of the load generator.
    pub host_cpu: Option<f64>,
    /// The cores that the load generator, drivers, applications and managed servers used together.
    pub own_cores: f64,
    /// What is known about an application; `null` for a lock.
    pub application: Option<ApplicationLoad>,
    /// How long the threads of the run waited for a CPU; `null` if that was not measured.
    pub cpu_wait: Option<CpuWait>,
    /// Of the requests that missed the SLO, the share whose own work took longer than it allows.
    #[serde(default)]
    pub overworked_share: f64,
    /// Of the late reads of a cache, the share that only waited for workers which the readers of
    /// another entry had taken; 0 if the rest misses the SLO too.
    #[serde(default)]
    pub bystander_share: f64,
    /// The share of the time in which some clients were deadlocked.
    #[serde(default)]
    pub deadlocked_share: f64,
    /// The number of holders, over all keys, at which requests queued for free keys.
    pub holder_limit: Option<u32>,
    /// The readers or the writers, if they waited in vain while the others did not.
    pub starved: Option<Starved>,
    /// The pings that were late, although a later call to the same server was not.
    #[serde(default)]
    pub overtaken_pings: u64,
    /// The names of the commands in the slow log of Redis, the slowest first.
    #[serde(default)]
    pub slow_commands: Vec<String>,
}

/// The time that the threads of the clients and the managed servers could run, but had no CPU.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CpuWait {
    /// The mean number of threads that waited.
    pub threads: f64,
    /// The share of the time for which the worst of them waited.
    pub longest: f64,
}

/// A class of requests that others keep from its key.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Starved {
    /// Whether it is the writers, and not the readers.
    pub writers: bool,
    /// Its requests.
    pub requests: f64,
    /// Those of them that got the lock.
    pub served: f64,
    /// The share of them that timed out or missed the SLO.
    pub missed_share: f64,
}

/// How long one kind of call takes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CallTime {
    /// The fastest call of the whole trial, which waited in no queue.
    pub(crate) fastest_us: f64,
    /// The typical call within the window: the mean, or for an acquire the median.
    pub typical_us: f64,
}

/// How one server behaved under the load.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ServerLoad {
    /// The fastest ping along the route of the clients.
    pub idle_ping_us: Option<f64>,
    /// The mean ping within the window.
    pub loaded_ping_us: Option<f64>,
    /// The median ping within the window.
    pub median_ping_us: Option<f64>,
    /// The time within which three of four pings were answered.
    pub quartile_ping_us: Option<f64>,
    /// The mean number of its sessions that waited for a row lock.
    pub row_lock_waiters: Option<f64>,
    /// Its CPU utilisation.
    pub cpu: Option<f64>,
    /// The share of the time that it spent in log syncs.
    pub fsync: Option<f64>,
    /// Whether a write waits for a disk or a quorum before its reply, which a ping does not.
    pub durable: bool,
}

/// How an application behaved under the load.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ApplicationLoad {
    /// The time of a reply that waited in no queue.
    pub unloaded_us: f64,
    /// The share of the replies that took over 1.5 times as long.
    pub(crate) delayed_share: f64,
    /// The most requests that it handled at once, over all instances.
    pub at_once: Option<f64>,
    /// How close it was to that number while requests waited, from 0 to 1.
    pub(crate) fullness: Option<f64>,
    /// The cores that its busiest instance used.
    pub(crate) cores: Option<f64>,
    /// Whether requests were traced one by one to find their lock.
    pub traced: bool,
    /// How long a request that ran alone held the lock that it shares with others.
    pub hold_us: Option<f64>,
    /// Whether that lock is in Redis, and not in a database.
    pub(crate) key_in_redis: bool,
    /// The utilisation of that lock.
    pub key_busy: Option<f64>,
    /// The longest time that a request can wait for that lock, if its item has few buyers.
    pub(crate) longest_wait_us: Option<f64>,
}

impl Evidence {
    /// Whether enough reads of a cache were late for lack of a worker to decide its SLO.
    pub fn has_bystanders(&self) -> bool {
        const SHARE_MIN: f64 = 0.15;
        self.bystander_share >= SHARE_MIN
    }

    /// How many commands with `word` in their name an acquisition has; `None` if they were not
    /// counted by name.
    pub(crate) fn commands_like(&self, word: &str) -> Option<f64> {
        let named = self.commands.as_ref()?.iter().filter(|(name, _)| name.contains(word));
        Some(named.map(|(_, count)| count).sum())
    }

    /// Whether the waiters are known to poll: Redis saw hardly a command of notifications.
    pub(crate) fn is_polling(&self) -> bool {
        let is_rare = |word, most| self.commands_like(word).is_some_and(|count| count < most);
        is_rare("SUBSCRIBE", WAITING_COMMANDS_MIN)
            && is_rare("POP", WAITING_COMMANDS_MIN)
            && is_rare("PUBLISH", PUBLISHED_MIN)
    }

    /// Combines several trials of one cell; `None` if there are none.
    pub(super) fn merge(all: &[&Self]) -> Option<Self> {
        let calls = |field: fn(&Self) -> Option<&CallTime>| {
            CallTime::merge(&all.iter().filter_map(|it| field(it)).collect::<Vec<_>>())
        };
        let servers = |field: fn(&Self) -> &ServerLoad| {
            ServerLoad::merge(&all.iter().map(|it| field(it)).collect::<Vec<_>>())
        };
        let applications: Vec<_> = all.iter().filter_map(|it| it.application.as_ref()).collect();

        let first = all.first()?;
        Some(Self {
            open_load: first.open_load,
            slo_us: first.slo_us,
            workers: first.workers,
            running: RequestTime::merge(&all.iter().map(|it| &it.running).collect::<Vec<_>>()),
            offered_per_second: mean(all, |it| Some(it.offered_per_second))?,
            served_per_second: mean(all, |it| Some(it.served_per_second))?,
            timeout_share: mean(all, |it| Some(it.timeout_share))?,
            error_share: mean(all, |it| Some(it.error_share))?,
            commonest_error: all.iter().find_map(|it| it.commonest_error.clone()),
            acquire: calls(|it| it.acquire.as_ref()),
            release: calls(|it| it.release.as_ref()),
            accesses: calls(|it| it.accesses.as_ref()),
            driver_call_us: mean(all, |it| it.driver_call_us),
            lock_server: servers(|it| &it.lock_server),
            resource_store: servers(|it| &it.resource_store),
            one_server: first.one_server,
            holds_overlap: all.iter().all(|it| it.holds_overlap),
            ceiling_delayed: all.iter().any(|it| it.ceiling_delayed),
            commands: Self::merge_commands(all),
            commands_shared: first.commands_shared,
            generator_cpu: mean(all, |it| it.generator_cpu),
            host_cpu: mean(all, |it| it.host_cpu),
            own_cores: mean(all, |it| Some(it.own_cores))?,
            application: ApplicationLoad::merge(&applications),
            cpu_wait: CpuWait::merge(all),
            overworked_share: mean(all, |it| Some(it.overworked_share))?,
            bystander_share: mean(all, |it| Some(it.bystander_share))?,
            deadlocked_share: mean(all, |it| Some(it.deadlocked_share))?,
            holder_limit: of_most(all, |it| it.holder_limit),
            starved: of_most(all, |it| it.starved),
            overtaken_pings: all.iter().map(|it| it.overtaken_pings).fold(0, u64::saturating_add),
            slow_commands: all.iter().flat_map(|it| &it.slow_commands).unique().cloned().collect(),
        })
    }

    fn merge_commands(all: &[&Self]) -> Option<BTreeMap<String, f64>> {
        let counted: Vec<_> = all.iter().filter_map(|it| it.commands.as_ref()).collect();
        let mut merged = BTreeMap::new();
        for (name, count) in counted.iter().copied().flatten() {
            *merged.entry(name.clone()).or_default() += count / counted.len() as f64;
        }
        (!counted.is_empty()).then_some(merged)
    }
}

impl CpuWait {
    fn merge(all: &[&Evidence]) -> Option<Self> {
        Some(Self {
            threads: mean(all, |it| Some(it.cpu_wait?.threads))?,
            longest: mean(all, |it| Some(it.cpu_wait?.longest))?,
        })
    }
}

impl CallTime {
    /// The typical call comes from a sample, so it is raised to the fastest if it is below that.
    pub fn new(fastest_us: f64, typical_us: f64) -> Self {
        Self { fastest_us, typical_us: typical_us.max(fastest_us) }
    }

    fn merge(all: &[&Self]) -> Option<Self> {
        Some(Self {
            fastest_us: least(all, |it| Some(it.fastest_us))?,
            typical_us: mean(all, |it| Some(it.typical_us))?,
        })
    }
}

impl ServerLoad {
    fn merge(all: &[&Self]) -> Self {
        Self {
            idle_ping_us: least(all, |it| it.idle_ping_us),
            loaded_ping_us: mean(all, |it| it.loaded_ping_us),
            median_ping_us: mean(all, |it| it.median_ping_us),
            quartile_ping_us: mean(all, |it| it.quartile_ping_us),
            row_lock_waiters: mean(all, |it| it.row_lock_waiters),
            cpu: mean(all, |it| it.cpu),
            fsync: mean(all, |it| it.fsync),
            durable: all.iter().any(|it| it.durable),
        }
    }
}

impl ApplicationLoad {
    fn merge(all: &[&Self]) -> Option<Self> {
        Some(Self {
            unloaded_us: mean(all, |it| Some(it.unloaded_us))?,
            delayed_share: mean(all, |it| Some(it.delayed_share))?,
            at_once: mean(all, |it| it.at_once),
            fullness: mean(all, |it| it.fullness),
            cores: mean(all, |it| it.cores),
            key_busy: mean(all, |it| it.key_busy),
            ..**all.first()?
        })
    }
}
