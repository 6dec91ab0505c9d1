//! The keys of a scenario in words: one table for the JSON Schema and for the reference page.

use serde_json::{Value, json};
use strategies::strategy::BackendKind;

use crate::backends::catalog::{self};
use crate::backends::service::Entry;
use crate::scenario::syntax::value_schema::{
    backend, cluster, duration, length, quorum, replicated, service,
};

/// One key.
#[derive(Debug, Clone, Copy)]
pub struct Key {
    /// Dotted path from the top.
    pub path: &'static str,
    /// What it takes.
    pub form: Form,
    /// What it is if left out; empty if it must be there.
    pub default: &'static str,
    /// What it means.
    pub meaning: &'static str,
}

/// What a key takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Form {
    /// Any text.
    Text,
    /// A whole number from the one to the other.
    Count(u64, u64),
    /// A duration with its unit.
    Duration,
    /// So many per second.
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
    /// A URL, or a block that says managed or address.
    Backend,
    /// Managed, and how many.
    Replicated,
    /// A Redis Cluster.
    Cluster,
    /// Managed, or a list of addresses.
    Quorum,
    /// Managed, or the address of all its servers.
    Service(BackendKind),
    /// A list of rules.
    Rules,
    /// A block of keys.
    Block,
    /// Names with partial scenarios.
    Variants,
    /// Paths with lists of values.
    Sweep,
}

const fn key(path: &'static str, form: Form, default: &'static str, meaning: &'static str) -> Key {
    Key { path, form, default, meaning }
}

/// Every key, in the order of the reference. Those of services stand before that of the witness.
pub fn keys() -> impl Iterator<Item = Key> {
    KEYS.iter().flat_map(|known| {
        let services = catalog::services().filter(move |_| known.path == WITNESS);
        let of = |entry: &'static Entry| {
            key(entry.key, Form::Service(entry.kind), "managed", entry.meaning)
        };
        services.map(of).chain([*known])
    })
}

/// Where the witness is.
const WITNESS: &str = "backends.witness";

