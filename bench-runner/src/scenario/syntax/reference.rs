//! Describes every scenario key, in one table that feeds the JSON Schema and the reference page.

use serde_json::{Value, json};
use servers::backends::catalog;
use servers::backends::service::Entry;
use strategies::strategy::BackendKind;

use crate::scenario::syntax::value_schema::{
    backend, cluster, duration, length, mapping, quorum, replicated, service,
};

/// The largest value of `operations`.
pub(crate) const OPERATIONS_MAX: u64 = 1_000_000_000;

/// One key.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Key {
    /// Dotted path from the top.
    pub path: &'static str,
    /// The type of its value.
    pub form: Form,
    /// Its default; empty if the key is required.
    pub default: &'static str,
    /// Its description.
    pub meaning: &'static str,
}

/// The type of a key's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    /// Any text.
    Text,
    /// An integer in this inclusive range.
    Count(u64, u64),
    /// A duration with its unit.
    Duration,
    /// A rate, such as `800/s`.
    Rate,
    /// A duration, or a multiple of the lease or of the work.
    Length,
    /// `2s`, or `{ renewed: 30s }`.
    Lease,
    /// `true` or `false`.
    Flag,
    /// One of these words.
    Word(&'static [&'static str]),
    /// A list of names of this kind, some with options.
    Axis(&'static str),
    /// A URL, or a block with `managed` or `address`.
    Backend,
    /// A Redis master with replicas.
    Replicated,
    /// A Redis Cluster.
    Cluster,
    /// Independent Redis servers: `managed`, or a list of addresses.
    Quorum,
    /// A backend other than Redis: `managed`, or one address that covers all its servers.
    Service(BackendKind),
    /// A list of pass/fail rules (gates).
    Rules,
    /// A block of keys.
    Block,
    /// A mapping from variant names to scenario overrides.
    Variants,
    /// A mapping from dotted paths to lists of values.
    Sweep,
}

const fn key(path: &'static str, form: Form, default: &'static str, meaning: &'static str) -> Key {
    Key { path, form, default, meaning }
}

/// Every key, in the order of the reference page. The keys of services (backends other than Redis)
/// come just before `backends.witness`.
pub(crate) fn keys() -> impl Iterator<Item = Key> {
    KEYS.iter().flat_map(|known| {
        let services = catalog::services().filter(move |_| known.path == WITNESS);
        let of = |entry: &'static Entry| {
            key(entry.key, Form::Service(entry.kind), "managed", entry.meaning)
        };
        services.map(of).chain([*known])
    })
}

/// The key of the resource store, the Redis that holds the protected resource.
const WITNESS: &str = "backends.witness";

/// Every key except those of backends other than Redis, which `keys` adds.
static KEYS: &[Key] = &[
    key("name", Form::Text, "", "scenario name; its slug is part of the run directory's name"),
    key(
        "seed",
        Form::Count(0, u64::MAX),
        "1",
        "random seed for arrivals, keys, jitter and trial order",
    ),
    key(
        "strategies",
        Form::Axis("strategies"),
        "",
        "axis: the locks to compare. Options may override the keys of `lock`; `backend: redis-replicated` or `redis-cluster` runs a single-Redis lock on that backend",
    ),
    key(
        "alternatives",
        Form::Axis("locks"),
        "none",
        "the names of further candidates for [`choose`](choosing-a-lock.md#stay-or-move), which then takes the first strategy for your present lock. Other commands do not run them",
    ),
    key(
        "workloads",
        Form::Axis("workloads"),
        "",
        "axis: the work performed under the lock. Options may override the keys of `lock`; a strategy's override takes precedence",
    ),
    key("load", Form::Axis("loads"), "[closed]", "axis: the arrival pattern; see [loads](#loads)"),
    key("callers", Form::Axis("callers"), "[naive]", "axis: client behaviour under the lock"),
    key("guards", Form::Axis("guards"), "[none]", "axis: resource-side protection"),
    key(
        "faults",
        Form::Axis("faults"),
        "[none]",
        "axis: the faults to inject: `pause-client: { at: 1s, for: 1.5x lease, every: 3s, point: after-grant }`. Faults in a nested list, such as `[flush-all, delay]`, are [combined](correctness.md#combined-faults) in one trial; see [faults](faults.md)",
    ),
    key(
        "variants",
        Form::Variants,
        "none",
        "axis: named sets of overrides, interleaved in one run. Mappings are merged by key and lists are replaced. Variants may change strategies, workloads, load, callers, guards, faults, clients, lock, network, measure, operations and backends",
    ),
    key(
        "sweep",
        Form::Sweep,
        "none",
        "additional axes, each a path to a scalar and a list of values, under the same keys that `variants` may change. List items are addressed by name. A variant with `sweep: false` runs once, with its own values. Swept values appear in the cell's id and `options`",
    ),
    key("clients", Form::Block, "", "the clients that contend for the lock"),
    key(
        "clients.agents",
        Form::Count(1, 256),
        "instances, at most 8",
        "operating-system processes; instances are assigned to them round-robin",
    ),
    key(
        "clients.instances",
        Form::Count(1, 10_000),
        "2",
        "application instances, each with its own connections and client id",
    ),
    key(
        "clients.workers",
        Form::Count(1, 100_000),
        "8",
        "concurrent clients per instance; instances times workers is at most 100000. By default, an open-loop load on managed servers gets [as many as it needs](measurement.md#workers)",
    ),
    key("lock", Form::Block, "", "lock acquisition settings"),
    key(
        "lock.lease",
        Form::Lease,
        "2s",
        "1ms to 24h: `2s` is fixed, `{ renewed: 30s }` is kept alive by the client; may be a multiple of the work. Without faults, the default grows to [cover the work](measurement.md#work-under-the-lock). In a choice, the default is [that of each library](timers.md#leases-in-a-choice)",
    ),
    key(
        "lock.patience",
        Form::Length,
        "500ms",
        "another name for `acquire-timeout`, and its name in saved results",
    ),
    key(
        "lock.acquire-timeout",
        Form::Length,
        "500ms",
        "acquire timeout: how long a client waits for the lock; 0s means a single attempt, and is the default of a job without a marker. With a longer `slo.response`, that is the default",
    ),
    key(
        "lock.allow-short-lease",
        Form::Flag,
        "false",
        "allow a fixed lease shorter than the work, to test lease expiry",
    ),
    key(
        "network",
        Form::Block,
        "",
        "added network latency; applies to all cells unless overridden by `variants` or `sweep`",
    ),
    key(
        "network.rtt",
        Form::Duration,
        "none",
        "100us to 250ms: target round-trip time from clients to the lock server and the resource store; a proxy adds the difference, half in each direction",
    ),
    key(
        "network.jitter",
        Form::Duration,
        "0s",
        "maximum random deviation of each round trip from rtt; at most rtt",
    ),
    key(
        "network.peer-rtt",
        Form::Duration,
        "none",
        "up to 100ms: added to each round trip between managed ZooKeeper servers, etcd members, or a Redis master, its replicas and sentinels, as between zones",
    ),
    key("warmup", Form::Duration, "1s", "time before the measured window of each trial"),
    key(
        "server-warmup",
        Form::Duration,
        "90s",
        "time limit for warming each managed backend before the first trial; `0s` turns it off",
    ),
    key(
        "measure",
        Form::Duration,
        "5s",
        "the measured window of each trial, 100ms to 24h. With `operations` it is a time limit, and 1m by default",
    ),
    key(
        "operations",
        Form::Count(1, OPERATIONS_MAX),
        "no limit",
        "ends the window once at least this many operations were served, counted from the end of the last fault",
    ),
    key(
        "trials",
        Form::Count(1, 1000),
        "3",
        "repetitions of each cell; 5 or more when comparing with a base",
    ),
    key(
        "repeat",
        Form::Count(1, 1000),
        "trials",
        "repetitions of each cell with a fault. Many short trials estimate how often the fault causes a violation: see `broken_trials` and its confidence bounds in run.json",
    ),
    key(
        "controls",
        Form::Flag,
        "true",
        "also run locks with a known verdict: control-none must show violations; control-in-process and control-witness must pass",
    ),
    key("slo", Form::Block, "", "service level objective"),
    key(
        "slo.response",
        Form::Duration,
        "none",
        "response time limit for `slo-attainment` and `goodput`, which are measured only if this is set",
    ),
    key(
        "slo.percentile",
        Form::Text,
        "p99",
        "the percentile at which reports and [`lockbench capacity`](capacity.md) apply `slo.response`: p50, p90, p95, p99 or p99.9",
    ),
    key(
        "neighbour",
        Form::Block,
        "off",
        "probes the lock server with a plain GET before and during the load, to measure the impact on other clients. Enable with `neighbour: {}`",
    ),
    key("neighbour.rate", Form::Rate, "100/s", "probe rate, up to 1000/s"),
    key(
        "neighbour.quiet",
        Form::Duration,
        "1s",
        "how long to probe before each trial's load starts, 100ms to 1h",
    ),
    key(
        "prefix",
        Form::Text,
        "lockbench",
        "prefix of every key on every server; up to 40 letters, digits and - _ : .",
    ),
    key(
        "keep",
        Form::Word(&["all", "violations"]),
        "all",
        "which histories to keep after checking",
    ),
    key(
        "backends",
        Form::Block,
        "",
        "the servers to use; if omitted, lockbench starts and stops managed servers. With `--allow-exec`, every managed Redis also takes `binary` (a path, or a name on PATH) and `config` (a mapping of directives, or the path of a file)",
    ),
    key(
        "backends.redis",
        Form::Backend,
        "managed",
        "the Redis under test: `managed: { persistence: none | aof-everysec | aof-always }`, or an address. A plain URL is enough on loopback; other hosts need `{ address, disposable: false, ceiling: { operations: 20000/s, connections: 200 } }`. `operations` limits commands: a run that is estimated to exceed it is rejected, as is a closed-loop load without `think`, and a run that does exceed it is slowed down or stopped. Every external backend also takes `username`, `password` and `tls: { ca, cert, key, server-name }`. `${NAME}` expands an environment variable under `backends`, and in `env` and `headers`",
    ),
    key(
        "backends.redis-replicated",
        Form::Replicated,
        "managed",
        "a Redis master with replicas: `managed: { replicas: 1, sentinels: 3, persistence: none }` starts 1 to 4 replicas and 3 sentinels. With `sentinels: 0`, lockbench promotes a replica when the master fails. Sentinels take the [timers](timers.md) `down-after-milliseconds` and `failover-timeout`. An external one is `{ sentinels: [URL], master: NAME }`. To run a single-Redis lock on it: `redis-lua: { backend: redis-replicated }`",
    ),
    key(
        "backends.redis-cluster",
        Form::Cluster,
        "managed",
        "a Redis Cluster of three masters with one replica each: `managed: { promotion: automatic, persistence: none }`. With `promotion: operator`, automatic failover is off and lockbench promotes the replica; otherwise it takes the [timer](timers.md) `cluster-node-timeout`. An external one is `{ address: URL }`. To run a single-Redis lock on it: `redis-lua: { backend: redis-cluster }`",
    ),
    key(
        "backends.redis-quorum",
        Form::Quorum,
        "managed",
        "independent Redis servers: `managed: { nodes: 5, persistence: none }`, or a list with one address (or mapping with `address`) per node. Duplicate servers are rejected, because each may vote only once",
    ),
    key(
        WITNESS,
        Form::Backend,
        "managed",
        "the resource store: the Redis that holds the protected resource; never the server under test",
    ),
    key(
        "gates",
        Form::Rules,
        "[violations == 0 where fault == none]",
        "thresholds, `METRIC OP VALUE [where FIELD == VALUE {and FIELD != VALUE}]`, or comparisons with a base, `{ versus: { variant: NAME } | { baseline: RUN }, METRIC: CHANGE, ..., where: CONDITIONS }` (see [ci.md](ci.md)). The default is the [safety gate](ci.md#the-safety-gate), which also applies beside your own; [] turns every gate off",
    ),
    key(
        "stop-on",
        Form::Rules,
        "[]",
        "one rule or several, `METRIC > VALUE [for DURATION]`, that [end the load](reference/servers.md#stopping-a-load) and fail the run; METRIC is `timeout-share`, `error-share`, `p50`, `p90`, `p99`, `p999` or `max`",
    ),
    key(
        "accept",
        Form::Axis("properties"),
        "[]",
        "the findings that do not fail an [audit](reference/audit.md#in-ci), each as `PROPERTY: REASON` or `{ property: PROPERTY, reason: REASON, up-to: CONSEQUENCE, strategy: NAME }`",
    ),
    key("budget", Form::Duration, "3m", "time for further trials while a comparison is undecided"),
    key("strict", Form::Flag, "false", "whether a comparison that stays undecided fails the run"),
    key("slices", Form::Flag, "true", "whether compared cells [take turns](measurement.md#slices)"),
];