/// Every key but those of services.
static KEYS: &[Key] = &[
    key(
        "name",
        Form::Text,
        "",
        "what the scenario is called; the folder of a run carries it as a slug",
    ),
    key(
        "seed",
        Form::Count(0, u64::MAX),
        "1",
        "seed of every random choice: arrivals, keys, jitter, order of trials",
    ),
    key(
        "strategies",
        Form::Axis("strategies"),
        "",
        "axis: the locks to compare; an option block may also override the keys of `lock`, and `backend: redis-replicated` or `redis-cluster` puts a lock of a single Redis there",
    ),
    key(
        "workloads",
        Form::Axis("workloads"),
        "",
        "axis: what happens around the lock; an option block may also override the keys of `lock` (a strategy's word beats a workload's)",
    ),
    key(
        "load",
        Form::Axis("loads"),
        "[closed]",
        "axis: when operations are due: `closed: { think: 0ms, spread: none | jitter | exponential }`, `constant: { rate: 800/s, arrivals: uniform | poisson }`, `ramp: { from: 100/s, to: 2000/s }`, `spike: { base: 100/s, times: 100x, at: 0s, for: 2s }` (or `peak: 10000/s`), `steps: { rates: [500/s, 1000/s], each: 5s }`; those with a schedule all take `arrivals`",
    ),
    key(
        "callers",
        Form::Axis("callers"),
        "[naive]",
        "axis: how careful the code under the lock is",
    ),
    key("guards", Form::Axis("guards"), "[none]", "axis: what the register itself refuses"),
    key(
        "faults",
        Form::Axis("faults"),
        "[none]",
        "axis: what is broken meanwhile: `pause-client: { at: 1s, for: 1.5x lease, every: 3s, point: after-grant }`; those of a list, as in `[flush-all, delay]`, happen side by side; see [the faults](faults.md)",
    ),
    key(
        "variants",
        Form::Variants,
        "none",
        "axis: named sets of overrides of this scenario, interleaved in one run: `variants: { now: {}, impatient: { lock: { patience: 0ms } } }`; blocks are merged key by key, lists replaced as a whole. They may change strategies, workloads, load, callers, guards, faults, clients, lock and network",
    ),
    key(
        "sweep",
        Form::Sweep,
        "none",
        "further axes: the path of a single value and the values that it takes, below the same keys as `variants` may change: `sweep: { clients.workers: [1, 4, 16, 64], lock.lease: [1s, 2s], load.constant.rate: [500/s, 1000/s] }`; an item of a list goes by its name. The values stand in the id of a cell and under its `options`",
    ),
    key("clients", Form::Block, "", "who asks for the lock"),
    key(
        "clients.agents",
        Form::Count(1, 256),
        "instances, at most 8",
        "operating-system processes; instances are dealt out to them in turn",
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
        "callers per instance; instances times workers is at most 100000",
    ),
    key("lock", Form::Block, "", "how the lock is asked for"),
    key(
        "lock.lease",
        Form::Lease,
        "2s",
        "1ms to 24h: `2s` is fixed, `{ renewed: 30s }` is kept alive by the client; may be a multiple of the work",
    ),
    key(
        "lock.patience",
        Form::Length,
        "500ms",
        "how long a caller waits for the lock; 0s is one try",
    ),
    key(
        "lock.allow-short-lease",
        Form::Flag,
        "false",
        "whether a fixed lease may be shorter than the work, to show what happens then",
    ),
    key(
        "network",
        Form::Block,
        "",
        "how far away the servers are, for every cell alike unless `variants` or a `sweep` say otherwise",
    ),
    key(
        "network.rtt",
        Form::Duration,
        "none",
        "100us to 250ms: how long a round trip of the callers takes, to the lock and to the witness; a proxy of our own adds what is missing, half in each direction",
    ),
    key(
        "network.jitter",
        Form::Duration,
        "0s",
        "how much longer or shorter than that a round trip may be, each time anew; at most rtt",
    ),
    key("warmup", Form::Duration, "1s", "time before the measured window of each trial"),
    key(
        "server-warmup",
        Form::Duration,
        "90s",
        "time limit for warming each managed backend before the first trial; `0s` turns it off",
    ),
    key("measure", Form::Duration, "5s", "the measured window of each trial, 100ms to 24h"),
    key("trials", Form::Count(1, 1000), "3", "repetitions of each cell; 5 or more against a base"),
    key(
        "repeat",
        Form::Count(1, 1000),
        "trials",
        "repetitions of each cell with a fault. Many short ones tell how often it breaks a lock: `broken_trials` in run.json, with its bounds",
    ),
    key(
        "controls",
        Form::Flag,
        "true",
        "whether locks with a known answer run as well: control-none must be convicted, control-in-process and control-witness cleared",
    ),
    key("slo", Form::Block, "", "the service level"),
    key(
        "slo.response",
        Form::Duration,
        "none",
        "what a response must not exceed to count as goodput; without it goodput is not measured",
    ),
    key(
        "neighbour",
        Form::Block,
        "nobody",
        "a plain GET on the lock's server, beside the load and before it: what the locks do to others. Write `neighbour: {}` to have it",
    ),
    key("neighbour.rate", Form::Rate, "100/s", "how often it asks, up to 1000/s"),
    key(
        "neighbour.quiet",
        Form::Duration,
        "1s",
        "how long it asks before the load of each trial, 100ms to 1h",
    ),
    key(
        "prefix",
        Form::Text,
        "lockbench",
        "of every key on every server; up to 40 letters, digits and - _ : .",
    ),
    key(
        "keep",
        Form::Word(&["all", "violations"]),
        "all",
        "what remains of histories after judging",
    ),
    key(
        "backends",
        Form::Block,
        "",
        "where the servers are; started and stopped by the run if left out",
    ),
    key(
        "backends.redis",
        Form::Backend,
        "managed",
        "the Redis under test: `managed: { persistence: none | aof-everysec | aof-always }`, or an address. A plain string is enough on loopback; elsewhere write `{ address, disposable: false, ceiling: { operations: 20000/s, connections: 200 } }`: `operations` are commands, and a run that may send more is refused, as is a closed load without `think`, which has no upper rate. Counted are every command of the lock once for each operation, callers who come back or submit twice, and waiters who ask again after each `retry`. `${NAME}` is replaced from the environment, in addresses only",
    ),
    key(
        "backends.redis-replicated",
        Form::Replicated,
        "managed",
        "a Redis master with replicas: `managed: { replicas: 1, sentinels: 3, persistence: none }` starts 1 to 4 replicas and 3 sentinels; with `sentinels: 0` lockbench itself puts a replica in the place of a master that is gone. A lock of a single Redis lives there if it says so: `redis-lua: { backend: redis-replicated }`",
    ),
    key(
        "backends.redis-cluster",
        Form::Cluster,
        "managed",
        "a Redis Cluster of three masters with a replica each: `managed: { promotion: automatic, persistence: none }`. With `promotion: operator` lockbench itself puts a replica in the place of a master that is gone, and no other node does. A lock of a single Redis lives there if it says so: `redis-lua: { backend: redis-cluster }`",
    ),
    key(
        "backends.redis-quorum",
        Form::Quorum,
        "managed",
        "independent Redis servers: `managed: { nodes: 5, persistence: none }` starts them, a list has an address (or block with one) for each. The same server twice is refused: two votes of one server are no majority",
    ),
    key(
        WITNESS,
        Form::Backend,
        "managed",
        "the witness, which keeps the register; never the server under test",
    ),
    key(
        "gates",
        Form::Rules,
        "[violations == 0 where fault == none]",
        "rules over results, `METRIC OP VALUE [where FIELD == VALUE {and FIELD == VALUE}]`, or blocks that set a run against a base, `{ versus: { variant: NAME } | { baseline: RUN }, FIGURE: CHANGE, ..., where: CONDITIONS }` ([comparison.md](comparison.md)); [] for none",
    ),
];

impl Form {
    /// In words, for the reference page.
    pub fn words(self) -> String {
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
            Self::Backend | Self::Service(_) => "`managed`, URL or block".into(),
            Self::Replicated | Self::Cluster => "`managed` or block".into(),
            Self::Quorum => "`managed`, block or list of URLs".into(),
            Self::Rules => "list of rules".into(),
            Self::Block => "block".into(),
            Self::Variants => "names with parts of a scenario".into(),
            Self::Sweep => "paths with lists of values".into(),
        }
    }

    /// As JSON Schema; axes and blocks are filled in by who knows what is in them.
    pub fn schema(self) -> Value {
        match self {
            Self::Text => json!({ "type": "string" }),
            Self::Count(from, u64::MAX) => json!({ "type": "integer", "minimum": from }),
            Self::Count(from, to) => json!({ "type": "integer", "minimum": from, "maximum": to }),
            Self::Duration => duration(),
            Self::Rate => json!({ "type": "string", "pattern": "^[0-9.]+ */ *(s|m|min|h)$" }),
            Self::Length => length(),
            Self::Lease => json!({
                "anyOf": [length(), {
                    "type": "object",
                    "properties": { "renewed": length() },
                    "required": ["renewed"],
                    "additionalProperties": false
                }]
            }),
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