impl Form {
    /// Its description on the reference page.
    pub(crate) fn words(self) -> String {
        match self {
            Self::Text => "text".into(),
            Self::Count(from, u64::MAX) => format!("whole number from {from}"),
            Self::Count(from, to) => format!("whole number, {from} to {to}"),
            Self::Duration => "duration".into(),
            Self::Rate => "rate".into(),
            Self::Length => "duration or multiple".into(),
            Self::Lease => "duration or `{ renewed: duration }`".into(),
            Self::Flag => "`true` or `false`".into(),
            Self::Word(words) => {
                words.iter().map(|word| format!("`{word}`")).collect::<Vec<_>>().join(" or ")
            }
            Self::Axis(kind) => format!("list of {kind}"),
            Self::Backend | Self::Service(_) => "`managed`, URL or mapping".into(),
            Self::Replicated | Self::Cluster => "`managed` or mapping".into(),
            Self::Quorum => "`managed`, mapping or list of URLs".into(),
            Self::Rules => "list of rules".into(),
            Self::Block => "mapping".into(),
            Self::Variants => "mapping of names to overrides".into(),
            Self::Sweep => "mapping of paths to lists of values".into(),
        }
    }

    /// Its JSON Schema. The caller fills in the contents of axes and blocks.
    pub(crate) fn schema(self) -> Value {
        match self {
            Self::Text => json!({ "type": "string" }),
            Self::Count(from, u64::MAX) => json!({ "type": "integer", "minimum": from }),
            Self::Count(from, to) => json!({ "type": "integer", "minimum": from, "maximum": to }),
            Self::Duration => duration(),
            Self::Rate => json!({ "type": "string", "pattern": "^[0-9.]+ */ *(s|m|min|h)$" }),
            Self::Length => length(),
            Self::Lease => {
                let renewed = mapping(&json!({ "renewed": length() }), &["renewed"]);
                json!({ "anyOf": [length(), renewed] })
            }
            Self::Flag => json!({ "type": "boolean" }),
            Self::Word(words) => json!({ "enum": words }),
            Self::Axis(_) => json!({ "type": "array", "minItems": 1 }),
            Self::Backend => backend(),
            Self::Replicated => replicated(),
            Self::Cluster => cluster(),
            Self::Quorum => quorum(),
            Self::Service(kind) => catalog::find(kind).map_or(Value::Null, service),
            Self::Rules => json!({ "type": "array", "items": { "type": ["string", "object"] } }),
            Self::Block => json!({ "type": "object" }),
            Self::Variants => json!({
                "type": "object",
                "propertyNames": { "pattern": "^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$" },
                "additionalProperties": { "type": ["object", "null"] },
                "minProperties": 1
            }),
            Self::Sweep => json!({
                "type": "object",
                "additionalProperties": {
                    "type": "array",
                    "minItems": 1,
                    "items": { "type": ["string", "number", "boolean"] }
                }
            }),
        }
    }
}
